/** What a result of `history()` or `latest()` covers, so that a store can tell whether it applies (CS10). */
import type { LatestOptions } from "./browser-types.ts";
import type { LatestStoreOptions } from "./stores/store-types.ts";

export type SnapshotKind = "history" | "latest";

export function scopeOf(kind: SnapshotKind, topic: string, { filter, partitions, valueFormat }: LatestOptions): string {
  const sorted = partitions && [...partitions].sort((a, b) => a - b);
  // Left out by default, so that a snapshot that a page stored with an earlier release still applies.
  const format = valueFormat === "schema" ? [valueFormat] : [];
  return JSON.stringify([kind, topic, filter?.key, filter?.keyPrefix, sorted, ...format]);
}

/** Removes an `initial` that covers something else. Throws a TypeError if it is invalid. */
export function withMatchingInitial<Options extends LatestStoreOptions>(
  kind: SnapshotKind,
  topics: string | readonly string[],
  options: Options,
): Options {
  const { initial } = options;
  if (!initial) return options;
  if (!initial.scope || typeof initial.cursor !== "string" || !Array.isArray(initial.records))
    throw new TypeError(`initial has no cursor, records or scope; pass the whole, awaited result of ${kind}()`);
  return initial.scope === scopeOf(kind, String(topics), options) ? options : { ...options, initial: undefined };
}
