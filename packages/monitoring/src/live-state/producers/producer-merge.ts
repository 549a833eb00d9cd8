import { type LiveTables, producerColumns, producerKey, type Row } from "@vitrine/api";
import { type NodeId, partitionKey } from "@vitrine/core";

interface Entry {
  readonly node: NodeId;
  readonly epoch: number;
  readonly keys: Set<string>;
}

/**
 * The gateway's `producers` table. If two brokers report the same partition, the later leader epoch wins, regardless of
 * arrival order. A dead leader's last report remains until its successor reports.
 */
export class ProducerMerge {
  readonly #tables: LiveTables;
  readonly #byPartition = new Map<string, Entry>();

  constructor(tables: LiveTables) {
    this.#tables = tables;
  }

  set(node: NodeId, row: Row): void {
    const partition = partitionKey(producerColumns.get(row, "topic"), producerColumns.get(row, "p"));
    const epoch = producerColumns.get(row, "leader_epoch");
    let entry = this.#byPartition.get(partition);
    if (entry !== undefined && epoch < entry.epoch) return;
    if (entry === undefined || entry.node !== node || entry.epoch !== epoch) {
      for (const key of entry?.keys ?? []) this.#tables.remove("producers", key);
      entry = { node, epoch, keys: new Set() };
      this.#byPartition.set(partition, entry);
    }
    const key = producerKey(row);
    entry.keys.add(key);
    this.#tables.set("producers", key, row);
  }

  /** Ignored unless the partition's rows came from this broker. */
  remove(node: NodeId, key: string): void {
    const partition = key.slice(0, key.lastIndexOf("/"));
    const entry = this.#byPartition.get(partition);
    if (entry?.node !== node || !entry.keys.delete(key)) return;
    this.#tables.remove("producers", key);
    if (entry.keys.size === 0) this.#byPartition.delete(partition);
  }

  /** Removes the rows of a deleted partition. */
  forget(topic: string, partition: number): void {
    const name = partitionKey(topic, partition);
    for (const key of this.#byPartition.get(name)?.keys ?? []) this.#tables.remove("producers", key);
    this.#byPartition.delete(name);
  }
}
