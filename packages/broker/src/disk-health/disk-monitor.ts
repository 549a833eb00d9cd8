/** Decides from periodic samples whether this node's disk has a fault (DH1 to DH4). It does no I/O. */
import type { DiskFault } from "@vitrine/core";

export interface DiskSample {
  /** Identifies the oldest unfinished write; null if there is none. */
  readonly oldestWrite: number | null;
  readonly oldestRead: number | null;
  /** Reads that failed with an I/O error since the last successful read. */
  readonly failedReads: number;
  readonly isNearlyFull: boolean;
}

const SAMPLES_PER_TIMEOUT = 10;
/** These are multiples of the stall timeout. Reads get longer, because a read may first have to start a thread. */
const READ_TIMEOUTS = 2;
const RECOVERY_TIMEOUTS_MIN = 2;
const RECOVERY_TIMEOUTS_MAX = 16;
const RELAPSE_TIMEOUTS = 120;

/** Measures how long the same operation has been the oldest unfinished one. */
class Wait {
  id: number | null = null;
  #sinceMs = 0;

  durationMs(id: number | null, nowMs: number): number {
    if (id === null || id !== this.id) this.#sinceMs = nowMs;
    this.id = id;
    return nowMs - this.#sinceMs;
  }
}

export class DiskMonitor {
  readonly #stallMs: number;
  readonly #write = new Wait();
  readonly #read = new Wait();
  #sampledMs: number;
  /** A clock that does not advance while the process is paused (DH2). */
  #runningMs = 0;
  #failedReads = 0;
  #failures: { readonly firstMs: number; lastMs: number } | null = null;
  #activeFault: DiskFault | null = null;
  #recoveringFrom: DiskFault | null = null;
  #lastFaultMs = -Infinity;
  #recoveryTimeouts = RECOVERY_TIMEOUTS_MIN;

  constructor(stallMs: number, nowMs: number) {
    this.#stallMs = stallMs;
    this.#sampledMs = nowMs;
  }

  /** The fault that the last sample showed. */
  get activeFault(): DiskFault | null {
    return this.#activeFault;
  }

  /** The active fault, or the one whose recovery period has not ended. */
  get fault(): DiskFault | null {
    return this.#activeFault ?? this.#recoveringFrom;
  }

  /** An idle, healthy disk needs no timer. */
  get nextDeadlineMs(): number {
    const isIdle = this.#write.id === null && this.#read.id === null && this.#failures === null && this.fault === null;
    return isIdle ? Infinity : this.#sampledMs + this.#stallMs / SAMPLES_PER_TIMEOUT;
  }

  sample(sample: DiskSample, nowMs: number): void {
    const stallMs = this.#stallMs;
    this.#runningMs += Math.min(nowMs - this.#sampledMs, stallMs / SAMPLES_PER_TIMEOUT);
    this.#sampledMs = nowMs;
    const writeMs = this.#write.durationMs(sample.oldestWrite, this.#runningMs);
    const readMs = Math.max(this.#read.durationMs(sample.oldestRead, this.#runningMs), this.#failingMs(sample));
    const ioFault = writeMs >= stallMs ? "stalled" : readMs >= READ_TIMEOUTS * stallMs ? "unreadable" : null;
    this.#activeFault = ioFault ?? (sample.isNearlyFull ? "full" : null);
    const quietMs = nowMs - this.#lastFaultMs;
    if (ioFault !== null) {
      if (quietMs >= RELAPSE_TIMEOUTS * stallMs) this.#recoveryTimeouts = RECOVERY_TIMEOUTS_MIN;
      else if (this.#recoveringFrom === null)
        this.#recoveryTimeouts = Math.min(2 * this.#recoveryTimeouts, RECOVERY_TIMEOUTS_MAX);
      this.#recoveringFrom = ioFault;
      this.#lastFaultMs = nowMs;
    } else if (quietMs >= this.#recoveryTimeouts * stallMs && Math.max(writeMs, readMs) < stallMs / 2)
      this.#recoveringFrom = null;
  }

  /** The duration of the current series of failed reads. It also ends when nothing is read any more. */
  #failingMs({ failedReads }: DiskSample): number {
    const nowMs = this.#runningMs;
    const hasEnded = failedReads < this.#failedReads || nowMs - (this.#failures?.lastMs ?? nowMs) > this.#stallMs;
    if (hasEnded) this.#failures = null;
    if (failedReads > this.#failedReads) (this.#failures ??= { firstMs: nowMs, lastMs: nowMs }).lastMs = nowMs;
    this.#failedReads = failedReads;
    return this.#failures === null ? 0 : this.#failures.lastMs - this.#failures.firstMs;
  }
}
