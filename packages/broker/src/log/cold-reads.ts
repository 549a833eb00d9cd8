import { holdMemory, MemoryHolds, type Offset } from "@vitrine/core";
import type {
  CleanRequest,
  KeyMatches,
  KeySearch,
  LogEvent,
  PartitionLog,
  ReadSpec,
  Survey,
  SurveySpec,
} from "@vitrine/storage/log";
import type { CleanResult, ColdRead, SearchRange, TimestampSearch } from "../runtime/runtime.ts";

/** Maximum number of disk operations in flight, and of callers that wait for reads. Further calls fail immediately. */
const COLD_READS_MAX = 10_000;

/** A read in progress, and the callers that wait for it. */
interface SharedRead {
  readonly spec: ReadSpec;
  readonly rewrites: number;
  readonly waiters: { readonly holds: MemoryHolds | undefined; readonly onRead: (read: ColdRead) => void }[];
}

/** Tracks pending disk reads of batches that are no longer in memory, and the requests that wait for them. */
export class ColdReads {
  readonly #waiting = new Map<number, (event: LogEvent) => void>();
  /** The newest read of each log. */
  readonly #shared = new Map<PartitionLog, SharedRead>();
  /** The waiters of all reads. While a disk hangs, every retried fetch adds one. */
  #readers = 0;
  #lastId = 0;
  /** The ids of the unfinished batch reads, oldest first. */
  readonly #unfinished = new Set<number>();
  #failedReads = 0;
  readonly #exists: (log: PartitionLog) => boolean;

  /** `exists`: false for a removed log, whose reads fail on a healthy disk too. */
  constructor(exists: (log: PartitionLog) => boolean) {
    this.#exists = exists;
  }

  get oldestRead(): number | null {
    return this.#unfinished.values().next().value ?? null;
  }

  /** Reads that failed with an I/O error since the last successful read. */
  get failedReads(): number {
    return this.#failedReads;
  }

  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  /**
   * Joins a read in progress if that satisfies the request. A fetch that times out and is retried therefore does not
   * restart a slow read.
   */
  readCold(log: PartitionLog, spec: ReadSpec, onRead: (read: ColdRead) => void): void {
    if (this.#waiting.size >= COLD_READS_MAX || this.#readers >= COLD_READS_MAX) {
      onRead({ ok: false, error: "KAFKA_STORAGE_ERROR", reason: "too many disk reads are pending" });
      return;
    }
    this.#readers += 1;
    const waiter = { holds: spec.holds, onRead };
    const known = this.#shared.get(log);
    if (known && known.rewrites === log.rewrites && canServe(known.spec, spec)) {
      known.waiters.push(waiter);
      return;
    }
    const id = this.nextId();
    const shared: SharedRead = { spec, rewrites: log.rewrites, waiters: [waiter] };
    // The read has its own references, because its first waiter may be finished before the others are served.
    const holds = spec.holds && new MemoryHolds();
    this.#shared.set(log, shared);
    this.#unfinished.add(id);
    const complete = (read: ColdRead) => {
      this.#unfinished.delete(id);
      if (read.ok) this.#failedReads = 0;
      else if (read.error === "KAFKA_STORAGE_ERROR" && this.#exists(log)) this.#failedReads += 1;
      if (this.#shared.get(log) === shared) this.#shared.delete(log);
      this.#readers -= shared.waiters.length;
      for (const each of shared.waiters) {
        if (read.ok) for (const { bytes } of read.batches) holdMemory(bytes.buffer, each.holds);
        each.onRead(read);
      }
      holds?.release();
    };
    this.#waiting.set(id, (event) => {
      if (event.type === "read") {
        const { batches, aborted = [] } = event;
        complete({ ok: true, batches, aborted });
      } else if (event.type === "read-failed")
        complete({ ok: false, range: event.range, error: event.error, reason: event.reason });
    });
    log.readCold(id, { ...spec, holds });
  }

  findTimestamp(
    log: PartitionLog,
    timestampMs: number,
    { from, upTo }: SearchRange,
    onFound: (found: TimestampSearch) => void,
  ): void {
    if (this.#waiting.size >= COLD_READS_MAX) return onFound({ ok: false, error: "KAFKA_STORAGE_ERROR" });
    const id = this.nextId();
    this.#waiting.set(id, (event) => {
      if (event.type === "found") onFound({ ok: true, batch: event.batch });
      else if (event.type === "read-failed") onFound({ ok: false, error: event.error });
    });
    log.findTimestamp(id, timestampMs, upTo, from);
  }

  findSizeRetentionOffset(log: PartitionLog, bytes: number, onFound: (offset: Offset | null) => void): void {
    this.#findOffset((id) => log.findSizeRetentionOffset(id, bytes), onFound);
  }

  findTimeRetentionOffset(log: PartitionLog, sinceMs: number, onFound: (offset: Offset | null) => void): void {
    this.#findOffset((id) => log.findTimeRetentionOffset(id, sinceMs), onFound);
  }

  #findOffset(send: (id: number) => void, onFound: (offset: Offset | null) => void): void {
    if (this.#waiting.size >= COLD_READS_MAX) return onFound(null);
    const id = this.nextId();
    this.#waiting.set(id, (event) => onFound(event.type === "kept" ? event.offset : null));
    send(id);
  }

  findKey(log: PartitionLog, search: KeySearch, onFound: (ranges: KeyMatches | null) => void): void {
    if (this.#waiting.size >= COLD_READS_MAX) return onFound(null);
    const id = this.nextId();
    this.#waiting.set(id, (event) => onFound(event.type === "key-found" ? event.matches : null));
    log.findKey(id, search);
  }

  survey(log: PartitionLog, spec: SurveySpec, onSurvey: (survey: Survey | null) => void): void {
    if (this.#waiting.size >= COLD_READS_MAX) return onSurvey(null);
    const id = this.nextId();
    this.#waiting.set(id, (event) => onSurvey(event.type === "surveyed" ? event.survey : null));
    log.survey(id, spec);
  }

  clean(log: PartitionLog, request: CleanRequest, onStep: (result: CleanResult) => void): void {
    const id = this.nextId();
    this.#waiting.set(id, (event) => {
      if (event.type === "cleaned") onStep({ ok: true, step: event.step });
      else if (event.type === "clean-failed") onStep({ ok: false, error: event.error, reason: event.reason });
    });
    log.clean(id, request);
  }

  /** Returns false for an unknown id, which belongs to one of raft's reads. */
  deliver(event: LogEvent & { readonly id: number }): boolean {
    const waiting = this.#waiting.get(event.id);
    if (!waiting) return false;
    this.#waiting.delete(event.id);
    waiting(event);
    return true;
  }
}

/**
 * Whether a pending read can serve another request: it has the same start, is within the request's limits, and includes
 * the aborted transactions if they are needed.
 */
function canServe(known: ReadSpec, requested: ReadSpec): boolean {
  if (requested.isForRepair || requested.isUnshared || (requested.includesAborted && !known.includesAborted))
    return false;
  if (known.joinsBatches && !requested.joinsBatches) return false;
  return known.from === requested.from && known.upTo <= requested.upTo && known.maxBytes <= requested.maxBytes;
}
