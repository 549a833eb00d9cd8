import { CircleX, Play, RefreshCw, SearchX, Send, Square, X } from "lucide-react";
import { useMemo, useState } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { onTopic } from "../../../access/permission.ts";
import { formatInteger, plural } from "../../../format/numbers.ts";
import { recordKey } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { curl } from "../../../rest/curl.ts";
import { downloadPath, type SearchRange, searchPath } from "../../../rest/search-records.ts";
import { Button, ActionButton } from "../../../ui/button.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { DownloadLink } from "../../../ui/download-link.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { ColumnPicker } from "./column-picker.tsx";
import { RecordDrawer } from "../record/record-drawer.tsx";
import { SendRecordsDialog } from "../produce/send-records-dialog.tsx";
import { SearchStatus } from "./search-status.tsx";
import { rangeText } from "./start-choice.ts";
import { TailTable } from "./tail-table.tsx";
import { useFilteredRecords } from "./use-filtered-records.ts";
import { latestLimits, useTopicSearch } from "./use-topic-search.ts";

const ignore = () => undefined;

/** Search results or the latest record per key, newest first, with the search's progress. */
export function SearchResults({
  topic,
  filter,
  typedFilter,
  isLatest,
  range,
  openKey,
  onOpen,
  onClose,
}: {
  topic: string;
  /** Applied by the server. */
  filter: string;
  /** Applied to the loaded results. */
  typedFilter: string;
  isLatest: boolean;
  /** Memoized. */
  range: SearchRange;
  /** Key of the record whose drawer is open. */
  openKey: string | null;
  onOpen: (key: string | undefined) => void;
  onClose: () => void;
}) {
  const serdes = useSerdes(topic);
  const query = useMemo(
    () => ({ topic, filter, serdes, isLatestPerKey: isLatest, ...range }),
    [topic, filter, serdes, isLatest, range],
  );
  const scope = rangeText(range, usePreference("zone"));
  const { search, stop, resume } = useTopicSearch(query);
  const [isSending, setSending] = useState(false);
  const { state, records, looked, total, end } = search;
  const matched = end === null ? null : { ...query, end };
  const { shown, caveat } = useFilteredRecords(topic, records, typedFilter);
  // The server ended below the limit because it cannot remember more keys.
  const hasTooManyKeys =
    isLatest && state === "limit" && records.length !== latestLimits.first && records.length !== latestLimits.max;
  const isListFull = isLatest && state === "limit" && records.length === latestLimits.max;
  const startsOver = isLatest && (state !== "limit" || hasTooManyKeys || isListFull);
  const resumeLabel = startsOver ? "Refresh" : state === "limit" ? "Find more" : state === "done" ? null : "Resume";
  const ResumeIcon = startsOver ? RefreshCw : Play;
  const condition = filter === "" ? "have a key" : "match the filter";
  const isScanning = state === "looking";
  const share = total === 0 ? 0 : looked / total;
  const line = curl({ method: "GET", path: searchPath(query) });
  return (
    <div className="flex flex-col gap-3">
      <Panel flush>
        <div className="flex flex-wrap items-center gap-x-3 gap-y-2 px-4 py-2.5">
          <SearchStatus search={search} isLatest={isLatest} />
          {isScanning ? (
            <Button size="small" icon={<Square aria-hidden size={12} />} onClick={stop} data-testid="search-stop">
              Stop
            </Button>
          ) : (
            resumeLabel !== null && (
              <Button
                size="small"
                icon={<ResumeIcon aria-hidden size={12} />}
                onClick={resume}
                data-testid="search-more"
              >
                {resumeLabel}
              </Button>
            )
          )}
          {records.length > 0 && shown.length === records.length && matched !== null && (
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
                onClick={() => setSending(true)}
                requires={onTopic("WRITE", null)}
                data-testid="search-send"
              >
                Send to topic
              </ActionButton>
            </>
          )}
          {filter !== "" && (
            <Button size="small" icon={<X aria-hidden size={13} />} onClick={onClose} data-testid="search-close">
              {isLatest ? "Clear search" : "Back to live records"}
            </Button>
          )}
          {(hasTooManyKeys || isListFull) && (
            <p className="w-full text-xs text-warn" data-testid="search-partial">
              {isListFull
                ? `Only the ${formatInteger(latestLimits.max)} most recently written keys are listed. ` +
                  "Search or download to reach the others."
                : "The range has too many keys, so older ones were not checked. Select a partition or a later start."}
            </p>
          )}
          {shown.length < records.length && (
            <p className="w-full text-xs text-ink-2" data-testid="search-filtered">
              The filter shows {formatInteger(shown.length)} of the loaded records{caveat}. Press Enter to search all
              keys, and to download or send the matches.
            </p>
          )}
          {scope !== "" && range.fromGroup === undefined && (
            <p className="w-full text-xs text-ink-2" data-testid="search-range">
              Searching only {scope}.
            </p>
          )}
          {isScanning && (
            <div
              role="progressbar"
              aria-label="Search progress"
              aria-valuemin={0}
              aria-valuemax={100}
              aria-valuenow={Math.round(share * 100)}
              className="h-1 w-full overflow-hidden rounded-full bg-line"
            >
              <div className="h-full bg-accent" style={{ width: `${share * 100}%` }} />
            </div>
          )}
        </div>
        {records.length > 0 ? (
          <TailTable
            topic={topic}
            records={shown}
            follow={false}
            selected={openKey}
            jumps={0}
            isByKey={isLatest}
            onOpen={onOpen}
            onInteraction={ignore}
          />
        ) : search.error !== null ? (
          <EmptyState icon={CircleX} title={search.error.title} testId="search-fault">
            {search.error.text}
          </EmptyState>
        ) : (
          state === "done" && (
            <EmptyState
              icon={SearchX}
              title={`No records in this ${scope === "" ? "topic" : "range"} ${condition}`}
              testId="search-none"
            >
              Scanned {plural(total, "offset")}.
            </EmptyState>
          )
        )}
      </Panel>
      <CommandLine command={line} />
      {isSending && matched !== null && (
        <SendRecordsDialog
          search={matched}
          listed={records}
          count={state === "done" ? records.length : null}
          title={`Send search results from ${topic}`}
          onClose={() => setSending(false)}
        />
      )}
      <RecordDrawer
        topic={topic}
        wanted={openKey}
        record={records.find((record) => recordKey(record) === openKey) ?? null}
        onClose={() => onOpen(undefined)}
      />
    </div>
  );
}
