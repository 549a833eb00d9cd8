/**
 * Repairs files of earlier versions. They stored a batch whose header has no max timestamp (Sarama before 1.45.1 omits
 * it) unchanged and indexed it under the previous batch's timestamp. Retention would then delete recent records, and
 * timestamp searches would miss them. The repair gives such batches their own timestamp. It runs between commits,
 * oldest file first, and is idempotent, so it can be interrupted safely.
 */
import { performance } from "node:perf_hooks";
import { encodeAppendTime, NO_TIME_MS } from "@vitrine/storage/log";
import { newestOf } from "../writing/truncate-log.ts";
import { METADATA_FILE_NO } from "../files/file-names.ts";
import type { LogState } from "../writing/log-state.ts";
import type { OpWriter } from "../writing/op-writer.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { FileEntry, Shards } from "../files/shards.ts";
import { TIMES_VERSION, timesVersionOf } from "./times-version.ts";
import { unpackRange } from "../writing/segments.ts";

/** The maximum work between two checks of the time budget. */
const WINDOW_BYTES = 4 * 1024 * 1024;
const WINDOW_ROWS = 500;

interface RowWithoutTimestamp {
  readonly id: number;
  readonly partition_id: number;
  readonly last_offset: number;
  readonly bytes: Buffer;
}

/** Whether any file may still need the repair. The version in metadata.db is raised once all are done. */
export function needsTimestampRepair(shards: Shards): boolean {
  return timesVersionOf(shards.metadata.db) < TIMES_VERSION;
}

export class TimestampRepair {
  readonly #shards: Shards;
  readonly #writer: OpWriter;
  readonly #newestTimestamp: (batch: Uint8Array) => number;
  readonly #files: FileEntry[];
  /** The last processed row of the current file. */
  #doneId = 0;

  constructor(shards: Shards, writer: OpWriter, newestTimestamp: (batch: Uint8Array) => number) {
    this.#shards = shards;
    this.#writer = writer;
    this.#newestTimestamp = newestTimestamp;
    this.#files = [...shards.files.values()]
      .filter(({ fileNo }) => fileNo !== METADATA_FILE_NO)
      .toSorted((a, b) => a.fileNo - b.fileNo);
  }

  /** Works for about `budgetMs`. Returns false when finished. `commit` commits the writer's open transactions. */
  step(budgetMs: number, commit: () => void): boolean {
    const untilMs = performance.now() + budgetMs;
    for (let entry = this.#files[0]; entry; entry = this.#files[0]) {
      if (this.#shards.query(entry.fileNo, () => this.#repairWindow(entry, commit)) ?? true) {
        this.#files.shift();
        this.#doneId = 0;
      }
      if (performance.now() >= untilMs) return true;
    }
    this.#shards.metadata.db.pragma(`user_version=${TIMES_VERSION}`);
    return false;
  }

  /** Processes one window. Returns true if the file is finished or was deleted. */
  #repairWindow(entry: FileEntry, commit: () => void): boolean {
    const file = this.#shards.files.has(entry.fileNo) ? this.#shards.file(entry.fileNo) : null;
    if (!file || file.db.readonly || timesVersionOf(file.db) >= TIMES_VERSION) return true;
    const windowEnd = this.#windowEnd(file);
    if (windowEnd === null) {
      file.db.pragma(`user_version=${TIMES_VERSION}`);
      if (!this.#shards.isActive(entry.fileNo)) file.checkpoint("TRUNCATE");
      return true;
    }
    const rows = file.db
      .prepare<[number, number], RowWithoutTimestamp>(
        `SELECT id, partition_id, last_offset, bytes FROM batches
         WHERE id > ? AND id <= ? AND max_timestamp_ms >= ${NO_TIME_MS} AND substr(bytes, 36, 8) = x'ffffffffffffffff'`,
      )
      .all(this.#doneId, windowEnd);
    if (rows.length > 0) this.#repair(entry, rows, commit);
    this.#doneId = windowEnd;
    return false;
  }

  /**
   * The last row of the next window; null at the end of the file. The size column precedes the blob, so no blob is
   * read.
   */
  #windowEnd(file: ShardFile): number | null {
    let end: number | null = null;
    let bytes = 0;
    const rows = file.db.prepare<[number, number], { id: number; size_bytes: number }>(
      "SELECT id, size_bytes FROM batches WHERE id > ? ORDER BY id LIMIT ?",
    );
    for (const { id, size_bytes } of rows.iterate(this.#doneId, WINDOW_ROWS)) {
      end = id;
      bytes += size_bytes;
      if (bytes >= WINDOW_BYTES) break;
    }
    return end;
  }

  #repair(entry: FileEntry, rows: readonly RowWithoutTimestamp[], commit: () => void): void {
    const writer = this.#writer;
    const logs = new Map([...writer.logs.values()].map((log) => [log.id, log]));
    const lastWrittenMs = this.#lastWrittenMs(entry);
    // Get the file again, because opening another sealed file may have closed this one.
    const file = this.#shards.file(entry.fileNo)!;
    const update = file.db.prepare("UPDATE batches SET max_timestamp_ms = ? WHERE id = ?");
    const changed = new Set<LogState>();
    file.begin();
    try {
      for (const { id, partition_id, last_offset, bytes } of rows) {
        const newestMs = this.#newestTimestamp(bytes);
        update.run(newestMs < 0 ? encodeAppendTime(lastWrittenMs) : newestMs, id);
        const log = logs.get(partition_id);
        if (log && raiseNewest(log, entry.fileNo, last_offset, newestMs)) changed.add(log);
      }
      if (this.#shards.isActive(entry.fileNo)) file.commit();
      else file.commitSealed();
    } finally {
      file.rollback();
    }
    writer.done.clear();
    for (const log of changed) writer.markChanged(log);
    writer.flush();
    commit();
  }

  /** The creation time of the shard's next file, which bounds the append time of batches without timestamps. */
  #lastWrittenMs({ fileNo, shard }: FileEntry): number {
    const later = [...this.#shards.files.values()].filter((it) => it.shard === shard && it.fileNo > fileNo);
    const next = later.toSorted((a, b) => a.fileNo - b.fileNo)[0];
    return (next && this.#shards.query(next.fileNo, (file) => file.createdMs)) ?? Date.now();
  }
}

/** Raises the max timestamp of the tail or segment that contains a batch. Returns whether it changed. */
function raiseNewest(log: LogState, fileNo: number, lastOffset: number, newestMs: number): boolean {
  if (log.fileNo === fileNo && lastOffset >= log.tailFrom) {
    if (newestMs <= log.tailMaxTimestampMs) return false;
    log.tailMaxTimestampMs = newestMs;
  } else {
    const segments = unpackRange(log.segments, lastOffset, lastOffset + 1);
    const at = segments.findIndex(
      (it) => it.fileNo === fileNo && it.fromOffset <= lastOffset && lastOffset < it.untilOffset,
    );
    const segment = segments[at];
    if (!segment || newestMs <= segment.maxTimestampMs) return false;
    log.segments = segments.with(at, { ...segment, maxTimestampMs: newestMs });
  }
  log.maxTimestampMs = newestOf(log);
  return true;
}
