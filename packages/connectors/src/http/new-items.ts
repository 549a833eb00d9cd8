/** Decides which items of a polled list are new, by a field that increases: an id or a time (IO30). */
import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import type { ConnectValue } from "@vitrine/connect/plugin";
import { jsonOf } from "@vitrine/connect/plugin";
import { valueAt } from "./json-pointer.ts";
import { compareKeys, isTime, type Mark, markError, type SortKey, sortKeyOf } from "./marks.ts";

/** How far the list was read. */
export interface ListPosition {
  /** The greatest mark written. */
  readonly mark: Mark | null;
  /** Digests of the written items that have this mark. Earlier releases stored CRC-32 numbers. */
  readonly seen: readonly (string | number)[];
  /** For time marks: the previous mark, from which the next request starts (IO35). */
  readonly overlap?: Mark | null;
}

export const BEGINNING: ListPosition = { mark: null, seen: [] };

/** Keeps the stored offset near 300 kB. Further items with the same mark are written again. */
const SEEN_MAX = 20_000;

export interface MarkedItem {
  readonly item: ConnectValue;
  readonly mark: Mark;
  readonly key: SortKey;
}

export interface NewItem extends MarkedItem {
  readonly digest: string;
}

/** Throws if the item has no mark that can be sorted. */
export function marked(item: ConnectValue, pointer: string): MarkedItem {
  const mark = valueAt(item, pointer);
  if (typeof mark !== "string" && typeof mark !== "number" && typeof mark !== "bigint")
    throw new Error(
      `an item has no string or number at ${pointer} (http.response.record.offset.pointer): ${jsonOf(item).slice(0, 200)}`,
    );
  const key = sortKeyOf(mark);
  const error = markError(key);
  if (error === null) return { item, mark, key };
  throw new Error(
    `${JSON.stringify(key.text.slice(0, 100))} at ${pointer} is ${error}, so new items cannot be told from old ones; set http.response.record.offset.pointer to a field that increases`,
  );
}

/** Collects the new items of a list from its pages, whatever their order, and each item once. */
export class NewItems {
  readonly #from: SortKey | null;
  readonly #seen: ReadonlySet<string | number>;
  readonly #found = new Map<string, NewItem>();

  constructor({ mark, seen }: ListPosition) {
    this.#from = mark === null ? null : sortKeyOf(mark);
    this.#seen = new Set(seen);
  }

  /** Whether the item precedes the position. */
  isOld({ key }: MarkedItem): boolean {
    return this.#from !== null && compareKeys(key, this.#from) < 0;
  }

  /** Returns the size of the item's JSON if it is new, otherwise 0. */
  add(candidate: MarkedItem): number {
    if (this.isOld(candidate)) return 0;
    const json = jsonOf(candidate.item);
    const digest = hash("sha256", json, "base64url").slice(0, 12);
    if (this.#found.has(digest) || this.#seen.has(digest)) return 0;
    if (this.#from !== null && compareKeys(candidate.key, this.#from) === 0 && this.#seen.has(crc32(json))) return 0;
    this.#found.set(digest, { ...candidate, digest });
    return json.length;
  }

  /** Removes the collected items and returns them, oldest first. */
  take(): NewItem[] {
    const items = [...this.#found.values()];
    this.#found.clear();
    // Reversing a newest-first list keeps items with the same mark in the order of their creation.
    if (items.length > 1 && compareKeys(items[0]!.key, items.at(-1)!.key) > 0) items.reverse();
    return items.toSorted((a, b) => compareKeys(a.key, b.key));
  }
}

/** The position once `items`, sorted oldest first, are written as well. */
export function advanced(from: ListPosition, items: readonly NewItem[]): ListPosition {
  const last = items.at(-1);
  const order = last === undefined || from.mark === null ? 1 : compareKeys(last.key, sortKeyOf(from.mark));
  if (last === undefined || order < 0) return from;
  const before = items.findLastIndex(({ key }) => compareKeys(key, last.key) < 0);
  const digests = items.slice(before + 1).map(({ digest }) => digest);
  if (order === 0) return { ...from, seen: [...from.seen, ...digests].slice(-SEEN_MAX) };
  const overlap = isTime(last.key) ? { overlap: items[before]?.mark ?? from.mark } : {};
  return { mark: last.mark, seen: digests.slice(-SEEN_MAX), ...overlap };
}
