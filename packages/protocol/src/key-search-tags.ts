/**
 * Between Vitrine nodes, ListOffsets can also return the offset ranges that may contain a key. The query and its result
 * are numbers in a private tag, which Apache Kafka omits from its response.
 */
import {
  jsonTag,
  KEY_BATCHES_TAG,
  KEY_READ_TAG,
  KEY_SEARCH_TAG,
  numbersTag,
  tagData,
  tagJson,
  tagNumbers,
  type UnknownTag,
} from "./tags.ts";

export interface KeySearchQuery {
  /** `hashOfKeyText` */
  readonly hash: number;
  readonly from: number;
  /** Exclusive. */
  readonly upTo: number;
  /** The end at which the search starts. */
  readonly order: "newest" | "oldest";
}

export interface KeySearchResult {
  /** In search order. In the searched part, no record outside these ranges has the key. */
  readonly spans: readonly { readonly from: number; readonly upTo: number }[];
  /** The extent of the search: everything from this offset up if it ran newest first, otherwise everything below it. */
  readonly reached: number;
  /** The number of offsets that an index covered. */
  readonly indexed: number;
}

type Tagged = { readonly unknownTags?: readonly UnknownTag[] };

export function keyQueryTag({ hash, from, upTo, order }: KeySearchQuery): UnknownTag {
  return numbersTag(KEY_SEARCH_TAG, [hash, from, upTo, order === "newest" ? 1 : 0]);
}

export function keyQueryOf(partition: Tagged): KeySearchQuery | null {
  const numbers = tagNumbers(partition, KEY_SEARCH_TAG);
  if (numbers?.length !== 4) return null;
  const [hash, from, upTo, isNewest] = numbers as [number, number, number, number];
  return { hash, from, upTo, order: isNewest === 1 ? "newest" : "oldest" };
}

export function keyResultTag({ spans, reached, indexed }: KeySearchResult): UnknownTag {
  return numbersTag(KEY_SEARCH_TAG, [reached, indexed, ...spans.flatMap(({ from, upTo }) => [from, upTo])]);
}

export function keyResultOf(partition: Tagged): KeySearchResult | null {
  const numbers = tagNumbers(partition, KEY_SEARCH_TAG);
  if (numbers === null || numbers.length < 2 || numbers.length % 2 !== 0) return null;
  const spans = [];
  for (let at = 2; at < numbers.length; at += 2) spans.push({ from: numbers[at]!, upTo: numbers[at + 1]! });
  return { spans, reached: numbers[0]!, indexed: numbers[1]! };
}

/** Requests the records of some keys in the ranges that a search has found. */
export interface KeyReadQuery {
  /** ListOffsets has only the name, which a recreated topic shares. */
  readonly topicId: string;
  readonly hashes: readonly number[];
  readonly ranges: KeySearchResult["spans"];
  readonly isCommitted: boolean;
}

export const KEY_READ_RANGES_MAX = 100;
const KEY_READ_HASHES_MAX = 32;

/** A broker reads only as part of a search, so the request has an empty one. */
export function keyReadTags({ ranges, ...query }: KeyReadQuery): UnknownTag[] {
  const offsets = ranges.flatMap(({ from, upTo }) => [from, upTo]);
  return [keyQueryTag({ hash: 0, from: 0, upTo: 0, order: "oldest" }), jsonTag(KEY_READ_TAG, { ...query, offsets })];
}

/** Null if it is absent or invalid. */
export function keyReadOf(partition: Tagged): KeyReadQuery | null {
  const json = tagJson(partition, KEY_READ_TAG) ?? {};
  const { topicId, hashes, offsets, isCommitted } = json as Partial<Record<keyof KeyReadQuery | "offsets", unknown>>;
  if (!isNumbers(hashes, KEY_READ_HASHES_MAX) || !isNumbers(offsets, 2 * KEY_READ_RANGES_MAX)) return null;
  if (typeof topicId !== "string" || offsets.length % 2 !== 0) return null;
  const ranges = [];
  for (let at = 0; at < offsets.length; at += 2) ranges.push({ from: offsets[at]!, upTo: offsets[at + 1]! });
  return ranges.every(({ from, upTo }) => from < upTo)
    ? { topicId, hashes, ranges, isCommitted: isCommitted === true }
    : null;
}

function isNumbers(list: unknown, lengthMax: number): list is number[] {
  if (!Array.isArray(list) || list.length === 0 || list.length > lengthMax) return false;
  return list.every((item) => Number.isSafeInteger(item) && item >= 0);
}

export function keyBatchesTags(batches: Uint8Array, ends: readonly number[]): UnknownTag[] {
  return [numbersTag(KEY_READ_TAG, ends), { tag: KEY_BATCHES_TAG, data: batches }];
}

/** The batches of each range that was read. These are the first ranges of the query, and may be none. */
export function keyBatchesOf(partition: Tagged): Uint8Array[] {
  const [ends, batches] = [tagNumbers(partition, KEY_READ_TAG), tagData(partition, KEY_BATCHES_TAG)];
  return ends && batches ? ends.map((end, at) => batches.subarray(ends[at - 1] ?? 0, end)) : [];
}
