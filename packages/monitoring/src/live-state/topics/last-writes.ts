/** When each topic was last written: one leader's rows, and the latest time among all leaders. */
import { lastWriteColumns, type LiveTables, nodeColumns } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";

export class LastWrites {
  readonly #tables: LiveTables;
  readonly #engine: Engine;
  #sweptVersion = -1;

  constructor(tables: LiveTables, engine: Engine) {
    this.#tables = tables;
    this.#engine = engine;
  }

  /** Whole seconds, so that a topic's partitions change its row only once per second. */
  note(leader: NodeId, topic: string, atMs: number): void {
    const [id, topicId] = [`${leader}/${topic}`, this.#engine.topic(topic)?.topicId];
    const ts = Math.floor(atMs / 1_000) * 1_000;
    if (topicId !== undefined && ts > timeOf(this.#tables, id, topicId))
      this.#tables.set("last_writes", id, lastWriteColumns.row({ id, topic, topic_id: topicId, ts }));
  }

  /** Removes the rows of deleted topics. */
  sweep(): void {
    const changes = this.#tables.changesSince("partitions", this.#sweptVersion);
    this.#sweptVersion = this.#tables.version;
    if (changes !== "lost" && changes.gone.length === 0) return;
    for (const row of this.#tables.snapshot("last_writes")) {
      const { id, topic, topic_id: topicId } = lastWriteColumns.fields(row);
      if (this.#engine.topic(topic)?.topicId !== topicId) this.#tables.remove("last_writes", id);
    }
  }
}

/** Null if the topic is empty, or no leader knows the time. */
export function lastWriteOf(tables: LiveTables, { name, topicId }: { name: string; topicId: string }): number | null {
  let latestMs = -1;
  for (const node of tables.rows("nodes"))
    latestMs = Math.max(latestMs, timeOf(tables, `${nodeColumns.get(node, "id")}/${name}`, topicId));
  return latestMs < 0 ? null : latestMs;
}

function timeOf(tables: LiveTables, id: string, topicId: string): number {
  const row = tables.get("last_writes", id);
  return row !== undefined && lastWriteColumns.get(row, "topic_id") === topicId ? lastWriteColumns.get(row, "ts") : -1;
}
