/** Merges the matches of several partitions by timestamp. Each partition keeps its offset order. */
import { type LogRecord, type RecordBytes, sizeOfBytes } from "@vitrine/kafka-client";
import type { SearchOrder } from "./search-window.ts";

export interface FoundRecord {
  readonly partition: number;
  readonly record: LogRecord;
}

interface Queue {
  matches: { readonly partition: number; readonly record: LogRecord; readonly rank: number }[];
  bytes: number;
  /** The rank of the last match. Ranks never decrease, so an out-of-order timestamp does not reorder its partition. */
  rank: number;
  /** Rank of the last record that was read, match or not. */
  readRank: number;
}

/** The objects around a record's bytes. */
const RECORD_OVERHEAD_BYTES = 200;

/** The memory that holding a record takes. */
export function heldBytesOf({ key, value, headers }: LogRecord<RecordBytes>): number {
  let bytes = RECORD_OVERHEAD_BYTES + sizeOfBytes(key) + sizeOfBytes(value);
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}

export class TimeMerge {
  readonly #sign: 1 | -1;
  readonly #queues: ReadonlyMap<number, Queue>;

  constructor(partitions: Iterable<number>, order: SearchOrder) {
    this.#sign = order === "newest" ? -1 : 1;
    this.#queues = new Map(
      Array.from(partitions, (partition) => [
        partition,
        { matches: [], bytes: 0, rank: -Infinity, readRank: -Infinity },
      ]),
    );
  }

  /** The caller bounds the merge: it stops reading a partition that holds too much. */
  heldBytes(partition: number): number {
    return this.#queues.get(partition)!.bytes;
  }

  /** Offset of the partition's next match; null: none is held. */
  nextOffset(partition: number): number | null {
    return this.#queues.get(partition)!.matches[0]?.record.offset ?? null;
  }

  /** `records` are in search order. `readToMs`: timestamp of the last record read; null: none was. */
  add(partition: number, records: readonly LogRecord[], readToMs: number | null): void {
    const queue = this.#queues.get(partition)!;
    for (const record of records) {
      queue.rank = Math.max(queue.rank, this.#sign * record.timestampMs);
      queue.matches.push({ partition, record, rank: queue.rank });
      queue.bytes += heldBytesOf(record);
    }
    if (readToMs !== null) queue.readRank = this.#sign * readToMs;
  }

  /** Removes the matches that none of the `unfinished` partitions can precede any more, at most `limit`. */
  take(unfinished: readonly number[], limit: number): FoundRecord[] {
    let bound = Infinity;
    for (const partition of unfinished) {
      const { rank, readRank } = this.#queues.get(partition)!;
      bound = Math.min(bound, Math.max(rank, readRank));
    }
    const ready = [...this.#queues.values()].flatMap(({ matches }) => {
      const end = matches.findIndex(({ rank }) => rank > bound);
      return end === -1 ? matches : matches.slice(0, end);
    });
    const taken = ready.sort((a, b) => a.rank - b.rank).slice(0, limit);
    for (const [partition, gone] of Map.groupBy(taken, (match) => match.partition)) {
      const queue = this.#queues.get(partition)!;
      queue.matches = queue.matches.slice(gone.length);
      for (const { record } of gone) queue.bytes -= heldBytesOf(record);
    }
    return taken;
  }
}
