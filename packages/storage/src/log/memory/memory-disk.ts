/**
 * A passive in-memory disk. Its driver decides when a write batch commits, when reads complete, when the disk fails,
 * and what survives a crash. In `auto` mode it needs no driver.
 */
import type { Uuid } from "@vitrine/core";
import type { CleanRequest } from "../compaction/cleaning-run.ts";
import type { RecordFormat } from "../compaction/compaction.ts";
import { firstUnexpiredOffset } from "../store/index-timestamp.ts";
import { entireRange, type KeySearch } from "../store/key-search.ts";
import type { DiskReport, LoadedDisk, LogDisk } from "../store/log-disk.ts";
import { type WriteBatch, type SizeReport, removesData } from "../store/log-op.ts";
import type { Batch, OffsetRange } from "../types.ts";
import { MemoryCleaner, replaced, surveyOf } from "./memory-cleaner.ts";
import type {
  LogKey,
  LossKind,
  QuorumStateRecord,
  ReadSpec,
  SnapshotFile,
  StoreHealth,
  Ticket,
} from "../partition-log.ts";
import type { SurveySpec } from "../compaction/virtual-segments.ts";
import { applyLogOp, emptyStoredLog, loadedLog, type StoredLog, storedLogSize } from "./stored-log.ts";
import { withRange } from "../store/offset-ranges.ts";
import { damageReports, failedCleaning, readStored } from "./stored-damage.ts";

/** A snapshot of an in-memory disk, passed from one incarnation of a node to the next. */
export interface DurableState {
  readonly directoryId: Uuid;
  readonly logs: ReadonlyMap<LogKey, StoredLog>;
  readonly quorumState: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
  /** See `LogStore.lostMetadata`. */
  readonly lostMetadata?: boolean;
}

export function emptyDisk(directoryId: Uuid): DurableState {
  return { directoryId, logs: new Map(), quorumState: null, snapshot: null };
}

export interface MemoryDiskOptions {
  /**
   * Schedules a step, so that the disk commits and responds automatically. Without it, the driver calls `commitNext`
   * and `settle`.
   */
  readonly auto?: (run: () => void) => void;
  /** The record format. Without it nothing is compacted. */
  readonly format?: RecordFormat;
}

export class MemoryDisk implements LogDisk {
  readonly loaded: LoadedDisk;
  #state: DurableState;
  readonly #pending: WriteBatch[] = [];
  readonly #reads: (() => DiskReport | DiskReport[])[] = [];
  readonly #cleaner: MemoryCleaner;
  readonly #auto: ((run: () => void) => void) | null;
  #listener: (report: DiskReport) => void = () => {};
  #failed = false;
  #nearlyFull = false;
  #freeBytes = Number.MAX_SAFE_INTEGER;

  constructor(state: DurableState, options: MemoryDiskOptions = {}) {
    this.#state = state;
    this.#auto = options.auto ?? null;
    this.#cleaner = new MemoryCleaner(options.format ?? null);
    this.loaded = {
      directoryId: state.directoryId,
      logs: [...state.logs.values()].map(loadedLog),
      quorumState: state.quorumState,
      snapshot: state.snapshot,
      lostMetadata: state.lostMetadata ?? false,
      cleanShutdown: true,
    };
  }

  allocate(sizeBytes: number): Uint8Array {
    return new Uint8Array(sizeBytes);
  }

  adopt(bytes: Uint8Array): Uint8Array {
    return new Uint8Array(bytes);
  }

  write(writeBatch: WriteBatch): void {
    if (this.#failed) return;
    this.#pending.push(writeBatch);
    this.#auto?.(() => void this.commitNext());
  }

  read(id: number, key: LogKey, spec: ReadSpec): void {
    this.#enqueueRead(() => {
      const log = this.#state.logs.get(key);
      if (!log) return { type: "read-failed", id, error: "KAFKA_STORAGE_ERROR", reason: `the log ${key} was removed` };
      if (spec.from < log.logStartOffset)
        return {
          type: "read-failed",
          id,
          error: "OFFSET_OUT_OF_RANGE",
          reason: `offset ${spec.from} of ${key} was deleted`,
        };
      return readStored(id, log, spec);
    });
  }

  findTimestamp(id: number, key: LogKey, timestampMs: number, { from, upTo }: OffsetRange): void {
    this.#enqueueRead(() => {
      const log = this.#state.logs.get(key);
      const found = log?.batches.find(
        ({ meta }) =>
          meta.maxTimestampMs >= timestampMs &&
          meta.lastOffset >= Math.max(from, log.logStartOffset) &&
          meta.lastOffset < upTo,
      );
      return { type: "found", id, batch: found ?? null };
    });
  }

  findSizeRetentionOffset(id: number, key: LogKey, bytes: number): void {
    this.#enqueueRead(() => {
      const log = this.#state.logs.get(key);
      let retained = 0;
      const first = log?.batches.findLast((batch) => {
        retained += batch.bytes.byteLength;
        return retained >= bytes;
      });
      return { type: "kept", id, offset: first && first !== log?.batches[0] ? first.meta.baseOffset : null };
    });
  }

  findTimeRetentionOffset(id: number, key: LogKey, sinceMs: number): void {
    this.#enqueueRead(() => ({
      type: "kept",
      id,
      offset: firstUnexpiredOffset(this.#state.logs.get(key)?.batches ?? [], sinceMs),
    }));
  }

  findKey(id: number, _key: LogKey, search: KeySearch): void {
    this.#enqueueRead(() => ({ type: "key-found", id, matches: entireRange(search) }));
  }

  /** The in-memory disk has no key index. */
  indexKeys(): void {}

  survey(id: number, key: LogKey, spec: SurveySpec): void {
    this.#enqueueRead(() => ({
      type: "surveyed",
      id,
      survey: surveyOf(this.#state.logs.get(key)?.batches ?? [], spec),
    }));
  }

  clean(id: number, key: LogKey, request: CleanRequest): void {
    this.#enqueueRead(() => {
      const log = this.#state.logs.get(key);
      return failedCleaning(id, log) ?? this.#cleaner.step(id, log, request);
    });
  }

  acknowledgeLoss(kind: LossKind): void {
    if (kind === "metadata") this.#state = { ...this.#state, lostMetadata: false };
  }

  onReport(listener: (report: DiskReport) => void): void {
    this.#listener = listener;
  }

  health(): Pick<StoreHealth, "state" | "freeBytes" | "totalBytes" | "nearlyFull" | "durability"> {
    return {
      state: this.#failed ? "offline" : "online",
      freeBytes: this.#freeBytes,
      totalBytes: Number.MAX_SAFE_INTEGER,
      nearlyFull: this.#nearlyFull,
      durability: "memory",
    };
  }

  async close(): Promise<void> {
    while (this.commitNext());
  }

  /** Pending write batches. */
  get pendingTickets(): readonly Ticket[] {
    return this.#pending.map((writeBatch) => writeBatch.ticket);
  }

  /** What a snapshot of the running disk would hold. */
  get committed(): DurableState {
    return this.#state;
  }

  get pendingReads(): number {
    return this.#reads.length;
  }

  /** Commits the oldest write batch. False when there is none. */
  commitNext(): boolean {
    const next = this.#pending.shift();
    if (!next || this.#failed) return false;
    this.#state = applyWriteBatch(this.#state, next);
    this.#listener({ type: "committed", ticket: next.ticket, sizes: sizesOf(this.#state, next) });
    return true;
  }

  /** Completes the oldest read. Returns false if there is none. */
  completeRead(): boolean {
    const next = this.#reads.shift();
    if (!next) return false;
    for (const report of [next()].flat()) this.#listener(report);
    return true;
  }

  /** Commits and completes reads until nothing is pending. */
  settle(): void {
    while (this.commitNext() || this.completeRead());
  }

  /** Simulates a failed fsync: no pending write batch is ever committed (T10). */
  failNow(reason: string): void {
    this.#failed = true;
    this.#pending.length = 0;
    this.#listener({ type: "failed", reason });
  }

  /** Destroys the batches of a range, for a later read or scrub to detect. */
  damage(key: LogKey, range: OffsetRange): void {
    const log = { ...this.#state.logs.get(key)! };
    log.batches = replaced(log.batches, { type: "replace", key, ...range, batches: [] });
    log.damaged = withRange(log.damaged, range);
    this.#state = { ...this.#state, logs: new Map(this.#state.logs).set(key, log) };
  }

  /** Undoes damage without the store's knowledge, like a file that is put back. */
  restore(key: LogKey, range: OffsetRange, batches: readonly Batch[]): void {
    const ops = [{ type: "replace" as const, key, ...range, batches }];
    this.#state = applyWriteBatch(this.#state, { ticket: 0 as Ticket, ops, bytes: 0 });
  }

  scrub(): void {
    this.#enqueueRead(() => [...this.#state.logs.values()].flatMap(damageReports));
  }

  setNearlyFull(nearlyFull: boolean, freeBytes = Number.MAX_SAFE_INTEGER): void {
    this.#nearlyFull = nearlyFull;
    this.#freeBytes = freeBytes;
  }

  /** The state after a crash: all reported write batches, and the first `extra` unreported ones. */
  crash(extra = 0): DurableState {
    let state = this.#state;
    for (const writeBatch of this.#pending.splice(0).slice(0, extra)) state = applyWriteBatch(state, writeBatch);
    this.#listener = () => {};
    return state;
  }

  #enqueueRead(read: () => DiskReport | DiskReport[]): void {
    this.#reads.push(read);
    this.#auto?.(() => void this.completeRead());
  }
}

function sizesOf(state: DurableState, writeBatch: WriteBatch): SizeReport[] {
  const keys = new Set<LogKey>();
  for (const op of writeBatch.ops) if (removesData(op)) keys.add(op.key);
  return [...keys].flatMap((key) => {
    const log = state.logs.get(key);
    return log ? [{ key, ticket: writeBatch.ticket, ...storedLogSize(log) }] : [];
  });
}

/** Each log is copied before its first change, so that earlier states are not modified. */
function applyWriteBatch(state: DurableState, writeBatch: WriteBatch): DurableState {
  const logs = new Map(state.logs);
  let { quorumState, snapshot } = state;
  const copies = new Set<StoredLog>();
  for (const op of writeBatch.ops) {
    if (op.type === "quorum-state") quorumState = op.state;
    else if (op.type === "snapshot") snapshot = op.snapshot;
    else if (op.type === "create") {
      const known = logs.get(op.descriptor.key);
      logs.set(op.descriptor.key, known ? { ...known, descriptor: op.descriptor } : emptyStoredLog(op.descriptor));
    } else if (op.type === "remove") logs.delete(op.key);
    else {
      let log = logs.get(op.key);
      // Operations may still be queued for a log that was removed in the same turn.
      if (!log) continue;
      if (!copies.has(log)) {
        log = { ...log, batches: [...log.batches], producers: new Map(log.producers) };
        copies.add(log);
        logs.set(op.key, log);
      }
      applyLogOp(log, op);
      if (op.type === "log-start" && log.highWatermark < op.offset) log.highWatermark = op.offset;
    }
  }
  return { ...state, logs, quorumState, snapshot };
}
