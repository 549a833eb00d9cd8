import { FilteredRecord, type parseRecordFilter, type TopicSerdes } from "@vitrine/api";
import { useMemo } from "react";
import type { TailRecord } from "../../../live/tail-record.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";

/** Null if nothing is typed. */
export type TypedFilter = ReturnType<typeof parseRecordFilter> | null;

/** Applies the typed filter to loaded records. An invalid filter hides none. */
export function useFilteredRecords(
  topic: string,
  records: readonly TailRecord[],
  filter: TypedFilter,
): readonly TailRecord[] {
  const serdes = useSerdes(topic);
  return useMemo(
    () => (filter?.ok === true ? records.filter((record) => filter.matches(filtered(record, serdes))) : records),
    [records, filter, serdes],
  );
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
