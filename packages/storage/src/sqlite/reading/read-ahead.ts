/**
 * Reads the next range of a sequential reader while its client processes the previous one (L101, L102). A consumer has
 * one fetch in flight, so the reader thread and the client would otherwise take turns.
 */
import { holdMemory, MemoryHolds, Offset } from "@vitrine/core";
import {
  type DiskReport,
  type WriteBatch,
  type LogKey,
  type ReadSpec,
  removesData,
  type Ticket,
} from "@vitrine/storage/log";

/** Smaller reads are too fast to gain anything. */
export const READ_BYTES_MIN = 256 * 1024;
const READ_BYTES_MAX = 2 * 1024 * 1024;
export const PREDICTIONS_MAX = 8;
/** An unused prediction lasts for one to two of these intervals. */
export const EXPIRY_INTERVAL_MS = 500;

type ReadReport = Extract<DiskReport, { readonly type: "read" }>;

interface Read {
  readonly id: number;
  readonly key: LogKey;
  readonly spec: ReadSpec;
}

/** The read that is expected to follow a completed one. */
interface Prediction extends Read {
  /** False after a reader's first read, because many read only once. */
  readonly isStarted: boolean;
  isOld: boolean;
  result: ReadReport | null;
  waiter: Read | null;
}

interface Ports {
  read(id: number, key: LogKey, spec: ReadSpec): void;
  report(report: DiskReport): void;
  /** Runs after the current call has returned. */
  defer(task: () => void): void;
  /** Requests one call of `expire` after `EXPIRY_INTERVAL_MS`. */
  scheduleExpiry(): void;
}

export class ReadAhead {
  readonly #ports: Ports;
  /** The callers' reads in progress that may lead to a prediction. */
  readonly #watched = new Map<number, { readonly read: Read; readonly isSequential: boolean }>();
  /** The predictions that a read may still claim. */
  readonly #unclaimed = new Set<Prediction>();
  readonly #inFlight = new Map<number, Prediction>();
  /** Logs with an uncommitted change of stored data, and the ticket of the last such change. */
  readonly #changing = new Map<LogKey, Ticket>();
  /** Far from the callers' ids. */
  #nextId = Number.MIN_SAFE_INTEGER;
  #isExpiryScheduled = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  read(id: number, key: LogKey, spec: ReadSpec): void {
    if (!spec.holds || spec.isForRepair || spec.maxBytes > READ_BYTES_MAX || this.#changing.has(key))
      return this.#ports.read(id, key, spec);
    const read = { id, key, spec };
    const prediction = this.#unclaimed.values().find((one) => one.key === key && canServe(one.spec, spec));
    this.#watched.set(id, { read, isSequential: prediction !== undefined });
    if (prediction) this.#unclaimed.delete(prediction);
    if (!prediction?.isStarted) return this.#ports.read(id, key, spec);
    prediction.waiter = read;
    if (prediction.result) this.#ports.defer(() => this.#serve(prediction, read));
  }

  /** Receives every report of the read pool. */
  onReport(report: DiskReport): void {
    const prediction = "id" in report ? this.#inFlight.get(report.id) : undefined;
    if (!prediction) return this.#deliver(report);
    this.#inFlight.delete(prediction.id);
    if (report.type === "read" && report.batches.length > 0) prediction.result = report;
    if (prediction.waiter) this.#serve(prediction, prediction.waiter);
    else if (!prediction.result || !this.#unclaimed.has(prediction)) this.#discard(prediction);
  }

  onWrite({ ops, ticket }: WriteBatch): void {
    for (const op of ops) {
      if (!removesData(op) && op.type !== "remove" && op.type !== "aborted") continue;
      const { key } = op;
      this.#changing.set(key, ticket);
      for (const prediction of this.#unclaimed) if (prediction.key === key) this.#discard(prediction);
      for (const [id, { read }] of this.#watched) if (read.key === key) this.#watched.delete(id);
    }
  }

  onCommitted(committed: Ticket): void {
    for (const [key, ticket] of this.#changing) if (ticket <= committed) this.#changing.delete(key);
  }

  expire(): void {
    this.#isExpiryScheduled = false;
    for (const prediction of this.#unclaimed) {
      if (prediction.isOld) this.#discard(prediction);
      prediction.isOld = true;
    }
    this.#scheduleExpiry();
  }

  #serve(prediction: Prediction, { id, key, spec }: Read): void {
    const { result } = prediction;
    if (result) {
      for (const { bytes } of result.batches) holdMemory(bytes.buffer, spec.holds);
      this.#deliver({ ...result, id });
    } else this.#ports.read(id, key, spec);
    this.#discard(prediction);
  }

  #deliver(report: DiskReport): void {
    const watched = "id" in report ? this.#watched.get(report.id) : undefined;
    if (watched) {
      this.#watched.delete(watched.read.id);
      if (report.type === "read") this.#predict(watched.read, report, watched.isSequential);
    }
    this.#ports.report(report);
  }

  #predict({ key, spec: previous }: Read, { batches }: ReadReport, isStarted: boolean): void {
    if (Math.max(this.#unclaimed.size, this.#inFlight.size) >= PREDICTIONS_MAX) return;
    const sizeBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
    if (sizeBytes < READ_BYTES_MIN || sizeBytes > READ_BYTES_MAX) return;
    const from = Offset(batches.at(-1)!.meta.lastOffset + 1);
    if (from >= previous.upTo) return;
    const id = this.#nextId++;
    const spec = { ...previous, from, holds: new MemoryHolds() };
    const prediction: Prediction = { id, key, spec, isStarted, isOld: false, result: null, waiter: null };
    this.#unclaimed.add(prediction);
    this.#scheduleExpiry();
    if (!isStarted) return;
    this.#inFlight.set(id, prediction);
    this.#ports.read(id, key, spec);
  }

  #discard(prediction: Prediction): void {
    this.#unclaimed.delete(prediction);
    prediction.spec.holds?.release();
  }

  #scheduleExpiry(): void {
    if (this.#isExpiryScheduled || this.#unclaimed.size === 0) return;
    this.#isExpiryScheduled = true;
    this.#ports.scheduleExpiry();
  }
}

/** The log may have grown since the prediction. */
function canServe(predicted: ReadSpec, { from, upTo, maxBytes, includesAborted, joinsBatches }: ReadSpec): boolean {
  return (
    predicted.from === from &&
    predicted.upTo <= upTo &&
    predicted.maxBytes === maxBytes &&
    predicted.includesAborted === includesAborted &&
    predicted.joinsBatches === joinsBatches
  );
}
