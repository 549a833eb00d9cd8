/**
 * Between Vitrine nodes, ListOffsets can also return the offset ranges that may contain a key. The query and its result
 * are numbers in a private tag, which older brokers omit from their response.
 */
import { KEY_SEARCH_TAG, numbersTag, tagNumbers, type UnknownTag } from "./tags.ts";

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
