import { describeEvent, LIVE_EVENT_TYPES } from "@vitrine/api";
import type { ViewEvent } from "@vitrine/api";
import { Activity, ChevronsUpDown } from "lucide-react";
import { lazy, Suspense, useDeferredValue, useMemo, useState } from "react";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatTime } from "../../format/time.ts";
import { eventKey, eventLog } from "../../live/event-log.ts";
import { useEvents, useRowKeys } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { curl } from "../../rest/curl.ts";
import { useHistory } from "../../rest/use-history.ts";
import { Page } from "../../shell/page.tsx";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch, FilterSelect, FilterSwitch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useInteraction } from "../../ui/table/use-interaction.ts";
import { useFrozen } from "../../ui/use-frozen.ts";
import { parseInteger } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { earlierEvents } from "./earlier-events.ts";
import { EventDrawer } from "./event-drawer.tsx";
import { isInternal, nodesOf, matchesFilter, subjectOf, typeLabels } from "./event-attributes.ts";
import { EventIcon } from "./event-line.tsx";
import { collapseEvents, type CollapsedEvents } from "./collapsed-events.ts";

const TimeSlider = lazy(() => import("../history/time-slider.tsx"));

/** The Events page, newest event first. */
export function EventsPage() {
  const [search, change] = useViewState();
  const { isInteracting, handlers, watch, setScrolled } = useInteraction();
  const live = useEvents();
  const { retained, total } = useFrozen(
    useMemo(() => ({ retained: live, total: eventLog.total }), [live]),
    isInteracting,
  );
  const steps = useHistory()?.data;
  const events = useMemo(() => [...earlierEvents(steps ?? [], retained), ...retained], [steps, retained]);
  const brokers = useRowKeys("cluster");
  const type = LIVE_EVENT_TYPES.find((known) => known === search["type"]) ?? null;
  const node = parseInteger(search["node"], { min: 0, max: 2_147_483_647 });
  const topic = useDeferredValue(search["topic"] ?? "");
  const internal = search["internal"] === "1";
  const selected = search["event"] ?? null;
  const found = useMemo(
    () => events.filter(({ e }) => matchesFilter(e, { type, node, topic, internal })),
    [events, type, node, topic, internal],
  );
  const countOf = (all: readonly ViewEvent[]) => all.filter(({ e }) => internal || !isInternal(e)).length;
  const listable = countOf(events);
  const fresh = eventLog.total > total ? countOf(live.slice(total - eventLog.total)) : 0;
  const [expanded, setExpanded] = useState<ReadonlySet<string>>(new Set());
  const keys = useMemo(() => rowsOf(found, expanded).toReversed(), [found, expanded]);
  const activate = (key: string) => {
    if (!collapsed.has(key)) return change({ event: key }, { push: true });
    const next = new Set(expanded);
    if (!next.delete(key)) next.add(key);
    setExpanded(next);
  };

  return (
    <Page
      title="Events"
      meta={
        <span data-testid="event-count">
          {plural(found.length, "event")}
          {found.length === listable ? "" : ` of ${listable}`}, newest first
          {fresh > 0 && (
            <span title="The list pauses while you hover over it, focus it or scroll down." data-testid="event-new">
              , {formatInteger(fresh)} new
            </span>
          )}
        </span>
      }
    >
      <FilterBar clears={["type", "node", "topic"]}>
        <FilterSearch label="Resource contains" placeholder="Resource" param="topic" testId="event-filter-topic" />
        <FilterSelect
          label="Type"
          all="All types"
          options={LIVE_EVENT_TYPES.map((known) => [known, typeLabels[known]])}
          param="type"
          testId="event-filter-type"
        />
        <FilterSelect
          label="Node"
          all="All nodes"
          options={brokers.map((broker) => [broker, `Node ${broker}`])}
          param="node"
          testId="event-filter-node"
        />
        <FilterSwitch label="Show internal topics and groups" param="internal" testId="event-internal" />
      </FilterBar>
      <Suspense fallback={null}>
        <TimeSlider />
      </Suspense>
      <Panel flush>
        {keys.length === 0 ? (
          <EmptyState
            icon={Activity}
            title={events.length === 0 ? "No events recorded yet" : "No events match this filter"}
            command={curl({
              method: "GET",
              path: "/cluster/events",
              headers: { Accept: "text/event-stream" },
              streams: true,
            })}
          >
            {events.length === 0
              ? "Problems, leader elections and changes to ISRs, brokers, controllers and configs appear here."
              : "Change or clear the filter to see more events."}
          </EmptyState>
        ) : (
          <div
            ref={watch}
            {...handlers}
            onScrollCapture={(event) => setScrolled(event.target instanceof HTMLElement && event.target.scrollTop > 40)}
          >
            <DataTable
              label="Events"
              testId="event-table"
              columns={columns}
              keys={keys}
              useRow={useEventRow}
              rowTestId={() => "event-row"}
              selected={selected}
              onActivate={activate}
              height="calc(100dvh - 20.5rem)"
            />
          </div>
        )}
      </Panel>
      {selected !== null && (
        <EventDrawer
          event={findEvent(selected) ?? events.find((event) => eventKey(event) === selected)}
          onClose={() => change({ event: undefined })}
        />
      )}
    </Page>
  );
}

/** Collapsed event groups by row key. */
const collapsed = new Map<string, CollapsedEvents>();

/** Row keys, oldest first. The list is shown in reverse, so an expanded group's events appear below its summary. */
function rowsOf(events: readonly ViewEvent[], expanded: ReadonlySet<string>): string[] {
  collapsed.clear();
  return collapseEvents(events).flatMap((row) => {
    if (!("events" in row)) return [rowId(row)];
    const key = `many:${rowId(row.events[0]!)}`;
    collapsed.set(key, row);
    return expanded.has(key) ? [...row.events.map(rowId), key] : [key];
  });
}

/** A stable id for use in URLs. Also caches the event for `findEvent`. */
function rowId(event: ViewEvent): string {
  const id = eventKey(event);
  byId.set(id, event);
  if (byId.size > 12_000) byId.clear(); // the next render refills the cache
  return id;
}

const byId = new Map<string, ViewEvent>();

function findEvent(id: string): ViewEvent | undefined {
  return byId.get(id) ?? eventLog.items.find((event) => eventKey(event) === id);
}

/** An event, or the last event of a collapsed group. */
interface EventRow extends ViewEvent {
  readonly collapsed?: CollapsedEvents;
}

function useEventRow(key: string): EventRow | undefined {
  const many = collapsed.get(key);
  return many === undefined ? findEvent(key) : { ...many.events.at(-1)!, collapsed: many };
}

function TimeCell({ ts }: { ts: number }) {
  const zone = usePreference("zone");
  return <time className="mono text-xs text-ink-2">{formatTime(ts, zone)}</time>;
}

const columns: readonly Column<EventRow>[] = [
  { id: "time", header: "Time", min: 92, cell: (event) => <TimeCell ts={event.ts} /> },
  {
    id: "type",
    header: "Type",
    min: 104,
    priority: 2,
    cell: ({ e }) => (
      <span className="inline-flex items-center gap-1.5 align-middle">
        <EventIcon e={e} />
        <span className="text-ink-2">{typeLabels[e.type]}</span>
      </span>
    ),
  },
  {
    id: "what",
    header: "Event",
    wraps: true,
    min: 150,
    preferred: 560,
    grow: 1,
    cell: ({ e, collapsed: many }) =>
      many === undefined ? (
        <span title={describeEvent(e)}>{describeEvent(e)}</span>
      ) : (
        <span className="font-medium" title="Click to expand or collapse.">
          <ChevronsUpDown aria-hidden size={13} className="mr-1 inline-block text-ink-3" />
          {many.text}
        </span>
      ),
  },
  {
    id: "topic",
    header: "Resource",
    min: 140,
    priority: 6,
    cell: ({ e, collapsed: many }) => (
      <span className="text-ink-2">{many === undefined ? (subjectOf(e) ?? "") : topicsOf(many)}</span>
    ),
  },
  {
    id: "nodes",
    header: "Nodes",
    min: 64,
    priority: 4,
    cell: (row) => <span className="text-ink-2">{nodesOfRow(row).join(", ")}</span>,
  },
];

function nodesOfRow(row: EventRow): readonly number[] {
  if (row.collapsed === undefined) return nodesOf(row.e);
  return [...new Set(row.collapsed.events.flatMap(({ e }) => nodesOf(e)))].sort((a, b) => a - b);
}

function topicsOf({ events }: CollapsedEvents): string {
  const topics = [...new Set(events.map(({ e }) => subjectOf(e)))];
  return topics.length === 1 ? (topics[0] ?? "") : plural(topics.length, "topic");
}
