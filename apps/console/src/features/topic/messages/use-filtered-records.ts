import { FilteredRecord, formatRecordRanges, parseRecordFilter, type TopicSerdes } from "@vitrine/api";
import { useEffect, useEffectEvent, useMemo, useState } from "react";
import { formatInteger } from "../../../format/numbers.ts";
import { recordKey, type TailRecord } from "../../../live/tail-record.ts";
import { findRecords, type Search } from "../../../rest/search-records.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";

type Outcome = "match" | "mismatch" | "unchecked";

/** Their positions fit one request. */
const CHECKED_AT_ONCE = 1_500;
/** Avoids a request for each keystroke. */
const CHECK_DELAY_MS = 150;

/**
 * Applies the typed filter to loaded records; an invalid one hides none. The server checks the records that are
 * truncated or in base64. `caveat` counts those that have no result, and is empty if there are none.
 */
export function useFilteredRecords(topic: string, records: readonly TailRecord[], filter: string) {
  const serdes = useSerdes(topic);
  const outcomes = useMemo(() => new WeakMap<TailRecord, Outcome>(), [topic, filter, serdes]);
  const [checks, setChecks] = useState(0);
  const {
    match = [],
    unchecked = [],
    pending = [],
  } = useMemo((): Partial<Record<string, readonly TailRecord[]>> => {
    const parsed = parseRecordFilter(filter);
    if (filter.trim() === "" || !parsed.ok) return { match: records };
    return Object.groupBy(records, (record) => {
      if (!isLoadedAsText(record)) return outcomes.get(record) ?? "pending";
      return parsed.matches(filtered(record, serdes)) ? "match" : "mismatch";
    });
  }, [records, filter, serdes, outcomes, checks]);
  const check = useEffectEvent(async (signal: AbortSignal) => {
    const batch = pending.slice(-CHECKED_AT_ONCE);
    const search = { topic, filter, serdes, partition: null, isolation: "uncommitted" } as const;
    const matching = await among(batch, search, signal);
    const others = batch.filter((record) => matching?.has(recordKey(record)) === false);
    // Retention or compaction may have removed a record since it was listed.
    const stored = await among(others, { ...search, filter: "" }, signal);
    if (signal.aborted) return;
    for (const record of batch) {
      const key = recordKey(record);
      outcomes.set(record, matching?.has(key) ? "match" : stored?.has(key) ? "mismatch" : "unchecked");
    }
    setChecks((count) => count + 1);
  });
  const isChecking = pending.length > 0;
  useEffect(() => {
    if (!isChecking) return undefined;
    const stop = new AbortController();
    const timer = setTimeout(() => void check(stop.signal), CHECK_DELAY_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [isChecking, outcomes, checks]);
  const caveat =
    (isChecking ? `; checking ${formatInteger(pending.length)} more` : "") +
    (unchecked.length > 0 ? `; ${formatInteger(unchecked.length)} could not be checked (deleted or unreadable)` : "");
  return { shown: match, caveat };
}

/** The positions of the records that the search finds; null if it failed. */
async function among(records: readonly TailRecord[], search: Search, signal: AbortSignal): Promise<Set<string> | null> {
  if (records.length === 0) return new Set();
  const page = { order: "oldest", cursor: null, previewBytes: 1, limit: records.length } as const;
  const found = await findRecords({ ...search, positions: formatRecordRanges(records) }, page, signal).catch(
    () => null,
  );
  return found && new Set(found.map(recordKey));
}

function isLoadedAsText({ fullBytes, encoding, keyBase64, keyJson, headers }: TailRecord): boolean {
  const hasBinaryHeader = headers.some((header: readonly unknown[]) => header[2] === "base64");
  return fullBytes === null && encoding !== "base64" && (!keyBase64 || keyJson !== undefined) && !hasBinaryHeader;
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
