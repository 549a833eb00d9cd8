/** Compaction statistics per topic: the backlog, and the work done since the process started. Pure. */
import type { CompactionReport, NodeId } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";

type ScanResult = Pick<CompactionReport, "cleanBytes" | "dirtyBytes" | "dueRatio">;
type LogStats = ScanResult & Pick<CompactionReport, "wonBytes" | "lastRunMs">;

const NONE: LogStats = { cleanBytes: 0, dirtyBytes: 0, dueRatio: 0, wonBytes: 0, lastRunMs: null };

export class CompactionStats {
  readonly #logs = new Map<LogKey, LogStats>();

  recordScan(key: LogKey, found: ScanResult): void {
    this.#logs.set(key, { ...(this.#logs.get(key) ?? NONE), ...found });
  }

  /** Records a finished compaction. Recompression can grow a log slightly, which counts as zero bytes reclaimed. */
  recordRun(
    key: LogKey,
    { readBytes, keptBytes }: { readonly readBytes: number; readonly keptBytes: number },
    wallMs: number,
  ) {
    const before = this.#logs.get(key) ?? NONE;
    const wonBytes = before.wonBytes + Math.max(0, readBytes - keptBytes);
    this.#logs.set(key, { ...before, cleanBytes: keptBytes, dirtyBytes: 0, wonBytes, lastRunMs: wallMs });
  }

  /** Drops the statistics of logs that this broker no longer hosts. */
  prune(isHosted: (key: LogKey) => boolean): void {
    for (const key of this.#logs.keys()) if (!isHosted(key)) this.#logs.delete(key);
  }

  /** Sums the statistics by topic, skipping logs for which `topicOf` returns null. */
  byTopic(
    topicOf: (key: LogKey) => string | null,
    uncleanable: ReadonlySet<LogKey>,
    heldFor: (key: LogKey) => readonly NodeId[],
  ): CompactionReport[] {
    const topics = new Map<string, CompactionReport>();
    for (const [key, log] of this.#logs) {
      const topic = topicOf(key);
      if (topic === null) continue;
      const sum = topics.get(topic);
      topics.set(topic, {
        topic,
        partitions: (sum?.partitions ?? 0) + 1,
        cleanBytes: (sum?.cleanBytes ?? 0) + log.cleanBytes,
        dirtyBytes: (sum?.dirtyBytes ?? 0) + log.dirtyBytes,
        dueRatio: log.dueRatio,
        wonBytes: (sum?.wonBytes ?? 0) + log.wonBytes,
        lastRunMs: later(sum?.lastRunMs ?? null, log.lastRunMs),
        uncleanable: (sum?.uncleanable ?? 0) + (uncleanable.has(key) ? 1 : 0),
        heldFor: [...new Set([...(sum?.heldFor ?? []), ...heldFor(key)])],
      });
    }
    return [...topics.values()];
  }
}

function later(a: number | null, b: number | null): number | null {
  return a === null || b === null ? (a ?? b) : Math.max(a, b);
}
