/** Queries the leaders for the offset ranges that may contain a key, so that a search reads only those. */
import type { ErrorName } from "@vitrine/core";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import type { KeySearchResult } from "@vitrine/protocol/types";
import type { SearchOrder, SearchWindow } from "./search-window.ts";

export interface PartitionFailure {
  readonly partition: number;
  readonly error: ErrorName | CallFailure;
}

/** Passes the ranges to the windows. Returns the first failure. */
export async function fetchKeyRanges(
  engine: Engine,
  topic: TopicInfo,
  windows: readonly SearchWindow[],
  { hash, order }: { readonly hash: number; readonly order: SearchOrder },
): Promise<PartitionFailure | null> {
  const queries = windows.map(({ partition, left }) => ({ partition, hash, from: left.from, upTo: left.until, order }));
  const locations = await new Admin(engine).locateKey(topic, queries);
  const byPartition = new Map(locations.map((location) => [location.partition, location]));
  for (const window of windows) {
    const location = byPartition.get(window.partition);
    if (location?.error === "NONE") window.restrictTo(location.ranges ?? fullScan(window, order));
  }
  return locations.find(({ error }) => error !== "NONE") ?? null;
}

/** For a broker without a key index. */
function fullScan({ left: { from, until } }: SearchWindow, order: SearchOrder): KeySearchResult {
  return { spans: [{ from, upTo: until }], reached: order === "newest" ? from : until, indexed: 0 };
}
