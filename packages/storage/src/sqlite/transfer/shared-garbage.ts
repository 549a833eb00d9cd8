/**
 * V8 ignores shared memory when it schedules garbage collection, so gigabytes of unused slabs could accumulate in a
 * thread that creates little other garbage. Each thread therefore counts the shared memory it receives and triggers
 * collections itself.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const MEBIBYTE = 1024 * 1024;
const LONG_LIVED_EVERY_BYTES = 128 * MEBIBYTE;
const SHORT_LIVED_EVERY_BYTES = 16 * MEBIBYTE;
/** Some short-lived memory survives minor collections, so a major one runs after this many bytes. */
const AGED_EVERY_BYTES = 512 * MEBIBYTE;
/** Exceeds the growth in external memory at which V8 starts a major collection. */
const PRESSURE_BYTES = 72 * MEBIBYTE;
/** Under light load, the byte thresholds take an hour to reach, so collections are also scheduled by time. */
export const COLLECTION_INTERVAL_MS = 30_000;
/** A thread that has worked for less than this share of an interval has little garbage, and skips some collections. */
const ACTIVE_SHARE_MIN = 0.01;
const IDLE_INTERVALS_MAX = 10;
/** The broker thread's heap can be large, so less memory than this does not justify a major collection there. */
const LONG_LIVED_MIN_BYTES = 8 * MEBIBYTE;

/**
 * Starts a major collection in the calling worker thread at a fixed interval, which takes a few milliseconds. A lightly
 * loaded worker otherwise never runs one. Its old generation then keeps growing, and each promoted reference to a slab
 * retains that whole slab. Once the thread is idle after its work, it also returns its free pages to the system.
 */
export function collectPeriodically(intervalMs = COLLECTION_INTERVAL_MS): void {
  let collectedAt = performance.eventLoopUtilization();
  let intervals = 0;
  let hasFreePages = true;
  setInterval(() => {
    const { active: activeMs } = performance.eventLoopUtilization(collectedAt);
    const isIdle = activeMs < ++intervals * intervalMs * ACTIVE_SHARE_MIN;
    if (isIdle && hasFreePages)
      (collect ??= findCollect())?.({ type: "major", execution: "sync", flavor: "last-resort" });
    hasFreePages = !isIdle;
    if (isIdle && intervals < IDLE_INTERVALS_MAX) return;
    collectedAt = performance.eventLoopUtilization();
    intervals = collectAll();
  }, intervalMs).unref();
}

/** The same schedule for a thread that never returns to its event loop, and therefore runs no timers. */
export class PolledCollection {
  readonly #collect: () => number;
  #collectedAtMs: number;

  constructor(nowMs: number, startCollection = collectAll) {
    this.#collectedAtMs = nowMs;
    this.#collect = startCollection;
  }

  poll(nowMs: number): void {
    if (nowMs - this.#collectedAtMs < COLLECTION_INTERVAL_MS) return;
    this.#collectedAtMs = nowMs;
    this.#collect();
  }
}

/** For long-lived memory, such as a log's cached batches, which only a major collection frees. */
export class LongLivedGarbage {
  readonly #collect: () => number;
  #bytes = 0;
  #collectedAtMs = performance.now();

  constructor(startCollection = collectAll) {
    this.#collect = startCollection;
  }

  /** Counts shared memory that this thread has allocated. */
  record(sizeBytes: number): void {
    this.#bytes += sizeBytes;
    if (this.#bytes < LONG_LIVED_MIN_BYTES) return;
    const nowMs = performance.now();
    if (this.#bytes < LONG_LIVED_EVERY_BYTES && nowMs - this.#collectedAtMs < COLLECTION_INTERVAL_MS) return;
    this.#collectedAtMs = nowMs;
    this.#bytes = this.#collect();
  }
}

/**
 * For short-lived memory. A minor collection scans only the young generation and takes a tenth of the time of a major
 * one.
 */
export class ShortLivedGarbage {
  readonly #agedEveryBytes: number;
  #bytes = 0;
  #agedBytes = 0;

  /** A major collection runs every `agedEveryBytes`. Lower it for a thread with a small heap and long queues. */
  constructor(agedEveryBytes = AGED_EVERY_BYTES) {
    this.#agedEveryBytes = agedEveryBytes;
  }

  /** Counts shared memory that this thread has received or allocated. */
  record(sizeBytes: number): void {
    this.#bytes += sizeBytes;
    if (this.#bytes < SHORT_LIVED_EVERY_BYTES) return;
    this.#agedBytes += this.#bytes;
    this.#bytes = 0;
    if (this.#agedBytes < this.#agedEveryBytes && collectYoung()) return;
    this.#agedBytes = collectAll();
  }
}

/**
 * Starts a concurrent major collection by allocating a large buffer, which is free because its pages are never touched.
 * Returns 0, computed from the buffer so that the bundler cannot remove the allocation.
 */
function collectAll(): number {
  return new ArrayBuffer(PRESSURE_BYTES).byteLength - PRESSURE_BYTES;
}

type Collect = (options: { type: "minor" | "major"; execution: "sync"; flavor?: "last-resort" }) => void;
let collect: Collect | null = null;

/** Runs a minor collection. Returns false if `gc` is unavailable. */
export function collectYoung(): boolean {
  collect ??= findCollect();
  collect?.({ type: "minor", execution: "sync" });
  return collect !== null;
}

/**
 * V8 exposes `gc` to contexts created while the flag is set. The flag is cleared immediately, because the code cache is
 * valid only for unchanged flags. Returns null if another thread cleared it first; the next call retries.
 */
function findCollect(): Collect | null {
  setFlagsFromString("--expose-gc");
  const found = runInNewContext("globalThis.gc") as Collect | undefined;
  setFlagsFromString("--no-expose-gc");
  return found ?? null;
}
