/**
 * A LogStore on any disk. It manages the in-memory tails, the tickets and the one write batch per turn. Memory is
 * bounded: the tails share a byte budget, and data that is submitted but not committed is reported as
 * `uncommittedBytes`. The broker stops accepting writes when that reaches its limit (T12).
 */
import { invariant, keptYoung, MemoryHolds, Offset, type Uuid } from "@vitrine/core";
import type { CleanRequest } from "../compaction/cleaning-run.ts";
import type { Batch, OffsetRange } from "../types.ts";
import { ColdReads } from "./cold-reads.ts";
import { encodeAppendTime, NO_TIME_MS } from "./index-timestamp.ts";
import type { KeySearch } from "./key-search.ts";
import type { DiskReport, LogDisk } from "./log-disk.ts";
import type { LogOp } from "./log-op.ts";
import type {
  SubmitOptions,
  LogDescriptor,
  LogEvent,
  LogKey,
  LogStore,
  LossKind,
  PartitionLog,
  QuorumStateRecord,
  ReadSpec,
  SnapshotFile,
  StoreHealth,
  Ticket,
} from "../partition-log.ts";
import { type LogQueue, QueuedLog } from "./queued-log.ts";
import { TailBudget } from "./tail-budget.ts";
import type { SurveySpec } from "../compaction/virtual-segments.ts";
import { ProducerBudget } from "../producers/producer-budget.ts";

export interface QueuedStoreOptions {
  /** The memory limit of all tails together. Above it, the oldest durable batches of the largest tails are evicted. */
  readonly tailBytesMax?: number;
  readonly uncommittedBytesMax?: number;
  /** Idle producers are packed once all logs together have more unpacked ones. */
  readonly unpackedProducersMax?: number | undefined;
  /**
   * Computes the max timestamp of a batch whose header has none. -1 = no record has one, which is assumed if this
   * option is omitted.
   */
  readonly newestTimestamp?: (batch: Uint8Array) => number;
}

const TAIL_BYTES_MAX = 64 << 20;
const UNCOMMITTED_BYTES_MAX = 64 << 20;

interface PendingWriteBatch {
  readonly ticket: Ticket;
  readonly bytes: number;
  readonly logs: readonly QueuedLog[];
  readonly holds: MemoryHolds;
}

export class QueuedStore implements LogStore {
  readonly directoryId: Uuid;
  readonly cleanShutdown: boolean;
  readonly earlierIncarnations: readonly Uuid[];
  readonly lostMetadata: boolean;
  readonly producerBudget: ProducerBudget;
  readonly #disk: LogDisk;
  readonly #coldReads: ColdReads;
  readonly #tails: TailBudget;
  readonly #uncommittedBytesMax: number;
  readonly #newestTimestamp: (batch: Uint8Array) => number;
  readonly #logs = new Map<LogKey, QueuedLog>();
  #quorumState: QuorumStateRecord | null;
  #snapshot: SnapshotFile | null;
  #ops: LogOp[] = [];
  #opBytes = 0;
  /** Keeps the bytes of `#ops` valid until they are committed, even if a truncation drops them from the tail. */
  #opHolds = new MemoryHolds();
  /** Whether the queued operations may include batches without a timestamp. */
  #hasMissingTimestamps = false;
  /** The most recent wall-clock time supplied with a write batch. */
  #wallMs = 0;
  #touched = new Set<QueuedLog>();
  #dirtyState = new Set<QueuedLog>();
  readonly #pending: PendingWriteBatch[] = [];
  #lastTicket = 0 as Ticket;
  #committedTicket = 0 as Ticket;
  #uncommittedBytes = 0;
  #failed = false;
  #listener: (event: LogEvent) => void = () => {};

  /** Shared by all logs. */
  readonly #queue: LogQueue = {
    push: (log: QueuedLog, op: LogOp) => this.#push(log, op),
    markStateDirty: (log: QueuedLog) => void this.#dirtyState.add(log),
    adopt: (bytes: Uint8Array) => this.#disk.adopt(bytes),
    round: () => this.#tails.round,
    readCold: (id: number, log: QueuedLog, spec: ReadSpec) => this.#coldReads.read(id, log, spec),
    findSizeRetentionOffset: (id: number, log: QueuedLog, bytes: number) =>
      this.#disk.findSizeRetentionOffset(id, log.descriptor.key, bytes),
    findTimeRetentionOffset: (id: number, log: QueuedLog, sinceMs: number) =>
      this.#disk.findTimeRetentionOffset(id, log.descriptor.key, sinceMs),
    findKey: (id: number, log: QueuedLog, search: KeySearch) => this.#disk.findKey(id, log.descriptor.key, search),
    newestTimestamp: (batch: Uint8Array) => this.#newestTimestamp(batch),
    findCold: (id: number, log: QueuedLog, timestampMs: number, range: OffsetRange) =>
      this.#coldReads.find(id, log, timestampMs, range),
    survey: (id: number, log: QueuedLog, spec: SurveySpec) => this.#disk.survey(id, log.descriptor.key, spec),
    clean: (id: number, log: QueuedLog, request: CleanRequest) => this.#disk.clean(id, log.descriptor.key, request),
  };

  constructor(disk: LogDisk, options: QueuedStoreOptions = {}) {
    this.#disk = disk;
    this.#coldReads = new ColdReads(disk, (event) => this.#listener(event));
    this.#tails = new TailBudget(options.tailBytesMax ?? TAIL_BYTES_MAX, this.#logs);
    this.#uncommittedBytesMax = options.uncommittedBytesMax ?? UNCOMMITTED_BYTES_MAX;
    this.#newestTimestamp = options.newestTimestamp ?? (() => NO_TIME_MS);
    const { loaded } = disk;
    this.directoryId = loaded.directoryId;
    this.cleanShutdown = loaded.cleanShutdown;
    this.earlierIncarnations = loaded.earlierIncarnations ?? [];
    this.lostMetadata = loaded.lostMetadata ?? false;
    this.#quorumState = loaded.quorumState;
    this.#snapshot = loaded.snapshot;
    for (const log of loaded.logs) this.#logs.set(log.descriptor.key, new QueuedLog(this.#queue, log));
    this.producerBudget = new ProducerBudget(loaded.lostProducerIds ?? 0, options.unpackedProducersMax);
    for (const log of this.#logs.values()) this.producerBudget.count(log);
    disk.onReport((report) => this.#onReport(report));
  }

  get logs(): ReadonlyMap<LogKey, PartitionLog> {
    return this.#logs;
  }

  get quorumState(): QuorumStateRecord | null {
    return this.#quorumState;
  }

  get health(): StoreHealth {
    // Avoids an object spread, because this runs for every produce request.
    const { state, freeBytes, totalBytes, nearlyFull, durability } = this.#disk.health();
    return {
      state: this.#failed ? "offline" : state,
      freeBytes,
      totalBytes,
      nearlyFull,
      durability,
      uncommittedBytes: this.#uncommittedBytes + this.#opBytes,
      uncommittedBytesMax: this.#uncommittedBytesMax,
    };
  }

  get nextTicket(): Ticket {
    return (this.#lastTicket + 1) as Ticket;
  }

  get committedTicket(): Ticket {
    return this.#committedTicket;
  }

  create(descriptor: LogDescriptor): PartitionLog {
    const existing = this.#logs.get(descriptor.key);
    if (existing) {
      const { retentionClass, topicName } = existing.descriptor;
      if (retentionClass !== descriptor.retentionClass || topicName !== descriptor.topicName) {
        existing.describe(descriptor);
        this.#push(existing, { type: "create", descriptor });
      }
      return existing;
    }
    const log = new QueuedLog(this.#queue, {
      descriptor,
      logStartOffset: Offset(0),
      logEndOffset: Offset(0),
      highWatermark: Offset(0),
      sizeBytes: 0,
      maxTimestampMs: -1,
      cleanedTo: Offset(0),
      cleanings: 0,
      epochs: [],
      producers: [],
    });
    this.#logs.set(descriptor.key, log);
    this.#push(log, { type: "create", descriptor });
    return log;
  }

  remove(key: LogKey): void {
    const log = this.#logs.get(key);
    if (!log) return;
    this.#logs.delete(key);
    this.#tails.removed(log);
    this.producerBudget.remove(log);
    this.#dirtyState.delete(log);
    this.#ops.push({ type: "remove", key });
  }

  indexKeys(key: LogKey, isWanted: boolean): void {
    this.#disk.indexKeys(key, isWanted);
  }

  acknowledgeLoss(kind: LossKind): void {
    this.#disk.acknowledgeLoss?.(kind);
  }

  setAsideFileOf(descriptor: LogDescriptor): string | null {
    return this.#disk.setAsideFileOf?.(descriptor) ?? null;
  }

  releaseSetAside(key: LogKey): void {
    this.#disk.releaseSetAside?.(key);
  }

  saveQuorumState(state: QuorumStateRecord): void {
    this.#quorumState = state;
    this.#ops.push({ type: "quorum-state", state });
  }

  saveSnapshot(snapshot: SnapshotFile): void {
    this.#snapshot = snapshot;
    this.#ops.push({ type: "snapshot", snapshot });
  }

  recentBatchesBytes(): number {
    const buffers = new Set<ArrayBufferLike>();
    for (const { tail } of this.#logs.values()) tail.addBuffersTo(buffers);
    return buffers.values().reduce((sum, { byteLength }) => sum + byteLength, this.#disk.reusableBytes ?? 0);
  }

  latestSnapshot(): SnapshotFile | null {
    return this.#snapshot;
  }

  get checkpointPending(): boolean {
    return this.#dirtyState.size > 0 && !this.#failed;
  }

  submitWrites(options: SubmitOptions = {}): Ticket {
    if (this.#failed) {
      this.#ops = [];
      return this.#lastTicket;
    }
    // High watermarks alone do not trigger a write, because a stale one is always safe.
    const isUrgent = this.#ops.length > 0 || (options.checkpoint === true && this.#dirtyState.size > 0);
    if (!isUrgent && !this.#hasChangedEpochs()) return this.#lastTicket;
    const { wallMs } = options;
    this.#wallMs = wallMs ?? this.#wallMs;
    for (const log of this.#dirtyState) {
      if (this.#logs.get(log.descriptor.key) === log) this.producerBudget.count(log);
      else this.#dirtyState.delete(log);
    }
    this.producerBudget.enforce(this.#wallMs);
    for (const log of this.#dirtyState) this.#collectState(log);
    this.#dirtyState.clear();
    this.#dirtyState = keptYoung(this.#dirtyState);
    const ticket = this.nextTicket;
    this.#lastTicket = ticket;
    const logs = [...this.#touched];
    for (const log of logs) log.submitted(ticket);
    const ops =
      this.#hasMissingTimestamps && wallMs !== undefined ? this.#ops.map((op) => withTime(op, wallMs)) : this.#ops;
    const writeBatch = { ticket, ops, bytes: this.#opBytes };
    this.#pending.push({ ticket, bytes: this.#opBytes, logs, holds: this.#opHolds });
    this.#opHolds = new MemoryHolds();
    this.#uncommittedBytes += this.#opBytes;
    this.#ops = [];
    this.#opBytes = 0;
    this.#hasMissingTimestamps = false;
    this.#touched.clear();
    this.#touched = keptYoung(this.#touched);
    this.#disk.write(writeBatch);
    return ticket;
  }

  onEvent(listener: (event: LogEvent) => void): void {
    this.#listener = listener;
  }

  async close(brokerEpoch: number): Promise<void> {
    this.submitWrites({ checkpoint: true });
    await this.#disk.close(brokerEpoch);
  }

  #hasChangedEpochs(): boolean {
    for (const log of this.#dirtyState) if (log.epochsChanged) return true;
    return false;
  }

  #push(log: QueuedLog, op: LogOp): void {
    this.#ops.push(op);
    this.#touched.add(log);
    if (op.type === "replace") for (const { bytes } of op.batches) this.#trackQueued(bytes);
    if (op.type === "replace" && op.aborted) this.#hasMissingTimestamps = true;
    if (op.type !== "append") return;
    if (op.batch.meta.maxTimestampMs < 0) this.#hasMissingTimestamps = true;
    const { bytes } = op.batch;
    this.#trackQueued(bytes);
    this.#tails.appended(bytes);
  }

  #trackQueued({ buffer, byteLength }: Uint8Array): void {
    this.#opBytes += byteLength;
    this.#opHolds.add(buffer);
  }

  #collectState(log: QueuedLog): void {
    const { key } = log.descriptor;
    log.markImports(this.#wallMs);
    if (log.epochsChanged) this.#ops.push({ type: "epochs", key, entries: log.epochs.entries });
    const { changed, removed, blocks } = log.producers.takeChanges();
    if (blocks) this.#ops.push({ type: "producer-blocks", key, blocks });
    if (changed.length > 0 || removed.length > 0) this.#ops.push({ type: "producers", key, changed, removed });
    if (log.highWatermarkChanged) this.#ops.push({ type: "high-watermark", key, offset: log.highWatermark });
    log.epochsChanged = false;
    log.highWatermarkChanged = false;
    this.#touched.add(log);
  }

  #onReport(report: DiskReport): void {
    switch (report.type) {
      case "committed":
        this.#onCommitted(report);
        return;
      case "failed":
        this.#failed = true;
        this.#ops = [];
        this.#listener({ type: "failed", reason: report.reason });
        return;
      case "read":
        this.#coldReads.onRead(report);
        return;
      case "read-failed":
        this.#coldReads.onFailed(report.id);
        this.#listener(report);
        return;
      case "damaged":
        this.#logs.get(report.key)?.markDamaged(report.range);
        this.#listener(report);
        return;
      case "found":
        this.#coldReads.onFound(report.id, report.batch);
        return;
      case "kept":
      case "key-found":
      case "surveyed":
      case "cleaned":
      case "clean-failed":
        this.#listener(report);
        return;
    }
  }

  #onCommitted({ ticket, sizes, span }: DiskReport & { readonly type: "committed" }): void {
    invariant(
      ticket > this.#committedTicket && ticket <= this.#lastTicket,
      `the disk reported ticket ${ticket} out of order`,
    );
    this.#committedTicket = ticket;
    const sizeOf = new Map<LogKey, (typeof sizes)[number]>();
    for (const size of sizes) if (size.ticket === ticket) sizeOf.set(size.key, size);
    const keys = new Set<LogKey>();
    while (this.#pending.length > 0 && this.#pending[0]!.ticket <= ticket) {
      const { bytes, logs, holds, ticket: done } = this.#pending.shift()!;
      holds.release();
      this.#uncommittedBytes -= bytes;
      for (const log of logs) {
        log.committed(done, sizeOf.get(log.descriptor.key) ?? null);
        keys.add(log.descriptor.key);
      }
    }
    this.#tails.settle(this.#wallMs);
    const logs = [...keys];
    this.#listener(span ? { type: "committed", ticket, logs, span } : { type: "committed", ticket, logs });
  }
}

/** Indexes batches without a timestamp under their append time. */
function withTime(op: LogOp, wallMs: number): LogOp {
  const timed = (batch: Batch): Batch =>
    batch.meta.maxTimestampMs >= 0
      ? batch
      : { bytes: batch.bytes, meta: { ...batch.meta, maxTimestampMs: encodeAppendTime(wallMs) } };
  if (op.type === "append") return { ...op, batch: timed(op.batch) };
  return op.type === "replace" && op.aborted ? { ...op, batches: op.batches.map(timed) } : op;
}
