import type { TailRecord } from "../live/tail-record.ts";
import { firstMatch, type Search } from "./search-records.ts";

/** The nearest match before or after a record in its partition; null where there is none. */
export function nextOfKey(
  search: Omit<Search, "partition">,
  { partition, offset }: TailRecord,
  direction: "previous" | "next",
  signal: AbortSignal,
): Promise<TailRecord | null> {
  const [order, from] = direction === "previous" ? (["newest", offset] as const) : (["oldest", offset + 1] as const);
  return firstMatch({ ...search, partition }, { order, cursor: `${partition}:${from}` }, signal);
}
