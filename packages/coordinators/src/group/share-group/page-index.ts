/**
 * The state that a share partition's pages describe, and the page that holds each live range (GC121). A stored range is
 * live until a later page overlaps it or the start offset passes it.
 */
import type { ShareStatePage, ShareStateRange } from "@vitrine/protocol/types";
import { RangeList } from "./range-list.ts";

export interface LiveRange extends ShareStateRange {
  readonly slot: number;
}

export class PageIndex {
  /** The page with the highest serial. */
  head: ShareStatePage;
  headSlot: number;
  readonly ranges = new RangeList<LiveRange>();
  /** Slots, other than the head's, whose pages have no live range. */
  readonly obsoleteSlots = new Set<number>();
  readonly #bySlot = new Map<number, Set<LiveRange>>();
  /** The gaps among the slots in use, so that keys are reused. */
  readonly #freeSlots: number[] = [];
  #completeCount = 0;
  #archivingRanges = 0;

  /** `pages` is not empty. */
  constructor(pages: ReadonlyMap<number, ShareStatePage>) {
    const ordered = [...pages].toSorted(([, a], [, b]) => a.serial - b.serial);
    [this.headSlot, this.head] = ordered[0]!;
    for (const [slot, page] of ordered) this.add(slot, page);
    const highestSlot = ordered.reduce((highest, [slot]) => Math.max(highest, slot), 0);
    for (let slot = highestSlot; slot >= 0; slot--) if (!pages.has(slot)) this.#freeSlots.push(slot);
  }

  get freeSlot(): number {
    return this.#freeSlots.at(-1) ?? this.#bySlot.size;
  }

  get headRanges(): ReadonlySet<LiveRange> {
    return this.#bySlot.get(this.headSlot)!;
  }

  /** The number of complete offsets from the start offset on. */
  get completeCount(): number {
    const first = this.ranges.ceiling(0);
    const passed = first?.state === "complete" ? Math.max(0, this.head.startOffset - first.firstOffset) : 0;
    return this.#completeCount - passed;
  }

  get hasArchivingRanges(): boolean {
    return this.#archivingRanges > 0;
  }

  /** Adds the newest page. */
  add(slot: number, page: ShareStatePage): void {
    if (this.#bySlot.get(this.headSlot)?.size === 0) this.obsoleteSlots.add(this.headSlot);
    const isReset = page.stateEpoch !== this.head.stateEpoch;
    [this.headSlot, this.head] = [slot, page];
    this.obsoleteSlots.delete(slot);
    if (this.#freeSlots.at(-1) === slot) this.#freeSlots.pop();
    const live = this.#bySlot.getOrInsertComputed(slot, () => new Set());
    for (const range of live) this.#drop(range);
    const endOffset = isReset ? Infinity : page.startOffset;
    for (let old = this.ranges.ceiling(0); old && old.lastOffset < endOffset; old = this.ranges.ceiling(0))
      this.#drop(old);
    for (const range of page.ranges) {
      this.#dropOverlapping(range);
      const added = { ...range, slot };
      this.ranges.insert(added);
      live.add(added);
      this.#completeCount += completeCountOf(range);
      if (range.state === "archiving") this.#archivingRanges += 1;
    }
  }

  /** Removes an obsolete page. */
  remove(slot: number): void {
    this.obsoleteSlots.delete(slot);
    this.#bySlot.delete(slot);
    this.#freeSlots.push(slot);
  }

  #dropOverlapping({ firstOffset, lastOffset }: ShareStateRange): void {
    for (;;) {
      const old = this.ranges.ceiling(firstOffset);
      if (!old || old.firstOffset > lastOffset) return;
      this.#drop(old);
    }
  }

  #drop(range: LiveRange): void {
    this.ranges.remove(range);
    this.#completeCount -= completeCountOf(range);
    if (range.state === "archiving") this.#archivingRanges -= 1;
    const live = this.#bySlot.get(range.slot)!;
    live.delete(range);
    if (live.size === 0 && range.slot !== this.headSlot) this.obsoleteSlots.add(range.slot);
  }
}

function completeCountOf({ state, firstOffset, lastOffset }: ShareStateRange): number {
  return state === "complete" ? lastOffset - firstOffset + 1 : 0;
}
