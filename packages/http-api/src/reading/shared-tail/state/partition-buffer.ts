/** The recent records of one partition: every readable record from `start` to `head` (TL3). */
import type { Position } from "@vitrine/core";
import type { ConsumerBatch } from "@vitrine/kafka-client";
import type { RecordsEvent } from "../../reader/reader-state.ts";
import type { SharedRecord } from "./shared-record.ts";

export type LogOffsets = NonNullable<ConsumerBatch["log"]>;

/** The size of one event, and so what a stalled reader can retain after an eviction. */
export const EVENT_BYTES = 512 * 1024;

export class PartitionBuffer {
  readonly partition: number;
  start: number;
  head: Position;
  /** null until the leader has responded to a fetch. */
  log: LogOffsets | null = null;
  sizeBytes = 0;
  /** Extending the buffer back to a lower offset is known to exceed its limit. */
  floor = 0;
  readers = 0;
  #records: SharedRecord[] = [];
  /** For each leader epoch, an offset that the log is known to reach in that epoch. */
  readonly #epochEnds = new Map<number, number>();
  /** Readers at the same offset get the same event, so they can share its encoding. */
  #last: { readonly from: number; readonly event: RecordsEvent } | null = null;

  constructor(partition: number, offset: number) {
    this.partition = partition;
    this.start = offset;
    this.head = { offset, epoch: -1 };
  }

  /** Whether the leader would continue from this position with the buffer's records, without a truncation (TL5). */
  covers({ offset, epoch }: Position): boolean {
    if (offset < this.start || offset > this.head.offset) return false;
    return epoch < 0 || offset <= (this.#epochEnds.get(epoch) ?? -1);
  }

  /** Records that the leader has returned this position, or accepted it in a fetch. */
  confirm({ offset, epoch }: Position): void {
    if (offset > (this.#epochEnds.get(epoch) ?? -1)) this.#epochEnds.set(epoch, offset);
  }

  append(records: readonly SharedRecord[], next: Position): void {
    for (const record of records) this.#records.push(record);
    this.#count(records);
    this.head = { offset: next.offset, epoch: next.epoch };
    this.confirm(next);
  }

  /** `records` must be all records from `from` to at least `start`. */
  prepend(from: number, records: readonly SharedRecord[]): void {
    if (from >= this.start) return;
    const added = records.filter(({ offset }) => offset < this.start);
    this.#records = added.concat(this.#records);
    this.#count(added);
    this.start = from;
  }

  /** A listed log start may be newer than that of the last fetch, so it never decreases. */
  updateLog(log: LogOffsets): void {
    const logStart = Math.max(log.logStart, this.log?.logStart ?? 0);
    this.log = logStart === log.logStart ? log : { ...log, logStart };
    this.dropBefore(logStart);
  }

  dropBefore(offset: number): void {
    if (offset <= this.start) return;
    this.start = Math.min(offset, this.head.offset);
    for (const record of this.#records.splice(0, this.#indexOf(offset))) this.sizeBytes -= record.sizeBytes;
    for (const [epoch, end] of this.#epochEnds) if (end < this.start) this.#epochEnds.delete(epoch);
    this.#last = null;
  }

  shrinkTo(limitBytes: number): void {
    let count = 0;
    for (let bytes = this.sizeBytes; bytes > limitBytes; count++) bytes -= this.#records[count]!.sizeBytes;
    if (count === 0) return;
    this.dropBefore(this.#records[count - 1]!.offset + 1);
    this.floor = this.start;
  }

  recordAt(offset: number): SharedRecord {
    return this.#records[this.#indexOf(offset)]!;
  }

  /** The next records from an offset in the buffer. `next` is the `head` object if they are the last. */
  read(from: number): RecordsEvent {
    if (this.#last?.from === from) return this.#last.event;
    const first = this.#indexOf(from);
    let end = first;
    for (let bytes = 0; end < this.#records.length && bytes < EVENT_BYTES; end++)
      bytes += this.#records[end]!.sizeBytes;
    this.#last = { from, event: this.eventOf(this.#records.slice(first, end), end === this.#records.length) };
    return this.#last.event;
  }

  eventOf(records: readonly SharedRecord[], isLast: boolean): RecordsEvent {
    const next = isLast ? this.head : positionAfter(records.at(-1)!);
    const { highWatermark, logStart } = this.log!;
    return { type: "records", partition: this.partition, records, next, highWatermark, logStart, leader: -1 };
  }

  #count(records: readonly SharedRecord[]): void {
    for (const record of records) {
      this.sizeBytes += record.sizeBytes;
      this.confirm(positionAfter(record));
    }
    this.#last = null;
  }

  /** The index of the first record at or after the offset. */
  #indexOf(offset: number): number {
    let [low, high] = [0, this.#records.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#records[middle]!.offset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function positionAfter({ offset, leaderEpoch }: SharedRecord): Position {
  return { offset: offset + 1, epoch: leaderEpoch };
}
