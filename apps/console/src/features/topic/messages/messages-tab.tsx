import { FilteredRecord, parseRecordFilter, type TopicSerdes } from "@vitrine/api";
import { upperFirst } from "@vitrine/core";
import { ArrowDownToLine, CircleX, Inbox, Pause, Play, Search } from "lucide-react";
import { useDeferredValue, useEffect, useMemo, useState, useSyncExternalStore } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { useFreshness } from "../../../live/selectors.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { TailSession, type TailRequest, type TailState } from "../../../live/tail-session.ts";
import { problemText } from "../../../rest/problem-error.ts";
import { curl } from "../../../rest/curl.ts";
import { Button } from "../../../ui/button.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { Status } from "../../../ui/status.tsx";
import type { Tone } from "../../../ui/status.tsx";
import { parseInteger } from "../../../url/search.ts";
import { useViewState } from "../../../url/use-search.ts";
import { BlockingTransactions, useBlockedPartitions } from "../partitions/blocking-transactions.tsx";
import { ColumnPicker } from "./column-picker.tsx";
import { RecordDrawer } from "../record/record-drawer.tsx";
import { cursorOf, parseStart, rangeOf, type Start } from "./start-choice.ts";
import { SearchResults } from "./search-results.tsx";
import { SerdePicker } from "./serde-picker.tsx";
import { StartPicker, useStartForm } from "./start-picker.tsx";
import { TailTable } from "./tail-table.tsx";
import { useFrozenTail } from "./use-frozen-tail.ts";

const none: TailState = { version: 0, status: "opening", records: [], dropped: 0, gaps: [], problem: null };

/**
 * A topic's records: history page by page, then live. The start position, partition, filter, columns and open record
 * are in the URL.
 */
export function MessagesTab({ topic, partitions }: { topic: string; partitions: number }) {
  const [search, change] = useViewState();
  const { from: fromText, until } = search;
  const start = useMemo(() => parseStart(fromText), [fromText]);
  const wanted = parseInteger(search["p"], { min: 0, max: 999_999 });
  const partition = start.kind === "offset" ? (wanted ?? 0) : wanted;
  const from = cursorOf(start, partition);
  const range = useMemo(() => rangeOf(start, until, partition), [start, until, partition]);
  const form = useStartForm(start, range);
  const held = useBlockedPartitions(topic, partition);
  const isMerged = start.kind === "time" || (start.kind === "earliest" && partition === null);
  const hasColumns = search["cols"] !== undefined;
  const [hasLongPreviews, setLongPreviews] = useState(hasColumns);
  const [wantsFields, setWantsFields] = useState(false);
  const serdes = useSerdes(topic);
  const session = useTail({ topic, range, from, isMerged, serdes, previewBytes: hasLongPreviews ? 16_384 : 1_024 });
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
  const isWatched = state.status === "live" && (isInteracting || openKey !== null);
  const isFrozen = isListPaused || isPaused || isWatched;
  const {
    shown: { records },
    fresh,
  } = useFrozenTail(state, isFrozen);
  const typed = search["q"] ?? "";
  const filter = useDeferredValue(typed);
  const parsed = useMemo(() => parseRecordFilter(filter), [filter]);
  const shown = useMemo(
    () =>
      filter === "" || !parsed.ok ? records : records.filter((record) => parsed.matches(filtered(record, serdes))),
    [records, filter, parsed, serdes],
  );
  const openRecord =
    openKey === null
      ? null
      : (session?.record(openKey) ?? shown.find((record) => recordKey(record) === openKey) ?? null);
  const find = search["find"];
  const line = curl({
    method: "GET",
    path:
      start.kind === "offset"
        ? `/topics/${topic}/partitions/${partition ?? 0}/records?offset=${start.offset}`
        : `/topics/${topic}/records?follow=1${start.kind === "earliest" ? "&offset=earliest" : start.kind === "last" ? "&offset=-50" : ""}`,
    headers: { Accept: "application/x-ndjson" },
    streams: true,
  });

  return (
    <div className="flex flex-col gap-3">
      <div className="flex flex-wrap items-center gap-2">
        <StartPicker
          start={start}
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
            {form.fields.kind === "time" || form.fields.kind === "offset" ? "Search range" : "Search all"}
          </Button>
        </form>
        <SerdePicker topic={topic} serdes={serdes} />
        {find === undefined && (
          <>
            <ColumnPicker records={shown} onOpen={() => setWantsFields(true)} />
            <Button
              aria-pressed={isListPaused}
              icon={isListPaused ? <Play aria-hidden size={14} /> : <Pause aria-hidden size={14} />}
              onClick={() => setListPaused(!isListPaused)}
              data-testid="tail-pause"
            >
              {isListPaused ? (fresh > 0 ? `Resume (${formatInteger(fresh)} new)` : "Resume") : "Pause list"}
            </Button>
            <TailStatus status={isListPaused || isPaused ? "paused" : state.status} />
            {isWatched && !isListPaused && !isPaused && fresh > 0 && (
              <Button
                tone="primary"
                icon={<ArrowDownToLine aria-hidden size={14} />}
                title="The list pauses while you hover over it, focus it, scroll up or select records."
                onClick={() => setJumps(jumps + 1)}
                data-testid="tail-new"
              >
                {formatInteger(fresh)} new
              </Button>
            )}
            <span className="text-xs text-ink-3" data-testid="tail-count">
              {plural(shown.length, "record")}
              {state.dropped > 0 ? `, ${formatInteger(state.dropped)} older no longer shown` : ""}
            </span>
          </>
        )}
      </div>
      {!parsed.ok && (
        <p id="tail-filter-fault" role="alert" className="text-xs text-bad" data-testid="tail-filter-fault">
          {upperFirst(parsed.detail)}, at character {parsed.at + 1}.
        </p>
      )}
      <BlockingTransactions held={held} />
      {state.gaps.length > 0 && (
        <ul className="rounded-md bg-warn-soft px-3 py-2 text-xs text-ink" data-testid="tail-gaps">
          {state.gaps.slice(-3).map((gap, at) => (
            <li key={`${at}-${gap}`}>{gap}</li>
          ))}
        </ul>
      )}
      {find !== undefined ? (
        <SearchResults
          topic={topic}
          filter={find}
          range={range}
          openKey={openKey}
          onOpen={(key) => change({ record: key }, { push: key !== undefined })}
          onClose={() => change({ find: undefined, record: undefined })}
        />
      ) : (
        <Panel flush>
          {state.status === "failed" && state.problem ? (
            <EmptyState icon={CircleX} title={state.problem.title} testId="tail-problem" command={line}>
              {problemText(state.problem)}
            </EmptyState>
          ) : shown.length === 0 ? (
            <EmptyState
              icon={Inbox}
              title={
                records.length > 0
                  ? "No loaded records match this filter"
                  : emptyTitle(state.status, start, held.length > 0)
              }
              testId="tail-empty"
              {...(records.length > 0 || state.status !== "live" || held.length > 0
                ? {}
                : { command: curl({ method: "POST", path: `/topics/${topic}/values`, data: "hello" }) })}
            >
              {records.length > 0
                ? "The filter applies to the loaded records. Search all scans the whole topic; " +
                  "Search range scans the selected range."
                : state.status === "live"
                  ? "Records appear here as soon as they are committed."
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
      {find === undefined && (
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

function emptyTitle(status: TailState["status"], start: Start, isBlocked: boolean): string {
  if (status !== "live" && status !== "ended") return "Loading records";
  if (isBlocked) return "An open transaction blocks reading";
  if (status === "ended") return "No records in this range";
  return start.kind === "latest" ? "Waiting for the next record" : "No records yet";
}

function subscribeNothing(): () => void {
  return () => undefined;
}

/** One session per request; a new request closes the old session. */
function useTail({ topic, range, from, isMerged, serdes, previewBytes }: TailRequest): TailSession | null {
  const [session, setSession] = useState<TailSession | null>(null);
  useEffect(() => {
    const opened = new TailSession({ topic, range, from, isMerged, serdes, previewBytes });
    setSession(opened);
    return () => opened.close();
  }, [topic, range, from, isMerged, serdes, previewBytes]);
  return session;
}

function filtered(
  { partition, offset, key, keyJson, value, headers, schema }: TailRecord,
  serdes: TopicSerdes,
): FilteredRecord {
  const isDecoded = schema !== null || keyJson !== undefined || serdes.value !== "auto";
  return new FilteredRecord({
    partition,
    offset,
    isDecoded,
    key: () => keyJson ?? key,
    value: () => value,
    headers: () => headers,
  });
}

const statusStyles: Partial<Record<TailState["status"] | "paused", readonly [Tone, string]>> = {
  paused: ["note", "paused"],
  live: ["good", "live"],
  full: ["quiet", "page loaded"],
  ended: ["quiet", "end of range"],
  failed: ["bad", "failed"],
};

function TailStatus({ status }: { status: TailState["status"] | "paused" }) {
  const [tone, text] = statusStyles[status] ?? ["accent", "loading"];
  return (
    <Status tone={tone} soft testId="tail-status">
      {text}
    </Status>
  );
}
