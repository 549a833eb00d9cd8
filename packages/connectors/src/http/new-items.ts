/** Decides which items of a polled list are new, by a field that increases: an id or a time (IO30). */
import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import type { ConnectValue } from "@vitrine/connect/plugin";
import { jsonOf } from "@vitrine/connect/plugin";
import { valueAt } from "./json-pointer.ts";
import { compareKeys, isTime, type Mark, markError, type SortKey, sortKeyOf } from "./marks.ts";
import { type Bookmark, overlapStart, type Steps, withItems, withStep } from "./overlap.ts";

/** How far the list was read: its mark is the greatest one written. */
export interface ListPosition extends Bookmark {
  /** Digests of the written items that have this mark. A stored offset may have CRC-32 numbers. */
  readonly seen: readonly (string | number)[];
  /** For time marks: the previous mark, from which the next request starts (IO35). */
  readonly overlap?: Mark | null;
  /** The overlap (IO38). A stored offset may lack it. */
  readonly steps?: Steps;
}

/** What the settings select in an item. */
export interface ItemFields {
  readonly markPointer: string;
  readonly keyPointer: string | null;
  readonly valuesOf: (item: ConnectValue) => Readonly<Record<string, string>>;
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
  /** Unlike the digest, it stays the same if other fields of the item change. */
  readonly identity: string;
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
  /** Where the overlap begins. */
  readonly #floor: SortKey | null;
  readonly #seen: ReadonlySet<string | number>;
  readonly #written: ReadonlySet<string | number>;
  readonly #keyPointer: string | null;
  readonly #found = new Map<string, NewItem>();

  constructor(position: ListPosition, keyPointer: string | null) {
    const { seen, steps = [] } = position;
    const keyOf = ({ mark }: Bookmark) => (mark === null ? null : sortKeyOf(mark));
    this.#from = keyOf(position);
    this.#floor = keyOf(overlapStart(steps) ?? position);
    this.#seen = new Set(seen);
    this.#written = new Set(steps.flatMap(({ written }) => written));
    this.#keyPointer = keyPointer;
  }

  /** Whether the item precedes the position. */
  isBehind({ key }: MarkedItem): boolean {
    return this.#from !== null && compareKeys(key, this.#from) < 0;
  }

  /** Whether the item precedes the overlap too. */
  isOld({ key }: MarkedItem): boolean {
    return this.#floor !== null && compareKeys(key, this.#floor) < 0;
  }

  /** Returns the size of the item's JSON if it is new, otherwise 0. */
  add(candidate: MarkedItem): number {
    if (this.isOld(candidate)) return 0;
    const json = jsonOf(candidate.item);
    const digest = digestOf(json);
    if (this.#found.has(digest) || this.#seen.has(digest)) return 0;
    if (this.#from !== null && compareKeys(candidate.key, this.#from) === 0 && this.#seen.has(crc32(json))) return 0;
    const identity = this.#identityOf(candidate) ?? digest;
    if (this.isBehind(candidate) && [identity, digest, crc32(json)].some((one) => this.#written.has(one))) return 0;
    this.#found.set(digest, { ...candidate, digest, identity });
    return json.length;
  }

  /** null: only their content tells items with one time apart. */
  #identityOf({ item, key }: MarkedItem): string | null {
    if (this.#keyPointer === null) return isTime(key) ? null : digestOf(key.text);
    return digestOf(jsonOf([key.text, valueAt(item, this.#keyPointer) ?? null]));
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

const digestOf = (text: string) => hash("sha256", text, "base64url").slice(0, 12);

/** The position once `items`, sorted oldest first, are written as well. */
export function advanced(
  from: ListPosition,
  items: readonly NewItem[],
  valuesOf: ItemFields["valuesOf"],
  nowMs: number,
): ListPosition {
  const last = items.at(-1);
  if (last === undefined) return from;
  const { mark, values = {}, seen, steps = [] } = from;
  const written = items.map(({ identity }) => identity);
  const order = mark === null ? 1 : compareKeys(last.key, sortKeyOf(mark));
  if (order < 0) return { ...from, steps: withItems(steps, written) };
  const before = items.findLastIndex(({ key }) => compareKeys(key, last.key) < 0);
  const digests = items.slice(before + 1).map(({ digest }) => digest);
  const reached = { mark: last.mark, values: valuesOf(last.item) };
  if (order === 0)
    return { ...from, ...reached, seen: [...seen, ...digests].slice(-SEEN_MAX), steps: withItems(steps, written) };
  const previous = items[before];
  // An item that came late is not the one before the newest.
  const isLater = previous !== undefined && (mark === null || compareKeys(previous.key, sortKeyOf(mark)) > 0);
  return {
    ...reached,
    seen: digests.slice(-SEEN_MAX),
    overlap: isTime(last.key) ? (isLater ? previous.mark : mark) : null,
    steps: withStep(steps, seen, { from: { mark, values }, atMs: nowMs, written }),
  };
}
