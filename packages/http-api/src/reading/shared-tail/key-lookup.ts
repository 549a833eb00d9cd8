/** Which readers use the brokers' key index (TL18). */
import type { SearchPlan } from "@vitrine/operations";
import { hashOfKey, readRecordsOfKeys } from "@vitrine/protocol";
import type { KeySet } from "./state/key-index.ts";
import type { Positions } from "../reader/reader-state.ts";

/** Each key takes a request to every leader. */
export const INDEXED_KEYS_MAX = 32;
/** A consumer reads fewer offsets than this faster than a search. */
const SKIPPED_OFFSETS_MIN = 10_000;

/** The part of a search plan that uses the key index, for a key's hash or a set of keys. */
export function keyLookup(keys: KeySet | number | null): Pick<SearchPlan, "keyHashes" | "readMatches"> {
  if (keys === null || (typeof keys !== "number" && !isIndexed(keys))) return { keyHashes: null };
  const keyHashes = typeof keys === "number" ? [keys] : keys.keys.map((key) => hashOfKey(Buffer.from(key, "latin1")));
  return { keyHashes, readMatches: (batch) => readRecordsOfKeys(batch, keyHashes) };
}

export function isIndexed({ keys, prefixes }: KeySet): boolean {
  return prefixes.length === 0 && keys.length > 0 && keys.length <= INDEXED_KEYS_MAX;
}

/** Whether the key index gets a reader from `from` to `until` faster than reading the log does. */
export function prefersKeyIndex(keys: KeySet | null, from: Positions, until: Positions): boolean {
  if (keys === null || !isIndexed(keys)) return false;
  return (
    from.entries().reduce((sum, [at, { offset }]) => sum + until.get(at)!.offset - offset, 0) >= SKIPPED_OFFSETS_MIN
  );
}
