/** The keys that a reader wants, and the readers that want a key (TL9). */
import type { LogRecord } from "@vitrine/kafka-client";
import { binaryStringOf } from "@vitrine/protocol";
import { keyTextOf } from "./shared-record.ts";

/** A union of keys and key prefixes. */
export interface KeySet {
  readonly keys: readonly string[];
  readonly prefixes: readonly string[];
}

export interface KeyFilter {
  /** As stored; see `storedKey`. */
  readonly key?: string | Buffer | undefined;
  readonly key_prefix?: string | undefined;
}

/** The keys that both a token's limit and a filter allow, as binary strings; null: all records. */
export function selectKeys(limit: KeySet | undefined, { key, key_prefix: prefix }: KeyFilter = {}): KeySet | null {
  const sets: KeySet[] = limit ? [{ keys: limit.keys.map(asStored), prefixes: limit.prefixes.map(asStored) }] : [];
  if (key !== undefined) sets.push({ keys: [asStored(key)], prefixes: [] });
  if (prefix !== undefined) sets.push({ keys: [], prefixes: [asStored(prefix)] });
  if (sets.length === 0) return null;
  return sets.reduce((a, b) => ({
    keys: [...new Set([...a.keys, ...b.keys])].filter((one) => hasKey(a, one) && hasKey(b, one)),
    prefixes: [...new Set([...a.prefixes, ...b.prefixes])].filter((one) => hasPrefix(a, one) && hasPrefix(b, one)),
  }));
}

export function isSelected(set: KeySet | null, record: LogRecord): boolean {
  if (set === null) return true;
  const key = keyTextOf(record);
  return key !== null && hasKey(set, key);
}

function asStored(text: string | Buffer): string {
  return binaryStringOf(Buffer.from(text));
}

export function hasKey(set: KeySet, key: string): boolean {
  return set.keys.includes(key) || hasPrefix(set, key);
}

function hasPrefix({ prefixes }: KeySet, key: string): boolean {
  for (const prefix of prefixes) if (key.startsWith(prefix)) return true;
  return false;
}

/** A lookup costs one map access for the key, and one for each prefix length in use. */
export class KeyIndex<Reader> {
  readonly #byKey = new Map<string, Set<Reader>>();
  readonly #byPrefixLength = new Map<number, Map<string, Set<Reader>>>();

  add({ keys, prefixes }: KeySet, reader: Reader): void {
    for (const key of keys) addTo(this.#byKey, key, reader);
    for (const prefix of prefixes) {
      const byPrefix = this.#byPrefixLength.getOrInsertComputed(prefix.length, () => new Map<string, Set<Reader>>());
      addTo(byPrefix, prefix, reader);
    }
  }

  delete({ keys, prefixes }: KeySet, reader: Reader): void {
    for (const key of keys) deleteFrom(this.#byKey, key, reader);
    for (const prefix of prefixes) {
      const byPrefix = this.#byPrefixLength.get(prefix.length);
      if (byPrefix !== undefined) deleteFrom(byPrefix, prefix, reader);
      if (byPrefix?.size === 0) this.#byPrefixLength.delete(prefix.length);
    }
  }

  /** Visits a reader once for each of its keys and prefixes that match. */
  visit(key: string, visit: (reader: Reader) => void): void {
    for (const reader of this.#byKey.get(key) ?? []) visit(reader);
    for (const [length, byPrefix] of this.#byPrefixLength)
      if (length <= key.length) for (const reader of byPrefix.get(key.slice(0, length)) ?? []) visit(reader);
  }
}

function addTo<Reader>(map: Map<string, Set<Reader>>, name: string, reader: Reader): void {
  map.set(name, (map.get(name) ?? new Set<Reader>()).add(reader));
}

function deleteFrom<Reader>(map: Map<string, Set<Reader>>, name: string, reader: Reader): void {
  const readers = map.get(name);
  readers?.delete(reader);
  if (readers?.size === 0) map.delete(name);
}
