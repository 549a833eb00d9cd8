/** Compaction in the live views: one broker's rows, and the totals for a topic across brokers. */
import {
  type Compaction,
  compactionColumns,
  compactionKey,
  compactionOf,
  type LiveTables,
  nodeColumns,
} from "@vitrine/api";
import type { NodeId, CompactionReport } from "@vitrine/core";

/** Rows of a broker's `compactions` table: the compacted topics for which it leads a partition. */
export class CompactionRows {
  readonly #tables: LiveTables;
  readonly #selfId: NodeId;
  #shown = new Set<string>();

  constructor(tables: LiveTables, selfId: NodeId) {
    this.#tables = tables;
    this.#selfId = selfId;
  }

  /** Replaces the table's rows with these reports. */
  second(reports: readonly CompactionReport[]): void {
    const shown = new Set<string>();
    for (const report of reports) {
      const id = compactionKey(this.#selfId, report.topic);
      shown.add(id);
      const row = compactionColumns.row({
        id,
        topic: report.topic,
        partitions: report.partitions,
        clean: report.cleanBytes,
        dirty: report.dirtyBytes,
        due_ratio: report.dueRatio,
        won: report.wonBytes,
        last_run: report.lastRunMs,
        uncleanable: report.uncleanable,
        held_for: report.heldFor,
      });
      this.#tables.set("compactions", id, row);
    }
    for (const id of this.#shown) if (!shown.has(id)) this.#tables.remove("compactions", id);
    this.#shown = shown;
  }
}

/** Returns null if the topic is not compacted, or no broker has checked it yet. */
export function topicCompaction(tables: LiveTables, topic: string): Compaction | null {
  const rows = [];
  for (const node of tables.rows("nodes")) {
    // A broker that is cut off still reports the partitions that it led, and so do their new leaders.
    const state = nodeColumns.get(node, "state");
    if (state === "isolated" || state === "fenced") continue;
    const row = tables.get("compactions", compactionKey(nodeColumns.get(node, "id"), topic));
    if (row !== undefined) rows.push(row);
  }
  return compactionOf(rows);
}
