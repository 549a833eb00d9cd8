/**
 * The search state of one partition. Fetches only read forwards, so a newest-first search reads successive windows from
 * the end of the log.
 */
import type { KeyAnswer } from "@vitrine/protocol/types";

export interface OffsetRange {
  readonly from: number;
  /** Exclusive. */
  readonly until: number;
}

export type SearchOrder = "newest" | "oldest";

const WINDOW_BYTES = 1024 * 1024;
const RECORDS_FIRST = 1_000;
const RECORDS_MIN = 10;
const RECORDS_MAX = 500_000;
/** Places of a key that are read at once: each is mostly one batch. */
const PLACES_AT_ONCE = 16;

export class SearchWindow {
  readonly partition: number;
  readonly #order: SearchOrder;
  readonly #whole: OffsetRange;
  /** What is left to be looked at. */
  #left: OffsetRange;
  #records = RECORDS_FIRST;
  /** Where what is looked for lies, as far as that was asked; null: nothing is known, all is looked at. */
  #places: KeyAnswer | null = null;
  #indexed = 0;

  constructor(partition: number, range: OffsetRange, order: SearchOrder) {
    this.partition = partition;
    this.#order = order;
    this.#whole = range;
    this.#left = range;
  }

  get isDone(): boolean {
    return this.#left.from >= this.#left.until;
  }

  get total(): number {
    return Math.max(0, this.#whole.until - this.#whole.from);
  }

  get looked(): number {
    return this.total - Math.max(0, this.#left.until - this.#left.from);
  }

  /** Offsets for which an index knew where a key is. */
  get indexed(): number {
    return this.#indexed;
  }

  /** Where the search goes on: below it from the newest back, else from it on. */
  get position(): number {
    return this.#order === "newest" ? this.#left.until : this.#left.from;
  }

  get left(): OffsetRange {
    return this.#left;
  }

  /** Whether more must be asked about the places of a key. */
  get wantsPlaces(): boolean {
    if (this.isDone) return false;
    if (this.#places === null) return true;
    return this.#order === "newest"
      ? this.#left.until <= this.#places.reached
      : this.#left.from >= this.#places.reached;
  }

  /** From here on only these places are looked at, as far as they reach. */
  learn(places: KeyAnswer): void {
    this.#places = places;
    this.#indexed += places.indexed;
    this.#passGap();
  }

  /** What is looked at next, in the order of the search: of a key so many places at most, because each may have a record. */
  next(placesMax: number): readonly OffsetRange[] {
    const ranges: OffsetRange[] = [];
    let { left } = this;
    while (ranges.length < (this.#places === null ? 1 : Math.min(placesMax, PLACES_AT_ONCE))) {
      const place = this.#placeIn(left);
      if (place === null) break;
      const range =
        this.#order === "newest"
          ? { from: Math.max(place.from, place.until - this.#records), until: place.until }
          : { from: place.from, until: Math.min(place.until, place.from + this.#records) };
      ranges.push(range);
      left = this.#behind(range, left);
    }
    return ranges;
  }

  /**
   * The range was read and held `bytes` of records. `fill`: its matches as a fraction of what a window should match.
   * `cutAt`: there was no room for the matches from there on, so they are read again.
   */
  take(range: OffsetRange, { bytes, fill, cutAt }: { bytes: number; fill: number; cutAt: number | null }): void {
    const { from, until } = range;
    const taken = cutAt === null ? range : this.#order === "newest" ? { from: cutAt, until } : { from, until: cutAt };
    this.#left = this.#behind(taken, this.#left);
    const bySize = (until - from) / Math.max(bytes / WINDOW_BYTES, fill);
    const wanted = cutAt === null ? Math.min(bySize, this.#records * 4) : (taken.until - taken.from) / 2;
    this.#records = Math.round(Math.min(RECORDS_MAX, Math.max(RECORDS_MIN, wanted)));
    this.#passGap();
  }

  #behind({ from, until }: OffsetRange, left: OffsetRange): OffsetRange {
    return this.#order === "newest" ? { from: left.from, until: from } : { from: until, until: left.until };
  }

  /** The first part of what is left that must be looked at. */
  #placeIn({ from, until }: OffsetRange): OffsetRange | null {
    if (from >= until) return null;
    if (this.#places === null) return { from, until };
    const span = this.#places.spans.find((place) => place.from < until && place.upTo > from);
    return span === undefined ? null : { from: Math.max(from, span.from), until: Math.min(until, span.upTo) };
  }

  /** Where the key is not, there is nothing to look at. */
  #passGap(): void {
    if (this.#places === null || this.isDone) return;
    const { from, until } = this.#left;
    const place = this.#placeIn(this.#left);
    this.#left =
      this.#order === "newest"
        ? { from, until: Math.max(from, Math.min(until, place?.until ?? this.#places.reached)) }
        : { from: Math.min(until, Math.max(from, place?.from ?? this.#places.reached)), until };
  }
}
