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

  /** Records that fell off the old end. */
  get dropped(): number {
    return this.#dropped;
  }

  get(key: string): TailRecord | undefined {
    return this.#byKey.get(key);
  }

  /** Appends what is not known yet: after a reconnect the server may repeat the last batch. */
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
   * Puts records of different partitions into the order of their times, from the place on that is given; those of one partition stay in the order of their
   * offsets. Leaders answer one after the other, each with all that it has.
   */
  mergeByTime(from = 0): void {
    const partitions = new Map<number, TailRecord[]>();
    for (const record of this.#items.splice(from)) {
      const known = partitions.get(record.partition);
      if (known) known.push(record);
      else partitions.set(record.partition, [record]);
    }
    // Times may go back within a partition: the latest so far counts.
    const timed = [...partitions.values()].flatMap((records) => {
      let latestMs = -Infinity;
      return records.map((record) => ({ record, atMs: (latestMs = Math.max(latestMs, record.timestampMs)) }));
    });
    for (const { record } of timed.sort((a, b) => a.atMs - b.atMs)) this.#items.push(record);
  }

  /** The log has others at these offsets now, or none: those of the partition from `from` on are taken out. */
  undo(partition: number, from: number): void {
    const gone = (record: TailRecord) => record.partition === partition && record.offset >= from;
    for (const record of this.#items) if (gone(record)) this.#byKey.delete(recordKey(record));
    this.#items = this.#items.filter((record) => !gone(record));
  }

  clear(): void {
    this.#items = [];
    this.#byKey.clear();
    this.#dropped = 0;
  }
}
