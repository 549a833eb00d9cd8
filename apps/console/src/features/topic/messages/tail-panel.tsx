import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { ArrowDownToLine, CircleX, Inbox, Pause, Play } from "lucide-react";
import { useEffect } from "react";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { recordKey } from "../../../live/tail-record.ts";
import type { TailState } from "../../../live/tail-session.ts";
import { curl } from "../../../rest/curl.ts";
import { problemText } from "../../../rest/problem-error.ts";
import { groupCursor } from "../../../rest/search-records.ts";
import { Button } from "../../../ui/button.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { Status, type Tone } from "../../../ui/status.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { RecordDrawer } from "../record/record-drawer.tsx";
import { useHasAdvanced } from "../use-has-advanced.ts";
import { ColumnPicker } from "./column-picker.tsx";
import { DeletedRecordsNote } from "./deleted-records.tsx";
import { TailTable } from "./tail-table.tsx";
import { useFilteredRecords } from "./use-filtered-records.ts";
import type { MessageQuery } from "./use-message-query.ts";
import type { Tail } from "./use-tail.ts";
import type { TailList, TailPause } from "./use-tail-list.ts";

interface TailProps {
  query: MessageQuery;
  tail: Tail;
  /** An open transaction holds back records. */
  isBlocked: boolean;
}

/** The list that follows the log, with its status, its controls and the open record. */
export function TailPanel({
  list: { pause, stored, deletions, fresh },
  filter,
  onListed,
  ...props
}: TailProps & { list: TailList; filter: string; onListed: (count: number) => void }) {
  const { query, tail } = props;
  const { topic } = query;
  const { state, session } = tail;
  const [{ record: openKey = null }, change] = useViewState();
  const { shown, caveat } = useFilteredRecords(topic, stored, filter);
  useEffect(() => {
    // From then on the list has records of the new topic, and the note counts those of the old one.
    if (!state.isRecreated) onListed(shown.length);
  }, [onListed, shown.length, state.isRecreated]);
  const findRecord = (key: string) => session?.record(key) ?? shown.find((one) => recordKey(one) === key) ?? null;
  return (
    <>
      <DeletedRecordsNote deletions={deletions} />
      <Panel flush>
        <div className="flex flex-wrap items-center gap-x-3 gap-y-2 px-4 py-2.5">
          <TailStatus tail={tail} isPaused={pause.isPaused} />
          <span className="grow text-sm text-ink-2" data-testid="tail-count">
            {plural(shown.length, "record")}
            {state.dropped > 0 && `, ${formatInteger(state.dropped)} older no longer shown`}
            {caveat}
          </span>
          <NewRecordsButton pause={pause} fresh={fresh} />
          <ColumnPicker records={shown} size="small" onOpen={tail.requestFields} />
          <PauseButton pause={pause} fresh={fresh} />
        </div>
        {state.status === "failed" && state.problem ? (
          <EmptyState icon={CircleX} title={state.problem.title} testId="tail-problem" command={tailCommand(query)}>
            {problemText(state.problem)}
          </EmptyState>
        ) : shown.length > 0 ? (
          <TailTable
            topic={topic}
            records={shown}
            follow={!pause.isFrozen && state.status === "live"}
            selected={openKey}
            jumps={pause.jumps}
            onInteraction={pause.setInteracting}
            onOpen={(key) => change({ record: key }, { push: true })}
          />
        ) : stored.length > 0 ? (
          <NoMatches isCheckComplete={caveat === ""} />
        ) : (
          <NoRecords {...props} />
        )}
        {state.status === "full" && !pause.isPaused && <NextPage onLoad={() => session?.more()} />}
      </Panel>
      <RecordDrawer
        topic={topic}
        wanted={openKey}
        record={openKey === null ? null : findRecord(openKey)}
        onClose={() => change({ record: undefined })}
      />
    </>
  );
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

function TailStatus({ tail, isPaused }: { tail: Tail; isPaused: boolean }) {
  const [tone, text] = statusStyles[isPaused ? "paused" : statusOf(tail)] ?? ["accent", "loading"];
  return (
    <Status tone={tone} soft testId="tail-status">
      {text}
    </Status>
  );
}

function statusOf({ state, omitted, isUnreadable }: Tail): ShownStatus {
  if (isUnreadable) return "offline";
  return state.status === "live" && (state.isInterrupted || omitted.length > 0) ? "interrupted" : state.status;
}

/** Shown while the list is paused automatically. */
function NewRecordsButton({ pause, fresh }: { pause: TailPause; fresh: number }) {
  if (pause.isPaused || !pause.isFrozen || fresh === 0) return null;
  return (
    <Button
      size="small"
      tone="primary"
      icon={<ArrowDownToLine aria-hidden size={13} />}
      title="The list pauses while you hover over it, focus it, scroll up or select records."
      onClick={pause.jump}
      data-testid="tail-new"
    >
      {formatInteger(fresh)} new
    </Button>
  );
}

function PauseButton({ pause: { isListPaused, toggleListPause }, fresh }: { pause: TailPause; fresh: number }) {
  const Icon = isListPaused ? Play : Pause;
  const resumeLabel = fresh > 0 ? `Resume (${formatInteger(fresh)} new)` : "Resume";
  return (
    <Button
      size="small"
      aria-pressed={isListPaused}
      icon={<Icon aria-hidden size={12} />}
      onClick={toggleListPause}
      data-testid="tail-pause"
    >
      {isListPaused ? resumeLabel : "Pause list"}
    </Button>
  );
}

function NextPage({ onLoad }: { onLoad: () => void }) {
  return (
    <div className="flex flex-wrap items-center justify-center gap-3 border-t border-line px-4 py-2">
      <span className="text-xs text-ink-3">More records are available.</span>
      <Button size="small" icon={<ArrowDownToLine aria-hidden size={13} />} onClick={onLoad} data-testid="tail-more">
        Load next 500
      </Button>
    </div>
  );
}

function NoMatches({ isCheckComplete }: { isCheckComplete: boolean }) {
  const title = `No ${isCheckComplete ? "loaded" : "checked"} records match this filter`;
  return (
    <EmptyState icon={Inbox} title={title} testId="tail-empty">
      The filter applies to the loaded records. Search all scans the whole topic; Search range scans the selected range.
    </EmptyState>
  );
}

function NoRecords(props: TailProps) {
  const { topic, range } = props.query;
  const hasDeletions = useHasAdvanced(topic, "log_start", range.partition) === true;
  const isLive = props.tail.state.status === "live";
  const canProduce = isLive && !props.isBlocked && topic !== CONSUMER_OFFSETS_TOPIC;
  const visibility = range.isolation === "committed" ? "committed" : "replicated";
  return (
    <EmptyState
      icon={Inbox}
      title={emptyTitle(props, hasDeletions)}
      testId="tail-empty"
      {...(canProduce && { command: curl({ method: "POST", path: `/topics/${topic}/values`, data: "hello" }) })}
    >
      {isLive ? `Records appear here as soon as they are ${visibility}.` : undefined}
    </EmptyState>
  );
}

function emptyTitle({ query: { start }, tail, isBlocked }: TailProps, hasDeletions: boolean): string {
  const { status } = tail.state;
  if (tail.isUnreadable) return "No leader to read from";
  // A page is empty only if its records were deleted after they were loaded.
  if (status === "full") return "The loaded records were deleted";
  if (status !== "live" && status !== "ended") return "Loading records";
  if (isBlocked) return "An open transaction blocks reading";
  if (tail.omitted.length > 0) return "No records to show from the available partitions";
  if (status === "ended") return "No records in this range";
  if (start.kind === "group") return "No unread records";
  if (start.kind === "latest") return "Waiting for the next record";
  return hasDeletions ? "No records to show; older ones were deleted" : "No records yet";
}

/** The equivalent HTTP read. */
function tailCommand(query: MessageQuery): string {
  const isolation = query.range.isolation === "uncommitted" ? "&isolation=uncommitted" : "";
  return curl({
    method: "GET",
    path: tailPath(query) + isolation,
    headers: { Accept: "application/x-ndjson" },
    streams: true,
  });
}

function tailPath({ topic, start, range }: MessageQuery): string {
  if (start.kind === "offset")
    return `/topics/${topic}/partitions/${range.partition ?? 0}/records?offset=${start.offset}`;
  const cursor = groupCursor(range);
  const from = start.kind === "earliest" ? "&offset=earliest" : start.kind === "last" ? "&offset=-50" : "";
  return `/topics/${topic}/records?follow=1${cursor === undefined ? from : `&cursor=${cursor}`}`;
}
