/**
 * A seeded simulated disk. Writes are delayed, a crash keeps all reported writes and some unreported ones, a sync can
 * fail, and the disk can fill up. The LogStore on top of it is the real one (QueuedStore).
 */
import { invariant, type Uuid } from "@vitrine/core";
import {
  entireRange,
  applyLogOp,
  type CleanRequest,
  damageReports,
  type DiskReport,
  emptyStoredLog,
  failedCleaning,
  type WriteBatch,
  type KeySearch,
  type LoadedDisk,
  loadedLog,
  type LogDescriptor,
  type LogDisk,
  type LogKey,
  type LossKind,
  MemoryCleaner,
  METADATA_LOG,
  type OffsetRange,
  type QuorumStateRecord,
  type ReadSpec,
  readStored,
  type SnapshotFile,
  type StoredLog,
  storedLogSize,
  type StoreHealth,
  surveyOf,
  type SurveySpec,
  removesData,
  firstUnexpiredOffset,
} from "@vitrine/storage/log";
import { recordFormat } from "@vitrine/protocol";
import type { SeededRandom } from "../seeded-random.ts";
import type { VirtualTime } from "./scheduler.ts";

const HANG_STEP_MS = 50;

/** The disk's latency and fault rates. */
export interface DiskFaults {
  /** The range of a normal commit's duration. */
  readonly commitMs: readonly [number, number];
  /** Share of commits that take up to `slowMs`. */
  readonly slowPercent: number;
  readonly slowMs: number;
  /** Share of commits whose sync fails: fail-stop. */
  readonly failPercent: number;
}

/** The contents of metadata.db. */
export interface MetadataFile {
  readonly log: StoredLog | undefined;
  readonly quorumState: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
}

/** A whole log directory. */
export interface DiskContents extends Omit<MetadataFile, "log"> {
  readonly directoryId: Uuid;
  readonly logs: ReadonlyMap<LogKey, StoredLog>;
  readonly incarnations: readonly Uuid[];
}

export class SimDisk {
  directoryId: Uuid;
  readonly logs = new Map<LogKey, StoredLog>();
  /** Reported at each start, until the node acknowledges them. */
  readonly losses = new Set<LossKind>();
  /** Logs whose damage is reported at start-up, without a read. */
  readonly logsWithMissingFile = new Set<LogKey>();
  readonly #time: VirtualTime;
  readonly #rng: SeededRandom;
  #quorumState: QuorumStateRecord | null = null;
  #snapshot: SnapshotFile | null = null;
  #incarnations: readonly Uuid[] = [];
  /** The logs of a data file that could not be read at a start. */
  readonly #setAside = new Map<LogKey, StoredLog>();
  #session: Session | null = null;
  /** A planted bug: a crash loses writes that were reported as committed. */
  readonly #lies: boolean;
  faults: DiskFaults;
  nearlyFull = false;
  failsReadsAtStart = false;
  /** The disk completes no operation until this time. */
  hangsUntilMs = 0;

  constructor(options: { directoryId: Uuid; time: VirtualTime; rng: SeededRandom; faults: DiskFaults; lies: boolean }) {
    this.directoryId = options.directoryId;
    this.#time = options.time;
    this.#rng = options.rng;
    this.faults = options.faults;
    this.#lies = options.lies;
  }

  /** The number of write batches whose commit has not been reported. */
  get pending(): number {
    return this.#session?.queue.length ?? 0;
  }

  get hasFailed(): boolean {
    return this.#session?.failed ?? false;
  }

  get isDamaged(): boolean {
    return this.logs.values().some(({ damaged }) => damaged.length > 0);
  }

  scrub(): void {
    this.#session?.scrub(() => [...this.logs.values()].flatMap(damageReports));
  }

  /** The log end offset that would survive a crash now. */
  durableEnd(key: LogKey): number {
    return this.logs.get(key)?.logEndOffset ?? 0;
  }

  open(incarnationId?: Uuid): LogDisk {
    invariant(this.#session === null, "the disk is in use");
    this.#examineDataFile();
    const session = new Session(this.#loaded(), {
      time: this.#time,
      rng: this.#rng,
      faults: () => this.faults,
      nearlyFull: () => this.nearlyFull,
      hangsUntilMs: () => this.hangsUntilMs,
      apply: (writeBatch) => this.#apply(writeBatch),
      acknowledgeLoss: (kind) => void this.losses.delete(kind),
      log: (key) => this.logs.get(key),
      setAside: this.#setAside,
    });
    if (incarnationId) this.#incarnations = [...this.#incarnations, incarnationId];
    this.#session = session;
    return session;
  }

  /** Simulates a process crash. A random prefix of the unreported write batches survives. */
  crash(): { kept: number; lost: number } {
    const session = this.#session;
    if (!session) return { kept: 0, lost: 0 };
    const kept = session.failed ? 0 : this.#rng.below(session.queue.length + 1);
    for (const writeBatch of session.queue.slice(0, kept)) this.#apply(writeBatch);
    const lost = session.queue.length - kept;
    if (this.#lies) this.#loseReported();
    session.end();
    this.#session = null;
    return { kept, lost };
  }

  /** Replaces the disk with an empty one. */
  replace(directoryId: Uuid): void {
    invariant(this.#session === null, "the disk is in use");
    this.directoryId = directoryId;
    this.logs.clear();
    this.#quorumState = null;
    this.#snapshot = null;
    this.#incarnations = [];
  }

  copyContents(): DiskContents {
    const logs = new Map(
      this.logs.entries().map(([key, log]) => {
        const copy = { ...log, batches: [...log.batches], producers: new Map(log.producers), damaged: [] };
        return [key, copy] as const;
      }),
    );
    const { directoryId } = this;
    return {
      directoryId,
      logs,
      quorumState: this.#quorumState,
      snapshot: this.#snapshot,
      incarnations: this.#incarnations,
    };
  }

  /** The next start detects nothing. */
  replaceContents({ directoryId, logs, quorumState, snapshot, incarnations }: DiskContents): void {
    this.replace(directoryId);
    for (const [key, log] of logs) this.logs.set(key, log);
    this.#quorumState = quorumState;
    this.#snapshot = snapshot;
    this.#incarnations = incarnations;
  }

  copyMetadata(): MetadataFile {
    const log = this.logs.get(METADATA_LOG);
    return {
      log: log && { ...log, batches: [...log.batches] },
      quorumState: this.#quorumState,
      snapshot: this.#snapshot,
    };
  }

  /** The next start detects the loss. */
  replaceMetadata({ log, quorumState, snapshot }: MetadataFile): void {
    invariant(this.#session === null, "the disk is in use");
    if (log) this.logs.set(METADATA_LOG, log);
    else this.logs.delete(METADATA_LOG);
    this.#quorumState = quorumState;
    this.#snapshot = snapshot;
    this.losses.add("metadata").add("records");
  }

  #examineDataFile(): void {
    for (const [key, log] of this.#setAside) if (log.logEndOffset > this.durableEnd(key)) this.logs.set(key, log);
    this.#setAside.clear();
    if (!this.failsReadsAtStart) return;
    for (const [key, log] of this.logs) if (key !== METADATA_LOG) this.#setAside.set(key, log);
    for (const key of this.#setAside.keys()) this.logs.delete(key);
    this.losses.add("records");
  }

  #loseReported(): void {
    for (const log of this.logs.values()) {
      const last = log.batches.pop();
      if (last) log.logEndOffset = last.meta.baseOffset;
      if (log.highWatermark > log.logEndOffset) log.highWatermark = log.logEndOffset;
    }
  }

  #loaded(): LoadedDisk {
    const logs = [...this.logs].map(([key, log]) => ({
      ...loadedLog(log),
      damaged: this.logsWithMissingFile.has(key) ? log.damaged : [],
    }));
    const { directoryId } = this;
    return {
      directoryId,
      logs,
      quorumState: this.#quorumState,
      snapshot: this.#snapshot,
      cleanShutdown: !this.losses.has("records"),
      lostMetadata: this.losses.has("metadata"),
      earlierIncarnations: this.#incarnations,
    };
  }

  /** Applies a write batch atomically, and returns the logs that lost data. */
  #apply(writeBatch: WriteBatch): StoredLog[] {
    const resized: StoredLog[] = [];
    for (const op of writeBatch.ops) {
      if (op.type === "quorum-state") this.#quorumState = op.state;
      else if (op.type === "snapshot") this.#snapshot = op.snapshot;
      else if (op.type === "create") this.#create(op.descriptor);
      else if (op.type === "remove") this.logs.delete(op.key);
      else {
        const log = this.logs.get(op.key);
        if (!log) continue;
        applyLogOp(log, op);
        if (removesData(op)) resized.push(log);
      }
    }
    return resized;
  }

  #create(descriptor: LogDescriptor): void {
    const existing = this.logs.get(descriptor.key);
    if (existing) {
      existing.descriptor = descriptor;
      return;
    }
    this.logs.set(descriptor.key, emptyStoredLog(descriptor));
  }
}

interface SessionPorts {
  readonly time: VirtualTime;
  readonly rng: SeededRandom;
  readonly faults: () => DiskFaults;
  readonly nearlyFull: () => boolean;
  readonly hangsUntilMs: () => number;
  readonly apply: (writeBatch: WriteBatch) => StoredLog[];
  readonly acknowledgeLoss: (kind: LossKind) => void;
  readonly log: (key: LogKey) => StoredLog | undefined;
  readonly setAside: Map<LogKey, StoredLog>;
}

/** One process incarnation's access to the disk. */
class Session implements LogDisk {
  readonly loaded: LoadedDisk;
  readonly queue: WriteBatch[] = [];
  readonly #ports: SessionPorts;
  readonly #cleaner = new MemoryCleaner(recordFormat);
  #listener: ((report: DiskReport) => void) | null = null;
  #isCommitting = false;
  #ended = false;
  failed = false;

  constructor(loaded: LoadedDisk, ports: SessionPorts) {
    this.loaded = loaded;
    this.#ports = ports;
  }

  allocate(sizeBytes: number): Uint8Array {
    return new Uint8Array(sizeBytes);
  }

  adopt(bytes: Uint8Array): Uint8Array {
    return new Uint8Array(bytes);
  }

  write(writeBatch: WriteBatch): void {
    if (this.#ended || this.failed) return;
    // Copy the epoch entries, so that later changes to the cache cannot affect this write.
    const ops = writeBatch.ops.map((op) => (op.type === "epochs" ? { ...op, entries: [...op.entries] } : op));
    this.queue.push({ ...writeBatch, ops });
    if (!this.#isCommitting) this.#commit();
  }

  read(id: number, key: LogKey, spec: ReadSpec): void {
    this.#later(() => {
      const log = this.#ports.log(key);
      if (!log || spec.from < log.logStartOffset)
        return this.#report({ type: "read-failed", id, error: "OFFSET_OUT_OF_RANGE", reason: "not on disk" });
      this.#report(...readStored(id, log, spec));
    });
  }

  findTimestamp(id: number, key: LogKey, timestampMs: number, { from, upTo }: OffsetRange): void {
    this.#later(() => {
      const batches = this.#ports.log(key)?.batches ?? [];
      const batch =
        batches.find(
          ({ meta }) => meta.maxTimestampMs >= timestampMs && meta.lastOffset >= from && meta.lastOffset < upTo,
        ) ?? null;
      this.#report({ type: "found", id, batch });
    });
  }

  findSizeRetentionOffset(id: number, key: LogKey, bytes: number): void {
    this.#later(() => {
      let kept = 0;
      const first = this.#ports.log(key)?.batches.findLast((batch) => (kept += batch.bytes.length) >= bytes);
      this.#report({ type: "kept", id, offset: first?.meta.baseOffset ?? null });
    });
  }

  findTimeRetentionOffset(id: number, key: LogKey, sinceMs: number): void {
    this.#later(() => {
      const log = this.#ports.log(key);
      const live = log?.batches.filter(({ meta }) => meta.lastOffset >= log.logStartOffset) ?? [];
      this.#report({ type: "kept", id, offset: firstUnexpiredOffset(live, sinceMs) });
    });
  }

  findKey(id: number, _key: LogKey, search: KeySearch): void {
    this.#later(() => this.#report({ type: "key-found", id, matches: entireRange(search) }));
  }

  /** The simulated disk has no key index. */
  indexKeys(): void {}

  survey(id: number, key: LogKey, spec: SurveySpec): void {
    this.#later(() =>
      this.#report({ type: "surveyed", id, survey: surveyOf(this.#ports.log(key)?.batches ?? [], spec) }),
    );
  }

  clean(id: number, key: LogKey, request: CleanRequest): void {
    this.#later(() => {
      const log = this.#ports.log(key);
      this.#report(...(failedCleaning(id, log) ?? [this.#cleaner.step(id, log, request)]));
    });
  }

  scrub(findDamage: () => readonly DiskReport[]): void {
    this.#later(() => this.#report(...findDamage()));
  }

  acknowledgeLoss(kind: LossKind): void {
    this.#ports.acknowledgeLoss(kind);
  }

  setAsideFileOf({ key }: LogDescriptor): string | null {
    return this.#ports.setAside.has(key) ? "data.db.orphan" : null;
  }

  releaseSetAside(key: LogKey): void {
    this.#ports.setAside.delete(key);
  }

  onReport(listener: (report: DiskReport) => void): void {
    this.#listener = listener;
  }

  health(): Pick<StoreHealth, "state" | "freeBytes" | "totalBytes" | "nearlyFull" | "durability"> {
    const nearlyFull = this.#ports.nearlyFull();
    return {
      state: this.failed ? "offline" : "online",
      freeBytes: nearlyFull ? 1000 : 1e12,
      totalBytes: 2e12,
      nearlyFull,
      durability: "fsync",
    };
  }

  async close(): Promise<void> {
    this.end();
  }

  end(): void {
    this.#ended = true;
    this.queue.length = 0;
  }

  /** Group commit: all queued write batches share one transaction. */
  #commit(): void {
    const { time, rng, faults } = this.#ports;
    const { commitMs, slowPercent, slowMs, failPercent } = faults();
    const slow = rng.percent(slowPercent);
    const takesMs = slow ? rng.between(commitMs[1], slowMs) : rng.between(commitMs[0], commitMs[1]);
    const group = this.queue.length;
    const fails = failPercent > 0 && rng.percent(failPercent);
    const beganMs = time.nowMs;
    this.#isCommitting = true;
    this.#after(takesMs, () => {
      this.#isCommitting = false;
      if (fails) return this.#fail();
      const done = this.queue.splice(0, group);
      const resized = done.flatMap((writeBatch) => this.#ports.apply(writeBatch));
      const last = done.at(-1);
      if (this.queue.length > 0) this.#commit();
      const span = { beganMs, endedMs: time.nowMs };
      if (!last) return;
      // As on the real disk, sizes are those after the whole group. The store ignores sizes of earlier tickets.
      const sizes = resized.map((log) => ({ key: log.descriptor.key, ticket: last.ticket, ...storedLogSize(log) }));
      this.#report({ type: "committed", ticket: last.ticket, sizes, span });
    });
  }

  #fail(): void {
    this.failed = true;
    this.#report({ type: "failed", reason: "simulated: fsync failed" });
  }

  #later(run: () => void): void {
    this.#after(this.#ports.rng.between(0.05, 2), run);
  }

  /** Runs a callback after the delay and after any hang, unless the process has crashed by then. */
  #after(delayMs: number, run: () => void): void {
    const { time, hangsUntilMs } = this.#ports;
    time.after(delayMs, () => {
      if (this.#ended) return;
      const hangsMs = hangsUntilMs() - time.nowMs;
      // In steps, because healing ends a hang early.
      if (hangsMs > 0) this.#after(Math.min(hangsMs, HANG_STEP_MS), run);
      else run();
    });
  }

  #report(...reports: DiskReport[]): void {
    for (const report of reports) this.#listener?.(report);
  }
}
