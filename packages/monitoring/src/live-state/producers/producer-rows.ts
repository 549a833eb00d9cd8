import { partitionKey } from "@vitrine/core";
import { type LiveTables, producerColumns, producerKey, PRODUCERS_SHOWN } from "@vitrine/api";
import type { NodePositions } from "../source.ts";

/** Once a broker has this many rows, further partitions list only their latest few producers. */
const ROWS_MAX = 5_000;
const PARTITION_ROWS_MIN = 5;

/** Rows of a broker's `producers` table: the most recent producers of the partitions it leads. */
export class ProducerRows {
  readonly #tables: LiveTables;
  readonly #node: NodePositions;
  /** The row keys of each partition. */
  readonly #shown = new Map<string, { topic: string; partition: number; keys: readonly string[] }>();
  #rowCount = 0;

  constructor(tables: LiveTables, node: NodePositions) {
    this.#tables = tables;
    this.#node = node;
  }

  /** Rebuilds a partition's rows. Called for partitions that were written to. */
  refresh(topic: string, partition: number, leaderEpoch: number): void {
    const key = partitionKey(topic, partition);
    const before = this.#shown.get(key);
    const otherRows = this.#rowCount - (before?.keys.length ?? 0);
    const limit = Math.max(PARTITION_ROWS_MIN, Math.min(PRODUCERS_SHOWN, ROWS_MAX - otherRows));
    const producers = this.#node.producers(topic, partition, limit) ?? [];
    this.#rowCount = otherRows + producers.length;
    if (producers.length === 0 && before === undefined) return;
    const rows = producers.map((producer) =>
      producerColumns.row({
        topic,
        p: partition,
        producer_id: producer.producerId,
        epoch: producer.epoch,
        last_sequence: producer.lastSequence,
        last_offset: producer.lastOffset,
        last_ts: producer.lastTimestampMs,
        leader_epoch: leaderEpoch,
      }),
    );
    const keys = rows.map((row) => producerKey(row));
    rows.forEach((row, at) => this.#tables.set("producers", keys[at]!, row));
    const retained = new Set(keys);
    for (const old of before?.keys ?? []) if (!retained.has(old)) this.#tables.remove("producers", old);
    if (keys.length === 0) this.#shown.delete(key);
    else this.#shown.set(key, { topic, partition, keys });
  }

  /** Removes the rows of deleted partitions. */
  sweep(exists: (topic: string, partition: number) => boolean): void {
    for (const [key, { topic, partition, keys }] of this.#shown) {
      if (exists(topic, partition)) continue;
      for (const row of keys) this.#tables.remove("producers", row);
      this.#rowCount -= keys.length;
      this.#shown.delete(key);
    }
  }
}
