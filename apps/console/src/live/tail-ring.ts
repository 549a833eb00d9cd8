import { recordKey } from "./tail-record.ts";
import type { TailRecord } from "./tail-record.ts";

const capacity = 5_000;
const slack = 500; // trimming in batches keeps the cost per record constant

/** The last 5,000 records of a live tail, deduplicated. Older records are dropped and counted. */
export class TailRing {
  #items: TailRecord[] = [];
  readonly #byKey = new Map<string, TailRecord>();
  #dropped = 0;

  get items(): readonly TailRecord[] {
    return this.#items;
  }

  /** The number of evicted records. */
  get dropped(): number {
    return this.#dropped;
  }

  get(key: string): TailRecord | undefined {
    return this.#byKey.get(key);
  }

  /** Ignores duplicates, because the server can repeat the last batch after a reconnect. */
  add(records: readonly TailRecord[]): void {
    for (const record of records) {
      const key = recordKey(record);
      if (this.#byKey.has(key)) continue;
      this.#byKey.set(key, record);
      this.#items.push(record);
    }
    if (this.#items.length > capacity + slack) {
      const old = this.#items.splice(0, this.#items.length - capacity);
      for (const record of old) this.#byKey.delete(recordKey(record));
      this.#dropped += old.length;
    }
  }

  /**
   * Merges partitions by timestamp, starting at index `from` and preserving offset order within each partition. Records
   * arrive grouped by leader, not by time.
   */
  mergeByTime(from = 0): void {
    const partitions = new Map<number, TailRecord[]>();
    for (const record of this.#items.splice(from)) {
      const known = partitions.get(record.partition);
      if (known) known.push(record);
      else partitions.set(record.partition, [record]);
    }
    // Timestamps can decrease within a partition, so sort by their running maximum.
    const timed = [...partitions.values()].flatMap((records) => {
      let latestMs = -Infinity;
      return records.map((record) => ({ record, atMs: (latestMs = Math.max(latestMs, record.timestampMs)) }));
    });
    for (const { record } of timed.sort((a, b) => a.atMs - b.atMs)) this.#items.push(record);
  }

  /** Removes and returns a partition's records from offset `from` on, after a log truncation. */
  truncate(partition: number, from: number): readonly TailRecord[] {
    const gone = (record: TailRecord) => record.partition === partition && record.offset >= from;
    const removed = this.#items.filter(gone);
    for (const record of removed) this.#byKey.delete(recordKey(record));
    this.#items = this.#items.filter((record) => !gone(record));
    return removed;
  }

  clear(): void {
    this.#items = [];
    this.#byKey.clear();
    this.#dropped = 0;
  }
}
