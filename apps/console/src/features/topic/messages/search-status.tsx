import { useMemo } from "react";
import { formatCompact, formatInteger, plural } from "../../../format/numbers.ts";
import { formatDuration } from "../../../format/time.ts";
import type { TailRecord } from "../../../live/tail-record.ts";
import type { TopicSearchState } from "./use-topic-search.ts";

/** What a search has found, and how much of the range that covers. */
export function SearchStatus({ search, isLatest }: { search: TopicSearchState; isLatest: boolean }) {
  const { state, records, skipped, undecoded, deleted } = search;
  const keys = useMemo(() => (isLatest ? keyCounts(records) : null), [isLatest, records]);
  return (
    <p className="min-w-0 grow text-sm" role="status" data-testid="search-status" data-state={state}>
      <strong className="font-semibold">
        {keys === null ? plural(records.length, "record") : plural(keys.all, "key")} found
      </strong>{" "}
      <span className="text-ink-2">{progressText(search)}</span>
      {keys !== null && keys.split > 0 && (
        <span className="text-warn">; {plural(keys.split, "key is", "keys are")} in more than one partition</span>
      )}
      {skipped > 0 && (
        <span className="text-warn">; {plural(skipped, "offset")} skipped because of a corrupt batch</span>
      )}
      {undecoded > 0 && <span className="text-warn">; {plural(undecoded, "record")} could not be decoded in time</span>}
      {deleted > 0 && <span className="text-warn">; {plural(deleted, "offset")} deleted during the search</span>}
    </p>
  );
}

/** The latest record is chosen per partition, as compaction does, so a key can occur more than once. */
function keyCounts(records: readonly TailRecord[]): { all: number; split: number } {
  const counts = new Map<string, number>();
  for (const { key, keyBase64 } of records) {
    const name = `${keyBase64} ${key}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return { all: counts.size, split: [...counts.values()].filter((count) => count > 1).length };
}

function progressText({ state, looked, total, deleted, isIndexed, rate }: TopicSearchState): string {
  const where = `(${formatInteger(Math.max(0, looked - deleted))} of ${plural(total, "offset")} scanned, newest first)`;
  switch (state) {
    case "looking": {
      const leftMs = rate > 0 ? ((total - looked) / rate) * 1_000 : null;
      const left = leftMs === null || leftMs < 1_000 ? "" : `, ${formatDuration(leftMs)} remaining`;
      return `${where}; ${formatCompact(Math.round(rate))} offsets/s${left}`;
    }
    case "done":
      if (deleted > 0) return where;
      return `(all ${plural(total, "offset")} scanned${isIndexed ? ", using the key index" : ""})`;
    case "limit":
      return `${where}; there may be more`;
    case "stopped":
      return `${where}; stopped`;
    case "failed":
      return `${where}; the search failed`;
  }
}
