import { CircleX, Play, SearchX, Send, Square, X } from "lucide-react";
import { useMemo, useState } from "react";
import { useSerdes } from "../../../rest/use-serdes.ts";
import { onTopic } from "../../../access/permission.ts";
import { formatCompact, formatInteger, plural } from "../../../format/numbers.ts";
import { formatDuration } from "../../../format/time.ts";
import { recordKey } from "../../../live/tail-record.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { curl } from "../../../rest/curl.ts";
import { downloadPath, type SearchRange, searchPath } from "../../../rest/search-records.ts";
import { Button } from "../../../ui/button.tsx";
import { CommandLine } from "../../../ui/command-line.tsx";
import { DownloadLink } from "../../../ui/download-link.tsx";
import { EmptyState } from "../../../ui/empty-state.tsx";
import { Panel } from "../../../ui/panel.tsx";
import { ColumnPicker } from "./column-picker.tsx";
import { RecordDrawer } from "../record/record-drawer.tsx";
import { SendRecordsDialog } from "../produce/send-records-dialog.tsx";
import { rangeText } from "./start-choice.ts";
import { TailTable } from "./tail-table.tsx";
import { type TopicSearchState, useTopicSearch } from "./use-topic-search.ts";

const ignore = () => undefined;

/** Search results, newest first, with the search's progress. */
export function SearchResults({
  topic,
  filter,
  range,
  openKey,
  onOpen,
  onClose,
}: {
  topic: string;
  filter: string;
  /** Memoized. */
  range: SearchRange;
  /** Key of the record whose drawer is open. */
  openKey: string | null;
  onOpen: (key: string | undefined) => void;
  onClose: () => void;
}) {
  const serdes = useSerdes(topic);
  const query = useMemo(() => ({ topic, filter, serdes, ...range }), [topic, filter, serdes, range]);
  const scope = rangeText(range, usePreference("zone"));
  const { search, stop, resume } = useTopicSearch(query);
  const [isSending, setSending] = useState(false);
  const { state, records, looked, total, end } = search;
  const matched = end === null ? null : { ...query, end };
  const isScanning = state === "looking";
  const share = total === 0 ? 0 : looked / total;
  const line = curl({ method: "GET", path: searchPath(query) });
  return (
    <div className="flex flex-col gap-3">
      <Panel flush>
        <div className="flex flex-wrap items-center gap-x-3 gap-y-2 px-4 py-2.5">
          <p className="min-w-0 grow text-sm" role="status" data-testid="search-status" data-state={state}>
            <strong className="font-semibold">{plural(records.length, "record")} found</strong>{" "}
            <span className="text-ink-2">{statusOf(search)}</span>
            {search.skipped > 0 && (
              <span className="text-warn">; {formatInteger(search.skipped)} skipped because of a corrupt batch</span>
            )}
            {search.undecoded > 0 && (
              <span className="text-warn">; {plural(search.undecoded, "record")} could not be decoded in time</span>
            )}
          </p>
          {isScanning ? (
            <Button size="small" icon={<Square aria-hidden size={12} />} onClick={stop} data-testid="search-stop">
              Stop
            </Button>
          ) : (
            state !== "done" && (
              <Button size="small" icon={<Play aria-hidden size={12} />} onClick={resume} data-testid="search-more">
                {state === "limit" ? "Find more" : "Resume"}
              </Button>
            )
          )}
          {records.length > 0 && matched !== null && (
            <>
              <ColumnPicker records={records} size="small" />
              <DownloadLink path={downloadPath(matched, "csv")} testId="search-csv">
                CSV
              </DownloadLink>
              <DownloadLink path={downloadPath(matched, "ndjson")} testId="search-ndjson">
                NDJSON
              </DownloadLink>
              <Button
                mutates
                size="small"
                icon={<Send aria-hidden size={12} />}
                onClick={() => setSending(true)}
                requires={onTopic("WRITE", null)}
                data-testid="search-send"
              >
                Send to topic
              </Button>
            </>
          )}
          <Button size="small" icon={<X aria-hidden size={13} />} onClick={onClose} data-testid="search-close">
            Back to live records
          </Button>
          {scope !== "" && (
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
            records={records}
            follow={false}
            selected={openKey}
            jumps={0}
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
              title={`No records ${scope === "" ? "in this topic" : "in this range"} match the filter`}
              testId="search-none"
            >
              Scanned {plural(total, "record")}.
            </EmptyState>
          )
        )}
      </Panel>
      <CommandLine command={line} />
      {isSending && matched !== null && (
        <SendRecordsDialog
          search={matched}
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

function statusOf({ state, looked, total, isIndexed, rate }: TopicSearchState): string {
  const where = `(${formatInteger(looked)} of ${formatInteger(total)} scanned, newest first)`;
  switch (state) {
    case "looking": {
      const leftMs = rate > 0 ? ((total - looked) / rate) * 1_000 : null;
      const left = leftMs === null || leftMs < 1_000 ? "" : `, ${formatDuration(leftMs)} remaining`;
      return `${where}; ${formatCompact(Math.round(rate))} records/s${left}`;
    }
    case "done":
      return `(all ${formatInteger(total)} scanned${isIndexed ? ", using the key index" : ""})`;
    case "limit":
      return `${where}; there may be more`;
    case "stopped":
      return `${where}; stopped`;
    case "failed":
      return `${where}; the search failed`;
  }
}
