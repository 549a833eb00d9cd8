import { parseRecordFilter } from "@vitrine/api";
import { CONSUMER_OFFSETS_TOPIC, upperFirst } from "@vitrine/core";
import { ArrowDownToLine, CircleX, Inbox, KeyRound, Pause, Play, Search } from "lucide-react";
import { useDeferredValue, useEffect, useMemo, useState, useSyncExternalStore } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useFreshness } from "../../../live/selectors.ts";
import { recordKey } from "../../../live/tail-record.ts";
import { TailSession, type TailRequest, type TailState } from "../../../live/tail-session.ts";
import { explain, problemText } from "../../../rest/problem-error.ts";
import { curl } from "../../../rest/curl.ts";
import { groupCursor, type SearchRange } from "../../../rest/search-records.ts";
import { Button } from "../../../ui/button.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Checkbox, Select } from "../../../ui/field.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { Status } from "../../../ui/status.tsx";
import type { Tone } from "../../../ui/status.tsx";
import { parseInteger } from "../../../url/search.ts";
import { useViewState } from "../../../url/use-search.ts";
import { BlockingTransactions, useBlockedPartitions } from "../partitions/blocking-transactions.tsx";
import { ColumnPicker } from "./column-picker.tsx";
import { RecordDrawer } from "../record/record-drawer.tsx";
import { useIsolation } from "../record/use-isolation.ts";
import { useHasAdvanced } from "../use-has-advanced.ts";
import { GroupStartNote } from "./group-start-note.tsx";
import { OmittedPartitions, useUnavailablePartitions } from "./omitted-partitions.tsx";
import { cursorOf, isNearEnd, parseStart, rangeOf, type Start } from "./start-choice.ts";
import { SearchResults } from "./search-results.tsx";
import { SerdePicker } from "./serde-picker.tsx";
import { StartPicker, useStartForm } from "./start-picker.tsx";
import { TailTable } from "./tail-table.tsx";
import { useFilteredRecords } from "./use-filtered-records.ts";
import { useFrozenTail } from "./use-frozen-tail.ts";
import { useGroupStart } from "./use-group-start.ts";

const none: TailState = { version: 0, status: "opening", records: [], dropped: 0, gaps: [], problem: null };

/**
 * A topic's records: history page by page and then live, or the latest record per key. What is read and how it is shown
 * is in the URL.
 */
export function MessagesTab({ topic, partitions }: { topic: string; partitions: number }) {
  const [search, change] = useViewState();
  const { from: fromText, until, find } = search;
  const isLatest = search["latest"] === "1";
  const skipsLate = until !== undefined && search["late"] === "skip";
  const isolation = useIsolation();
  const start = useMemo((): Start => {
    const chosen = parseStart(fromText);
    return isLatest && isNearEnd(chosen.kind) ? { kind: "earliest" } : chosen;
  }, [fromText, isLatest]);
  const wanted = parseInteger(search["p"], { min: 0, max: 999_999 });
  const partition = start.kind === "offset" ? (wanted ?? 0) : wanted;
  const groupStart = useGroupStart(topic, partitions, start.kind === "group" ? start.group : null);
  const fromGroup = groupStart.start;
  const hasStart = start.kind !== "group" || fromGroup !== null;
  const range = useMemo(
    () => ({ ...rangeOf(start, until, partition), skipsLate, isolation, ...(fromGroup && { fromGroup }) }),
    [start, until, partition, skipsLate, isolation, fromGroup],
  );
  const from = cursorOf(start, partition, fromGroup ?? undefined);
  const form = useStartForm(start, range);
  const blocked = useBlockedPartitions(topic, partition);
  const held = isolation === "committed" ? blocked : [];
  const isMerged = start.kind === "time" || start.kind === "group" || (start.kind === "earliest" && partition === null);
  const hasColumns = search["cols"] !== undefined;
  const hasGroupRecords = topic === CONSUMER_OFFSETS_TOPIC;
  const [hasLongPreviews, setLongPreviews] = useState(hasColumns);
  const [wantsFields, setWantsFields] = useState(false);
  const serdes = useSerdes(topic);
  const previewBytes = hasLongPreviews || hasGroupRecords ? 16_384 : 1_024;
  const session = useTail({ topic, range, from, isMerged, serdes, previewBytes }, hasStart && !isLatest);
  const leaderless = useUnavailablePartitions(topic);
  useEffect(() => session?.setAvailability({ count: partitions, leaderless }), [session, partitions, leaderless]);
  const omitted = leaderless.filter((one) => (partition ?? one) === one);
  const hasDeletions = useHasAdvanced(topic, "log_start", partition) === true;
  const isUnreadable = omitted.length === (partition === null ? partitions : 1);
  const state = useSyncExternalStore(session?.subscribe ?? subscribeNothing, () => session?.state ?? none);
  // Fields may lie beyond a short preview. Longer ones restart the tail, so they are requested only when needed.
  if (!hasLongPreviews && (wantsFields || hasColumns) && state.records.some(({ fullBytes }) => fullBytes !== null))
    setLongPreviews(true);
  const [isListPaused, setListPaused] = useState(false);
  const [isInteracting, setInteracting] = useState(false);
  const [jumps, setJumps] = useState(0);
  useEffect(() => setListPaused(false), [session]);
  const isPaused = useFreshness() === "paused";
  const openKey = search["record"] ?? null;
  // Only a live tail pauses automatically. The user requests history explicitly.
  const status = state.status === "live" && (state.isInterrupted || omitted.length > 0) ? "interrupted" : state.status;
  const isWatched = state.status === "live" && (isInteracting || openKey !== null);
  const isFrozen = isListPaused || isPaused || isWatched;
  const {
    shown: { records },
    fresh,
  } = useFrozenTail(state, isFrozen);
  const typed = search["q"] ?? "";
  const filter = useDeferredValue(typed);
  const parsed = useMemo(() => parseRecordFilter(filter), [filter]);
  const isSearch = find !== undefined || isLatest;
  const { shown, caveat } = useFilteredRecords(topic, records, isSearch ? "" : filter);
  const openRecord =
    openKey === null
      ? null
      : (session?.record(openKey) ?? shown.find((record) => recordKey(record) === openKey) ?? null);
  const line = curl({
    method: "GET",
    path: tailPath(topic, start, range),
    headers: { Accept: "application/x-ndjson" },
    streams: true,
  });

  return (
    <div className="flex flex-col gap-3">
      <div className="flex flex-wrap items-center gap-2">
        <StartPicker
          topic={topic}
          start={start}
          isLive={!isLatest}
          form={form}
          partitions={partitions}
          onChange={(next) => change({ ...next, record: undefined })}
        />
        <form
          className="flex min-w-0 grow basis-44 gap-2 sm:max-w-md"
          onSubmit={(event) => {
            event.preventDefault();
            // `parsed` is deferred and may be stale, so parse the current text.
            if (typed.trim() !== "" && parseRecordFilter(typed).ok && form.change !== null)
              change({ ...form.change, find: typed, record: undefined }, { push: true });
          }}
        >
          <div className="relative min-w-0 grow">
            <Search aria-hidden size={14} className="absolute top-2.5 left-2.5 text-ink-3" />
            <input
              data-page-search
              type="search"
              aria-label="Filter by text or condition"
              placeholder="alice, key = 42, value.total > 100"
              value={typed}
              aria-invalid={!parsed.ok}
              aria-describedby="tail-filter-fault"
              onChange={(event) => change({ q: event.target.value, find: undefined })}
              className="field w-full pl-8"
              data-testid="tail-filter"
            />
          </div>
          <Button
            type="submit"
            disabledReason={
              typed.trim() === ""
                ? "Enter text or a condition to search for."
                : parsed.ok
                  ? form.error
                  : `${upperFirst(parsed.detail)}.`
            }
            data-testid="tail-search"
          >
            {isNearEnd(form.fields.kind) || form.fields.kind === "earliest" ? "Search all" : "Search range"}
          </Button>
        </form>
        <div className="ml-auto flex flex-wrap items-center gap-2 max-sm:ml-0">
          <Button
            aria-pressed={isLatest}
            icon={<KeyRound aria-hidden size={14} className="max-sm:hidden" />}
            className="aria-pressed:border-accent aria-pressed:bg-accent-soft aria-pressed:text-accent"
            onClick={() => change({ latest: isLatest ? undefined : "1", record: undefined }, { push: true })}
            data-testid="tail-latest"
          >
            Latest per key
          </Button>
          <Select
            aria-label="Isolation level"
            value={isolation}
            onValue={(value) => change({ isolation: value === "committed" ? undefined : value, record: undefined })}
            data-testid="tail-isolation"
          >
            <option value="committed">read_committed</option>
            <option value="uncommitted">read_uncommitted</option>
          </Select>
          {!hasGroupRecords && <SerdePicker topic={topic} serdes={serdes} />}
        </div>
      </div>
      {!parsed.ok && (
        <p id="tail-filter-fault" role="alert" className="text-xs text-bad" data-testid="tail-filter-fault">
          {upperFirst(parsed.detail)}, at character {parsed.at + 1}.
        </p>
      )}
      {fromGroup !== null && (
        <GroupStartNote topic={topic} group={fromGroup.group} partition={partition} state={groupStart} />
      )}
      {range.untilMs !== undefined && (
        <Checkbox
          label="Find late records: read each partition to its end, which takes longer"
          value={!skipsLate}
          onChange={(findsLate) => change({ late: findsLate ? undefined : "skip" })}
          testId="tail-late"
        />
      )}
      {isolation === "uncommitted" && (
        <p className="text-xs text-ink-2" data-testid="tail-uncommitted">
          Includes the records of open and aborted transactions, which read_committed consumers do not receive.
        </p>
      )}
      {!isSearch && <OmittedPartitions partitions={omitted} />}
      <BlockingTransactions held={held} />
      {state.gaps.length > 0 && (
        <ul className="rounded-md bg-warn-soft px-3 py-2 text-xs text-ink" data-testid="tail-gaps">
          {state.gaps.slice(-3).map((gap, at) => (
            <li key={`${at}-${gap}`}>{gap}</li>
          ))}
        </ul>
      )}
      {groupStart.error !== null ? (
        <Panel flush>
          <EmptyState
            icon={CircleX}
            title={explain(groupStart.error).title}
            testId="tail-problem"
            action={<Button onClick={groupStart.refresh}>Retry</Button>}
          >
            {explain(groupStart.error).text}
          </EmptyState>
        </Panel>
      ) : isSearch && hasStart ? (
        <SearchResults
          topic={topic}
          filter={find ?? ""}
          typedFilter={find === undefined ? filter : ""}
          isLatest={isLatest}
          range={range}
          openKey={openKey}
          onOpen={(key) => change({ record: key }, { push: key !== undefined })}
          onClose={() => change({ find: undefined, record: undefined, ...(isLatest && { q: undefined }) })}
        />
      ) : (
        <Panel flush>
          <div className="flex flex-wrap items-center gap-x-3 gap-y-2 px-4 py-2.5">
            <TailStatus status={isListPaused || isPaused ? "paused" : isUnreadable ? "offline" : status} />
            <span className="grow text-sm text-ink-2" data-testid="tail-count">
              {plural(shown.length, "record")}
              {state.dropped > 0 ? `, ${formatInteger(state.dropped)} older no longer shown` : ""}
              {caveat}
            </span>
            {isWatched && !isListPaused && !isPaused && fresh > 0 && (
              <Button
                size="small"
                tone="primary"
                icon={<ArrowDownToLine aria-hidden size={13} />}
                title="The list pauses while you hover over it, focus it, scroll up or select records."
                onClick={() => setJumps(jumps + 1)}
                data-testid="tail-new"
              >
                {formatInteger(fresh)} new
              </Button>
            )}
            <ColumnPicker records={shown} size="small" onOpen={() => setWantsFields(true)} />
            <Button
              size="small"
              aria-pressed={isListPaused}
              icon={isListPaused ? <Play aria-hidden size={12} /> : <Pause aria-hidden size={12} />}
              onClick={() => setListPaused(!isListPaused)}
              data-testid="tail-pause"
            >
              {isListPaused ? (fresh > 0 ? `Resume (${formatInteger(fresh)} new)` : "Resume") : "Pause list"}
            </Button>
          </div>
          {state.status === "failed" && state.problem ? (
            <EmptyState icon={CircleX} title={state.problem.title} testId="tail-problem" command={line}>
              {problemText(state.problem)}
            </EmptyState>
          ) : shown.length === 0 ? (
            <EmptyState
              icon={Inbox}
              title={
                records.length > 0
                  ? `No ${caveat === "" ? "loaded" : "checked"} records match this filter`
                  : isUnreadable
                    ? "No leader to read from"
                    : emptyTitle(state.status, start, held.length > 0, omitted.length > 0, hasDeletions)
              }
              testId="tail-empty"
              {...(records.length > 0 || state.status !== "live" || held.length > 0 || hasGroupRecords
                ? {}
                : { command: curl({ method: "POST", path: `/topics/${topic}/values`, data: "hello" }) })}
            >
              {records.length > 0
                ? "The filter applies to the loaded records. Search all scans the whole topic; " +
                  "Search range scans the selected range."
                : state.status === "live"
                  ? `Records appear here as soon as they are ${isolation === "committed" ? "committed" : "replicated"}.`
                  : undefined}
            </EmptyState>
          ) : (
            <TailTable
              topic={topic}
              records={shown}
              follow={!isFrozen && state.status === "live"}
              selected={openKey}
              jumps={jumps}
              onInteraction={setInteracting}
              onOpen={(key) => change({ record: key }, { push: true })}
            />
          )}
          {state.status === "full" && !isListPaused && !isPaused && (
            <div className="flex flex-wrap items-center justify-center gap-3 border-t border-line px-4 py-2">
              <span className="text-xs text-ink-3">More records are available.</span>
              <Button
                size="small"
                icon={<ArrowDownToLine aria-hidden size={13} />}
                onClick={() => session?.more()}
                data-testid="tail-more"
              >
                Load next 500
              </Button>
            </div>
          )}
        </Panel>
      )}
      {!isSearch && (
        <RecordDrawer
          topic={topic}
          wanted={openKey}
          record={openRecord}
          onClose={() => change({ record: undefined })}
        />
      )}
    </div>
  );
}

/** The equivalent HTTP read. */
function tailPath(topic: string, start: Start, range: SearchRange): string {
  const isolation = range.isolation === "uncommitted" ? "&isolation=uncommitted" : "";
  if (start.kind === "offset")
    return `/topics/${topic}/partitions/${range.partition ?? 0}/records?offset=${start.offset}${isolation}`;
  const cursor = groupCursor(range);
  const from = start.kind === "earliest" ? "&offset=earliest" : start.kind === "last" ? "&offset=-50" : "";
  return `/topics/${topic}/records?follow=1${cursor === undefined ? from : `&cursor=${cursor}`}${isolation}`;
}

function emptyTitle(
  status: TailState["status"],
  start: Start,
  isBlocked: boolean,
  isPartial: boolean,
  hasDeletions: boolean,
): string {
  if (status !== "live" && status !== "ended") return "Loading records";
  if (isBlocked) return "An open transaction blocks reading";
  if (isPartial) return "No records to show from the available partitions";
  if (status === "ended") return "No records in this range";
  if (start.kind === "group") return "No unread records";
  if (start.kind === "latest") return "Waiting for the next record";
  return hasDeletions ? "No records to show; older ones were deleted" : "No records yet";
}

function subscribeNothing(): () => void {
  return () => undefined;
}

/** One session per request; a new request closes the old session. */
function useTail(
  { topic, range, from, isMerged, serdes, previewBytes }: TailRequest,
  isEnabled: boolean,
): TailSession | null {
  const [session, setSession] = useState<TailSession | null>(null);
  useEffect(() => {
    if (!isEnabled) return undefined;
    const opened = new TailSession({ topic, range, from, isMerged, serdes, previewBytes });
    setSession(opened);
    return () => {
      opened.close();
      setSession(null);
    };
  }, [topic, range, from, isMerged, serdes, previewBytes, isEnabled]);
  return session;
}

type ShownStatus = TailState["status"] | "paused" | "offline" | "interrupted";

const statusStyles: Partial<Record<ShownStatus, readonly [Tone, string]>> = {
  paused: ["note", "paused"],
  live: ["good", "live"],
  full: ["quiet", "page loaded"],
  ended: ["quiet", "end of range"],
  failed: ["bad", "failed"],
  interrupted: ["bad", "not up to date"],
  offline: ["bad", "no leader"],
};

function TailStatus({ status }: { status: ShownStatus }) {
  const [tone, text] = statusStyles[status] ?? ["accent", "loading"];
  return (
    <Status tone={tone} soft testId="tail-status">
      {text}
    </Status>
  );
}
