/**
 * Turns operations into rows. State changes in memory first, and `flush` writes each log's row once per transaction.
 */
import { invariant, Offset, unreachable } from "@vitrine/core";
import type { LogDescriptor, OffsetRange } from "@vitrine/storage/log";
import { METADATA_FILE_NO } from "../files/file-names.ts";
import { truncateStart, truncateEnd } from "./truncate-log.ts";
import { layoutOf, type LogState, newLogState, type SideTables } from "./log-state.ts";
import {
  IS_HIGH_WATERMARK,
  type LogLayout,
  type PostedWrites,
  type PostedOp,
  ROW,
  ROW_COLUMNS,
} from "../transfer/messages.ts";
import { BatchInserts, bytesOf } from "./batch-inserts.ts";
import { saveProducer } from "./producer-rows.ts";
import { addSurvivors, putAborted, type Survivor, abortedOf, removeRange } from "./replace-batches.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import { checksumOf, type Value } from "../damage/row-checksums.ts";
import { saveEpochs } from "./epoch-rows.ts";
import { removeUnusedBlocks, savePackedState, setProducerBlocks } from "./log-blocks.ts";
import { LiveBytes } from "../files/live-bytes.ts";

export class OpWriter {
  logs: Map<string, LogState>;
  nextPartitionId: number;
  /** Files with an open transaction. */
  readonly open = new Set<ShardFile>();
  /** Logs whose layout or start offset changed, which must be reported to the readers. */
  readonly relocated = new Set<string>();
  readonly removed = new Set<string>();
  /** Files that have already committed their part of the current group. A retry skips them. */
  readonly done = new Set<number>();
  /** Compacted ranges that were not installed because their aborted transactions are damaged. */
  readonly unreplaced: { readonly key: string; readonly range: OffsetRange }[] = [];
  readonly #dirty = new Set<LogState>();
  readonly #dirtySegments = new Set<LogState>();
  readonly #dirtyBlocks = new Set<LogState>();
  readonly #liveBytes = new LiveBytes();
  /** The segments that the readers have. */
  #posted = new WeakMap<LogState, LogLayout["segments"]>();
  readonly #shards: Shards;

  constructor(shards: Shards, logs: Map<string, LogState>, nextPartitionId: number) {
    this.#shards = shards;
    this.logs = logs;
    this.nextPartitionId = nextPartitionId;
  }

  /** Applies one operation of a write batch. `slabs` are those of its message. */
  apply(op: PostedOp, { keys, rows }: Pick<PostedWrites, "keys" | "rows">, slabs: readonly Buffer[]): void {
    switch (op.type) {
      case "rows": {
        const inserts = new BatchInserts(rows, slabs);
        for (let row = op.from; row < op.until; row++) this.#row(keys, rows, row * ROW_COLUMNS, inserts);
        inserts.finish();
        return;
      }
      case "create":
        this.#create(op.descriptor);
        return;
      case "remove":
        this.#remove(op.key);
        return;
      case "quorum-state": {
        const file = this.#touch(this.#shards.metadata);
        const { leaderEpoch, leaderId, votedId, votedDirectoryId } = op.state;
        if (file) file.statements.saveQuorumState.run(1, leaderEpoch, leaderId, votedId, votedDirectoryId);
        return;
      }
      case "snapshot": {
        const file = this.#touch(this.#shards.metadata);
        if (!file) return;
        file.statements.removeSnapshots.run();
        file.statements.saveSnapshot.run(op.endOffset, op.epoch, bytesOf(op.bytes, slabs));
        return;
      }
      case "aborted":
        this.#with(op.key, (log, { statements }) => {
          const { lastOffset, firstOffset, producerId, lastStableOffset } = op.transaction;
          statements.saveAborted.run(log.id, lastOffset, firstOffset, producerId, lastStableOffset);
        });
        return;
      case "truncate":
        this.#with(op.key, (log, file) => {
          truncateEnd(this.#shards, file, log, op.offset);
          this.#segmentsChanged(log);
          log.logStart = op.logStartOffset;
        });
        return;
      case "restart":
        this.#with(op.key, (log, file) => this.#restart(log, file, op.offset));
        return;
      case "log-start":
        this.#with(op.key, (log, file) => {
          if (truncateStart(this.#shards, file, log, op.offset)) this.#segmentsChanged(log);
          this.relocated.add(log.descriptor.key);
        });
        return;
      case "replace":
        this.#with(op.key, (log, file) => {
          const aborted = abortedOf(this.#shards, file, log, op);
          if (!aborted) {
            // Installing the batches without their aborted transactions would turn aborted records into committed ones.
            this.unreplaced.push({ key: op.key, range: { from: Offset(op.from), upTo: Offset(op.upTo) } });
            return;
          }
          removeRange(this.#shards, file, log, op);
          const inserts = new BatchInserts(rows, slabs);
          const survivors: Survivor[] = [];
          for (let row = op.fromRow; row < op.untilRow; row++)
            survivors.push(inserts.add(file, log.id, row * ROW_COLUMNS));
          inserts.finish();
          addSurvivors(file, log, op, survivors, putAborted(file, log, aborted, survivors));
          this.#segmentsChanged(log);
        });
        return;
      case "cleaned-to":
        this.#with(op.key, (log, { statements }) => {
          statements.savePurgedOffset.run(log.id, op.purgedTo);
          log.cleanedTo = op.offset;
          log.cleanings = op.cleanings;
        });
        return;
      case "arrivals":
        this.#with(op.key, (log, { statements }) => statements.saveArrivals?.run(log.id, JSON.stringify(op.marks)));
        return;
      case "leader-writes":
        this.#with(op.key, (log, { statements }) =>
          statements.saveLeaderWrites?.run(log.id, JSON.stringify(op.writes)),
        );
        return;
      case "epochs":
        this.#with(op.key, (log, { statements }) => saveEpochs(statements, log.id, op.entries));
        return;
      case "producer-blocks":
        this.#with(op.key, (log) => {
          setProducerBlocks(log, op.blocks);
          this.#dirtyBlocks.add(log);
        });
        return;
      case "producers":
        this.#with(op.key, (log, { statements }) => {
          for (const producerId of op.removed) statements.removeProducer.run(log.id, producerId);
          for (const entry of op.changed) saveProducer(statements, log.id, entry);
        });
        return;
      default:
        unreachable(op);
    }
  }

  /** Writes the state rows of the changed logs. Call it before the commit. */
  flush(): void {
    for (const log of this.#dirtySegments) {
      const { statements } = this.#shards.activeFile(log.fileNo);
      statements.removeSegments.run(log.id);
      insertSegments(statements, log);
    }
    this.#dirtySegments.clear();
    for (const log of this.#dirtyBlocks) {
      const { statements } = this.#shards.activeFile(log.fileNo);
      removeUnusedBlocks(statements, log);
      savePackedState(statements, log);
    }
    this.#dirtyBlocks.clear();
    for (const log of this.#dirty) {
      this.#shards
        .activeFile(log.fileNo)
        .statements.updatePartition.run(
          log.logStart,
          log.logEnd,
          log.highWatermark,
          log.maxTimestampMs,
          log.tailFrom,
          log.tailBytes,
          log.tailMaxTimestampMs,
          log.cleanedTo,
          log.cleanings,
          checksumOf(partitionValues(log)),
          log.id,
        );
    }
    this.#dirty.clear();
  }

  /** Discards unflushed changes. The caller must reload the logs' state. */
  forgetChanges(): void {
    this.#dirty.clear();
    this.#dirtySegments.clear();
    this.#dirtyBlocks.clear();
    this.open.clear();
  }

  /** Marks a log that maintenance has changed, so that `flush` writes its state. */
  markChanged(log: LogState): void {
    this.#touch(this.#shards.activeFile(log.fileNo));
    this.#dirty.add(log);
    this.#segmentsChanged(log);
  }

  /** Like `markChanged`, for a change to the log's blocks that leaves its layout as it is. */
  markBlocksChanged(log: LogState): void {
    this.#touch(this.#shards.activeFile(log.fileNo));
    this.#dirtyBlocks.add(log);
  }

  liveBytesByFile(): Map<number, number> {
    return this.#liveBytes.count(this.logs);
  }

  /** Removes state rows that another file supersedes. */
  removeStale(file: ShardFile, id: number): void {
    if (this.#touch(file)) removeRows(file, id);
  }

  #row(keys: readonly string[], rows: Float64Array, at: number, inserts: BatchInserts): void {
    const key = keys[rows[at + ROW.key]!]!;
    const log = this.logs.get(key);
    // Operations may still be queued for a log that was removed in the same turn.
    if (!log) return;
    const file = this.#touch(this.#shards.activeFile(log.fileNo));
    if (!file) return;
    this.#dirty.add(log);
    const offset = rows[at + ROW.offset]!;
    const length = rows[at + ROW.length]!;
    if (length === IS_HIGH_WATERMARK) {
      log.highWatermark = offset;
      return;
    }
    invariant(offset >= log.logEnd, `a batch of ${key} at offset ${offset} is below the log end offset ${log.logEnd}`);
    const { lastOffset, maxTimestampMs } = inserts.add(file, log.id, at);
    log.logEnd = lastOffset + 1;
    log.tailBytes += length;
    if (maxTimestampMs > log.tailMaxTimestampMs) log.tailMaxTimestampMs = maxTimestampMs;
    if (maxTimestampMs > log.maxTimestampMs) log.maxTimestampMs = maxTimestampMs;
  }

  /** The complete layouts, with which the readers start. */
  takeAllLayouts(): LogLayout[] {
    this.#posted = new WeakMap();
    return Array.from(this.logs.values(), (log) => this.#takeLayout(log));
  }

  /** The layouts that have changed since the last call. */
  takeLayouts(): LogLayout[] {
    const layouts = [...this.relocated].flatMap((key) => {
      const log = this.logs.get(key);
      return log ? [this.#takeLayout(log)] : [];
    });
    this.relocated.clear();
    return layouts;
  }

  takeRemoved(): string[] {
    const removed = [...this.removed];
    this.removed.clear();
    return removed;
  }

  /** Omits the leading segments that the readers have, so that a file change posts one segment per log. */
  #takeLayout(log: LogState): LogLayout {
    const posted = this.#posted.get(log) ?? [];
    let keptSegments = 0;
    while (keptSegments < posted.length && posted[keptSegments] === log.segments[keptSegments]) keptSegments++;
    this.#posted.set(log, [...log.segments]);
    return { ...layoutOf(log), segments: log.segments.slice(keptSegments), keptSegments };
  }

  #create(descriptor: LogDescriptor): void {
    const known = this.logs.get(descriptor.key);
    if (known) {
      // Any move between shards happened before this group, so only the descriptor changes here.
      const file = this.#touch(this.#shards.activeFile(known.fileNo));
      known.descriptor = descriptor;
      if (file) savePartition(file, known);
      return;
    }
    const shard = this.#shards.shardFor(descriptor.key, descriptor.retentionClass);
    const file = this.#touch(this.#shards.writable(shard, this.nextPartitionId));
    if (!file) return;
    const log = newLogState(this.nextPartitionId++, descriptor, file.fileNo, 1);
    this.logs.set(descriptor.key, log);
    this.removed.delete(descriptor.key);
    this.relocated.add(descriptor.key);
    savePartition(file, log);
  }

  #remove(key: string): void {
    const log = this.logs.get(key);
    if (!log) return;
    const file = this.#touch(this.#shards.activeFile(log.fileNo));
    if (!file) return;
    removeRows(file, log.id);
    if (file.fileNo === METADATA_FILE_NO)
      file.statements.removeBatchesBelow.run(log.id, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    this.logs.delete(key);
    this.#dirty.delete(log);
    this.#dirtySegments.delete(log);
    this.#dirtyBlocks.delete(log);
    this.relocated.delete(key);
    this.removed.add(key);
  }

  #restart(log: LogState, file: ShardFile, offset: number): void {
    removeRows(file, log.id);
    if (file.fileNo === METADATA_FILE_NO)
      file.statements.removeBatchesBelow.run(log.id, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    const fresh = newLogState(this.nextPartitionId++, log.descriptor, log.fileNo, log.generation);
    const cleaned = { cleanedTo: Math.min(log.cleanedTo, offset), cleanings: log.cleanings };
    const offsets = { logStart: offset, logEnd: offset, highWatermark: offset, tailFrom: offset };
    Object.assign(log, fresh, offsets, cleaned);
    this.#dirtySegments.delete(log);
    savePartition(file, log);
    this.relocated.add(log.descriptor.key);
  }

  #segmentsChanged(log: LogState): void {
    this.#dirtySegments.add(log);
    this.#dirtyBlocks.add(log);
    this.relocated.add(log.descriptor.key);
  }

  #with(key: string, change: (log: LogState, file: ShardFile) => void): void {
    const log = this.logs.get(key);
    if (!log) return;
    const file = this.#touch(this.#shards.activeFile(log.fileNo));
    if (!file) return;
    this.#dirty.add(log);
    change(log, file);
  }

  /** Begins a transaction on the file if necessary. Returns null if it has already committed its part of this group. */
  #touch(file: ShardFile): ShardFile | null {
    if (this.open.has(file)) return file;
    if (this.done.has(file.fileNo)) return null;
    file.begin();
    this.open.add(file);
    return file;
  }
}

/** Inserts or replaces a log's `partitions` row. */
export function savePartition(file: Pick<ShardFile, "statements">, log: LogState): void {
  file.statements.savePartition.run(...partitionValues(log));
}

function partitionValues(log: LogState): Value[] {
  const { key, topicName, topicId, partition, retentionClass } = log.descriptor;
  return [
    log.id,
    key,
    topicName,
    topicId,
    partition,
    retentionClass,
    log.generation,
    log.logStart,
    log.logEnd,
    log.highWatermark,
    log.maxTimestampMs,
    log.tailFrom,
    log.tailBytes,
    log.tailMaxTimestampMs,
    log.cleanedTo,
    log.cleanings,
  ];
}

/** Writes all of a log's state, but no batches. */
export function saveWholeLog(file: Pick<ShardFile, "statements">, log: LogState, side: SideTables): void {
  savePartition(file, log);
  insertSegments(file.statements, log);
  savePackedState(file.statements, log);
  if (side.purgedTo !== undefined) file.statements.savePurgedOffset.run(log.id, side.purgedTo);
  if (side.arrivals !== undefined) file.statements.saveArrivals?.run(log.id, JSON.stringify(side.arrivals));
  if (side.leaderWrites !== undefined) file.statements.saveLeaderWrites?.run(log.id, JSON.stringify(side.leaderWrites));
  if (side.epochs.length > 0) saveEpochs(file.statements, log.id, side.epochs);
  for (const entry of side.producers) saveProducer(file.statements, log.id, entry);
}

/** Removes all of a log's state. Its batches and blocks remain as dead rows. */
export function removeRows({ statements }: Pick<ShardFile, "statements">, id: number): void {
  statements.removePartition.run(id);
  statements.removeSegments.run(id);
  statements.removeEpochs.run(id);
  statements.removePackedEpochs.run(id);
  statements.removeProducers.run(id);
  statements.removePurgedOffset.run(id);
  statements.removeArrivals?.run(id);
  statements.removeLeaderWrites?.run(id);
  statements.removePackedState.run(id);
}

function insertSegments(statements: ShardFile["statements"], log: LogState): void {
  for (const segment of log.segments) {
    if (segment.packed) continue;
    const { fromOffset, untilOffset, fileNo, sizeBytes, maxTimestampMs, abortedFrom, fileCommits } = segment;
    statements.insertSegment.run(
      log.id,
      fromOffset,
      untilOffset,
      fileNo,
      sizeBytes,
      maxTimestampMs,
      abortedFrom,
      fileCommits,
    );
  }
}
