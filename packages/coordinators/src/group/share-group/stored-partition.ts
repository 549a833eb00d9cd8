/**
 * The stored state of one share partition: small pages under reusable keys (GC121 to GC124). The methods that change it
 * are generators, and each record must be applied before the next is taken. The state is valid after every record.
 */
import type { Uuid } from "@vitrine/core";
import type {
  ShareState,
  ShareStatePage,
  ShareStatePageRecord,
  ShareStateRange,
  ShareStateUpdate,
} from "@vitrine/protocol/types";
import { PageIndex } from "./page-index.ts";

/**
 * A page takes at most this many of an update's ranges, and is reused while its live ranges weigh at most this much.
 */
const PAGE_RANGES = 16;
/** A range weighs 1, plus 1 for this many characters of its reason. */
const REASON_LENGTH_PER_RANGE = 32;
/** The state epoch of a partition whose pages are being deleted. */
const DELETED = -1;
const NO_TOTALS = { accepted: 0, failed: 0, lost: 0 };

type Header = Omit<ShareStatePage, "serial" | "ranges">;
type Records = Iterable<ShareStatePageRecord>;

export class StoredPartition {
  readonly groupId: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly #pages = new Map<number, ShareStatePage>();
  /** Built on first use, because a rewritten log does not have the pages in serial order. */
  #builtIndex: PageIndex | null = null;

  constructor(groupId: string, topicId: Uuid, partition: number) {
    this.groupId = groupId;
    this.topicId = topicId;
    this.partition = partition;
  }

  get recordCount(): number {
    return this.#pages.size;
  }

  /** False before it is initialized, and after a deletion that was only partly appended. */
  get exists(): boolean {
    return this.#pages.size > 0 && this.header.stateEpoch !== DELETED;
  }

  get header(): Header {
    return this.#index.head;
  }

  get completeCount(): number {
    return this.#index.completeCount;
  }

  get hasArchivingRecords(): boolean {
    return this.exists && this.#index.hasArchivingRanges;
  }

  get state(): ShareState {
    const { stateEpoch, sequence, startOffset, totals } = this.header;
    return { stateEpoch, sequence, startOffset, totals, ranges: normalized([...this.#index.ranges], startOffset) };
  }

  apply({ key: { slot }, value }: ShareStatePageRecord): void {
    if (value) {
      this.#pages.set(slot, value);
      this.#builtIndex?.add(slot, value);
    } else if (this.#pages.delete(slot)) {
      if (this.#builtIndex?.obsoleteSlots.has(slot)) this.#builtIndex.remove(slot);
      else this.#builtIndex = null;
    }
  }

  *records(): Records {
    for (const [slot, page] of this.#pages) yield this.#record(slot, page);
  }

  /** Initializes or resets the state. A reset keeps the totals and the leader epoch. */
  *reset(stateEpoch: number, startOffset: number): Records {
    const { totals, leaderEpoch } = this.exists ? this.header : { totals: NO_TOTALS, leaderEpoch: 0 };
    const header = { stateEpoch, leaderEpoch, sequence: 0, readSequence: 0, startOffset, totals };
    if (this.#pages.size === 0) yield this.#record(0, pageOf(0, header, []));
    else yield* this.#replaceAll(header);
  }

  /** Fences every earlier reader, including its one update that may still be in flight. */
  *fence(leaderEpoch: number): Records {
    const sequence = this.header.sequence + 1;
    yield* this.#writePage({ ...this.header, leaderEpoch, sequence, readSequence: sequence }, []);
  }

  /** Only the last page has the new sequence, so a retry completes an update that was only partly appended. */
  *update({ ranges, sequence, startOffset, totals }: ShareStateUpdate, leaderEpoch: number): Records {
    if (startOffset < this.header.startOffset && ranges[0]?.firstOffset === startOffset)
      yield* this.#rewind(startOffset);
    const before = { ...this.header, leaderEpoch };
    let from = 0;
    for (; from + PAGE_RANGES < ranges.length; from += PAGE_RANGES)
      yield* this.#writePage(before, ranges.slice(from, from + PAGE_RANGES));
    const after = { ...before, sequence, totals, startOffset: Math.max(before.startOffset, startOffset) };
    yield* this.#writePage(after, ranges.slice(from));
  }

  /** Several pages are first marked as deleted, because some of them alone would describe a wrong state. */
  *delete(): Records {
    if (this.#pages.size > 1) yield* this.#replaceAll({ ...this.header, stateEpoch: DELETED });
    yield this.#record(this.#index.headSlot, null);
  }

  get #index(): PageIndex {
    return (this.#builtIndex ??= new PageIndex(this.#pages));
  }

  /** Moves the start offset back, and marks the offsets in between as complete (GC125). */
  *#rewind(startOffset: number): Records {
    const span = { firstOffset: startOffset, lastOffset: this.header.startOffset - 1 };
    const passed = { ...span, state: "complete", deliveryCount: 0, availableAtMs: 0, reason: null } as const;
    yield* this.#writePage({ ...this.header, startOffset }, [passed]);
  }

  *#replaceAll(header: Header): Records {
    const { head, headSlot } = this.#index;
    yield this.#record(headSlot, pageOf(head.serial + 1, header, []));
    yield* this.#tombstones();
  }

  *#writePage(header: Header, changes: readonly ShareStateRange[]): Records {
    const { head, headSlot, headRanges, freeSlot, ranges } = this.#index;
    const reusesHead = weightOf(headRanges) <= PAGE_RANGES;
    const carried = new Set<ShareStateRange>(reusesHead ? headRanges : []);
    // A range that a change cuts or extends moves to this page as a whole.
    for (const change of changes)
      for (const offset of [change.firstOffset - 1, change.lastOffset + 1]) {
        const other = ranges.ceiling(offset);
        if (other && other.firstOffset <= offset && (overlap(other, change) || isSameState(other, change)))
          carried.add(other);
      }
    const all = [...changes, ...[...carried].flatMap((range) => without(range, changes))];
    all.sort((a, b) => a.firstOffset - b.firstOffset);
    const page = pageOf(head.serial + 1, header, normalized(all, header.startOffset));
    yield this.#record(reusesHead ? headSlot : freeSlot, page);
    yield* this.#tombstones();
  }

  *#tombstones(): Records {
    for (const slot of this.#index.obsoleteSlots) yield this.#record(slot, null);
  }

  #record(slot: number, value: ShareStatePage | null): ShareStatePageRecord {
    const { groupId, topicId, partition } = this;
    return { type: "ShareStatePage", key: { groupId, topicId, partition, slot }, value };
  }
}

function pageOf(serial: number, header: Header, ranges: readonly ShareStateRange[]): ShareStatePage {
  const { stateEpoch, leaderEpoch, sequence, readSequence, startOffset, totals } = header;
  return { serial, stateEpoch, leaderEpoch, sequence, readSequence, startOffset, totals, ranges };
}

function weightOf(ranges: Iterable<ShareStateRange>): number {
  let weight = 0;
  for (const { reason } of ranges) weight += 1 + (reason?.length ?? 0) / REASON_LENGTH_PER_RANGE;
  return weight;
}

/** The parts of a range that the ascending changes do not cover. */
function without(range: ShareStateRange, changes: readonly ShareStateRange[]): ShareStateRange[] {
  const parts: ShareStateRange[] = [];
  let { firstOffset } = range;
  for (const change of changes) {
    if (!overlap(range, change)) continue;
    if (change.firstOffset > firstOffset) parts.push(part(range, firstOffset, change.firstOffset - 1));
    firstOffset = change.lastOffset + 1;
  }
  if (firstOffset <= range.lastOffset) parts.push(part(range, firstOffset, range.lastOffset));
  return parts;
}

/** Cuts ascending ranges at the start offset, and merges neighbours that have the same state. */
function normalized(ranges: readonly ShareStateRange[], startOffset: number): ShareStateRange[] {
  const result: ShareStateRange[] = [];
  for (const range of ranges) {
    if (range.lastOffset < startOffset) continue;
    const last = result.at(-1);
    if (last && last.lastOffset + 1 === range.firstOffset && isSameState(last, range))
      result[result.length - 1] = part(range, last.firstOffset, range.lastOffset);
    else result.push(part(range, Math.max(range.firstOffset, startOffset), range.lastOffset));
  }
  return result;
}

function part(range: ShareStateRange, firstOffset: number, lastOffset: number): ShareStateRange {
  const { state, deliveryCount, availableAtMs, reason } = range;
  return { firstOffset, lastOffset, state, deliveryCount, availableAtMs, reason };
}

function overlap(a: ShareStateRange, b: ShareStateRange): boolean {
  return a.firstOffset <= b.lastOffset && b.firstOffset <= a.lastOffset;
}

function isSameState(a: ShareStateRange, b: ShareStateRange): boolean {
  return (
    a.state === b.state &&
    a.deliveryCount === b.deliveryCount &&
    a.availableAtMs === b.availableAtMs &&
    a.reason === b.reason
  );
}
