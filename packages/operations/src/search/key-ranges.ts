/** Queries the leaders for the offset ranges that may contain a key, so that a search reads only those. */
import type { ErrorName } from "@vitrine/core";
import type { CallFailure, Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin } from "@vitrine/kafka-client";
import type { KeySearchResult } from "@vitrine/protocol/types";
import type { SearchOrder, SearchWindow } from "./search-window.ts";

export interface PartitionFailure {
  readonly partition: number;
  readonly error: ErrorName | CallFailure;
  /** Set if no replica has a good copy of these offsets. */
  readonly damaged?: { readonly from: number; readonly upTo: number } | undefined;
}

/** Passes the ranges to the windows. Returns the first failure. */
export async function fetchKeyRanges(
  engine: Engine,
  topic: TopicInfo,
  windows: readonly SearchWindow[],
  { hashes, order }: { readonly hashes: readonly number[]; readonly order: SearchOrder },
): Promise<PartitionFailure | null> {
  const admin = new Admin(engine);
  const ranges = windows.map(({ partition, left }) => ({ partition, from: left.from, upTo: left.until, order }));
  const locations: Awaited<ReturnType<Admin["locateKey"]>> = [];
  // A request names each partition once, and occupies a connection.
  for (const hash of hashes) {
    const queries = ranges.map((range) => ({ ...range, hash }));
    const ofKey = await admin.locateKey(topic, queries);
    locations.push(...ofKey);
    if (ofKey.some(({ error }) => error !== "NONE")) break;
  }
  const byPartition = Map.groupBy(locations, ({ partition }) => partition);
  for (const window of windows) {
    const found = byPartition.get(window.partition) ?? [];
    if (found.length < hashes.length || found.some(({ error }) => error !== "NONE")) continue;
    const results = found.map((location) => location.ranges);
    window.readsKeys = engine.quota("fetch") === null;
    if (results.every((result) => result !== null)) window.restrictTo(unionOf(results, order));
    else window.scanAll();
  }
  return locations.find(({ error }) => error !== "NONE") ?? null;
}

/** The ranges of several keys, as far as all of their searches got. */
function unionOf(results: readonly KeySearchResult[], order: SearchOrder): KeySearchResult {
  if (results.length === 1) return results[0]!;
  const isNewest = order === "newest";
  const reached = (isNewest ? Math.max : Math.min)(...results.map((result) => result.reached));
  const spans: { from: number; upTo: number }[] = [];
  for (const span of results.flatMap((result) => result.spans).toSorted((a, b) => a.from - b.from)) {
    const from = isNewest ? Math.max(span.from, reached) : span.from;
    const upTo = isNewest ? span.upTo : Math.min(span.upTo, reached);
    const last = spans.at(-1);
    if (from >= upTo) continue;
    if (last !== undefined && from < last.upTo) last.upTo = Math.max(last.upTo, upTo);
    else spans.push({ from, upTo });
  }
  const indexed = Math.min(...results.map((result) => result.indexed));
  return { spans: isNewest ? spans.toReversed() : spans, reached, indexed };
}
