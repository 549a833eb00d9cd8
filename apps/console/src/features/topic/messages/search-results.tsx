import { CircleX, Play, RefreshCw, SearchX, Send, Square, X } from "lucide-react";
import { useEffect, useMemo, useState } from "react";
import { onTopic } from "../../../access/permission.ts";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { curl } from "../../../rest/curl.ts";
import { downloadPath, type Search, searchPath } from "../../../rest/search-records.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { ActionButton, Button } from "../../../ui/button.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { DownloadLink } from "../../../ui/download-link.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { useViewState } from "../../../url/use-search.ts";
import { SendRecordsDialog } from "../produce/send-records-dialog.tsx";
import { RecordDrawer } from "../record/record-drawer.tsx";
import { useLogStarts } from "../use-log-starts.ts";
import { ColumnPicker } from "./column-picker.tsx";
import { DeletedRecordsNote, useStoredRecords } from "./deleted-records.tsx";
import { SearchStatus } from "./search-status.tsx";
import { rangeText } from "./start-choice.ts";
import { TailTable } from "./tail-table.tsx";
import { useFilteredRecords } from "./use-filtered-records.ts";
import type { MessageQuery } from "./use-message-query.ts";
import { latestLimits, type TopicSearchState, useTopicSearch } from "./use-topic-search.ts";

const ignore = () => undefined;

/** Search results or the latest record per key, newest first, with the search's progress. */
export function SearchResults({
  query: { topic, range, find, isLatestPerKey },
  typedFilter,
  onListed,
}: {
  query: MessageQuery;
  /** Applied to the loaded results, unless the server has applied it. */
  typedFilter: string;
  onListed: (count: number) => void;
}) {
  const [{ record: openKey = null }, change] = useViewState();
  const serdes = useSerdes(topic);
  const request = useMemo(
    () => ({ topic, filter: find ?? "", serdes, isLatestPerKey, ...range }),
    [topic, find, serdes, isLatestPerKey, range],
  );
  const scan = useTopicSearch(request);
  const { search } = scan;
  const { stored, deletions } = useStoredRecords(search.records, useLogStarts(topic));
  const { shown, caveat } = useFilteredRecords(topic, stored, find === undefined ? typedFilter : "");
  useEffect(() => onListed(shown.length), [onListed, shown.length]);
  const [isSending, setSending] = useState(false);
  const matched = search.end === null ? null : { ...request, end: search.end };
  const isFiltered = shown.length < stored.length;
  return (
    <>
      <DeletedRecordsNote deletions={deletions} />
      <Panel flush>
        <div className="flex flex-wrap items-center gap-x-3 gap-y-2 px-4 py-2.5">
          <SearchStatus search={{ ...search, records: stored }} isLatest={isLatestPerKey} />
          <ScanButton scan={scan} isLatestPerKey={isLatestPerKey} />
          {!isFiltered && <ResultActions matched={matched} records={stored} onSend={() => setSending(true)} />}
          <CloseButton request={request} />
          {isLatestPerKey && <KeyLimitNote search={search} />}
          {isFiltered && (
            <p className="w-full text-xs text-ink-2" data-testid="search-filtered">
              The filter shows {formatInteger(shown.length)} of the loaded records{caveat}. Press Enter to search all
              keys, and to download or send the matches.
            </p>
          )}
          <RangeNote request={request} />
          <ScanProgress search={search} />
        </div>
        {stored.length > 0 ? (
          <TailTable
            topic={topic}
            records={shown}
            follow={false}
            selected={openKey}
            jumps={0}
            isByKey={isLatestPerKey}
            onOpen={(key) => change({ record: key }, { push: true })}
            onInteraction={ignore}
          />
        ) : (
          <NoResults request={request} search={search} />
        )}
      </Panel>
      <CommandLine command={curl({ method: "GET", path: searchPath(request) })} />
      {isSending && matched !== null && (
        <SendRecordsDialog
          search={matched}
          listed={stored}
          count={search.state === "done" ? stored.length : null}
          title={`Send search results from ${topic}`}
          onClose={() => setSending(false)}
        />
      )}
      <RecordDrawer
        topic={topic}
        wanted={openKey}
        record={stored.find((record) => recordKey(record) === openKey) ?? null}
        onClose={() => change({ record: undefined })}
      />
    </>
  );
}

/** Why a list of the latest records per key cannot be extended; null if it can, or is complete. */
function keyLimitOf({ state, records }: TopicSearchState): "list" | "server" | null {
  if (state !== "limit" || records.length === latestLimits.first) return null;
  // The server ends below the limit if it cannot remember more keys.
  return records.length === latestLimits.max ? "list" : "server";
}

function KeyLimitNote({ search }: { search: TopicSearchState }) {
  const limit = keyLimitOf(search);
  if (limit === null) return null;
  return (
    <p className="w-full text-xs text-warn" data-testid="search-partial">
      {limit === "list"
        ? `Only the ${formatInteger(latestLimits.max)} most recently written keys are listed. ` +
          "Search or download to reach the others."
        : "The range has too many keys, so older ones were not checked. Select a partition or a later start."}
    </p>
  );
}

/** Stops the search, continues it, or starts it again. */
function ScanButton({ scan, isLatestPerKey }: { scan: ReturnType<typeof useTopicSearch>; isLatestPerKey: boolean }) {
  const { state } = scan.search;
  if (state === "looking")
    return (
      <Button size="small" icon={<Square aria-hidden size={12} />} onClick={scan.stop} data-testid="search-stop">
        Stop
      </Button>
    );
  const startsOver = isLatestPerKey && (state !== "limit" || keyLimitOf(scan.search) !== null);
  if (state === "done" && !startsOver)
    return (
      <Button size="small" icon={<RefreshCw aria-hidden size={12} />} onClick={scan.restart} data-testid="search-again">
        Search again
      </Button>
    );
  const Icon = startsOver ? RefreshCw : Play;
  const continueLabel = state === "limit" ? "Find more" : "Resume";
  return (
    <Button size="small" icon={<Icon aria-hidden size={12} />} onClick={scan.resume} data-testid="search-more">
      {startsOver ? "Refresh" : continueLabel}
    </Button>
  );
}

function ResultActions({
  matched,
  records,
  onSend,
}: {
  /** Null until the end of the searched range is known. */
  matched: Search | null;
  records: readonly TailRecord[];
  onSend: () => void;
}) {
  if (matched === null || records.length === 0) return null;
  return (
    <>
      <ColumnPicker records={records} size="small" />
      <DownloadLink path={downloadPath(matched, "csv")} testId="search-csv">
        CSV
      </DownloadLink>
      <DownloadLink path={downloadPath(matched, "ndjson")} testId="search-ndjson">
        NDJSON
      </DownloadLink>
      <ActionButton
        icon={<Send aria-hidden size={12} />}
        onClick={onSend}
        requires={onTopic("WRITE", null)}
        data-testid="search-send"
      >
        Send to topic
      </ActionButton>
    </>
  );
}

function CloseButton({ request: { filter, isLatestPerKey } }: { request: Search }) {
  const [, change] = useViewState();
  if (filter === "") return null;
  const close = () => change({ find: undefined, record: undefined, ...(isLatestPerKey && { q: undefined }) });
  return (
    <Button size="small" icon={<X aria-hidden size={13} />} onClick={close} data-testid="search-close">
      {isLatestPerKey ? "Clear search" : "Back to live records"}
    </Button>
  );
}

/** A range that starts at a group's offsets has its own note. */
function RangeNote({ request }: { request: Search }) {
  const range = rangeText(request, usePreference("zone"));
  if (range === "" || request.fromGroup !== undefined) return null;
  return (
    <p className="w-full text-xs text-ink-2" data-testid="search-range">
      Searching only {range}.
    </p>
  );
}

function ScanProgress({ search: { state, looked, total } }: { search: TopicSearchState }) {
  if (state !== "looking") return null;
  const percent = total === 0 ? 0 : (100 * looked) / total;
  return (
    <div
      role="progressbar"
      aria-label="Search progress"
      aria-valuemin={0}
      aria-valuemax={100}
      aria-valuenow={Math.round(percent)}
      className="h-1 w-full overflow-hidden rounded-full bg-line"
    >
      <div className="h-full bg-accent" style={{ width: `${percent}%` }} />
    </div>
  );
}

function NoResults({
  request,
  search: { state, total, records, error },
}: {
  request: Search;
  search: TopicSearchState;
}) {
  const scope = rangeText(request, usePreference("zone")) === "" ? "topic" : "range";
  if (error !== null)
    return (
      <EmptyState icon={CircleX} title={error.title} testId="search-fault">
        {error.text}
      </EmptyState>
    );
  if (state !== "done") return null;
  const condition = request.filter === "" ? "have a key" : "match the filter";
  // Records written since the search may match, so nothing is said about the topic as it is now.
  const title = records.length > 0 ? "The records found were deleted" : `No records in this ${scope} ${condition}`;
  return (
    <EmptyState icon={SearchX} title={title} testId="search-none">
      Scanned {plural(total, "offset")}.
    </EmptyState>
  );
}
