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
/** So that a disk fault on an overloaded machine is still found. */
const DISK_SHARE_MIN = 0.1;

/** The monitor's clocks. */
interface Times {
  wallMs: number;
  /** Does not advance while the process is paused (DH2). */
  runningMs: number;
  /** Advances while a thread waits for a CPU during a slow operation (DH2). */
  starvedMs: number;
}

/** Measures how long the same operation has been the oldest unfinished one. */
class Wait {
  id: number | null = null;
  readonly #now: Readonly<Times>;
  readonly #since: Times = { wallMs: 0, runningMs: 0, starvedMs: 0 };

  constructor(now: Readonly<Times>) {
    this.#now = now;
  }

  get wallMs(): number {
    return this.#now.wallMs - this.#since.wallMs;
  }

  get runningMs(): number {
    return this.#now.runningMs - this.#since.runningMs;
  }

  /** The part for which the disk is responsible. */
  get diskMs(): number {
    const { runningMs } = this;
    return Math.max(runningMs - (this.#now.starvedMs - this.#since.starvedMs), runningMs * DISK_SHARE_MIN);
  }

  isStarved(timeoutMs: number): boolean {
    return this.wallMs >= timeoutMs && this.diskMs < this.wallMs / 2;
  }

  observe(id: number | null): void {
    if (id === null || id !== this.id) {
      this.#since.wallMs = this.#now.wallMs;
      this.#since.runningMs = this.#now.runningMs;
      this.#since.starvedMs = this.#now.starvedMs;
    }
    this.id = id;
  }
}

export class DiskMonitor {
  readonly #stallMs: number;
  readonly #cpuWaitedMs: () => number;
  readonly #now: Times = { wallMs: 0, runningMs: 0, starvedMs: 0 };
  readonly #write = new Wait(this.#now);
  readonly #read = new Wait(this.#now);
  /** null while no operation is slow. */
  #cpuMeasuredMs: number | null = null;
  #isStarved = false;
  #failedReads = 0;
  #failures: { readonly firstMs: number; lastMs: number } | null = null;
  #activeFault: DiskFault | null = null;
  #recoveringFrom: DiskFault | null = null;
  #lastFaultMs = -Infinity;
  #recoveryTimeouts = RECOVERY_TIMEOUTS_MIN;

  /** `cpuWaitedMs` returns the wait for a CPU since its previous call. */
  constructor(stallMs: number, nowMs: number, cpuWaitedMs = () => 0) {
    this.#stallMs = stallMs;
    this.#now.wallMs = nowMs;
    this.#cpuWaitedMs = cpuWaitedMs;
  }

  /** An operation is overdue, but the process was paused or short of CPU time for much of it. */
  get isStarved(): boolean {
    return this.#isStarved;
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
    return isIdle ? Infinity : this.#now.wallMs + this.#stallMs / SAMPLES_PER_TIMEOUT;
  }

  sample(sample: DiskSample, nowMs: number): void {
    const stallMs = this.#stallMs;
    const [write, read] = [this.#write, this.#read];
    this.#now.runningMs += Math.min(nowMs - this.#now.wallMs, stallMs / SAMPLES_PER_TIMEOUT);
    this.#now.wallMs = nowMs;
    write.observe(sample.oldestWrite);
    read.observe(sample.oldestRead);
    this.#measureCpuWait(nowMs);
    // A fault ends when the operation does, and not because the machine has become busy since.
    const writeMs = this.#activeFault === "stalled" ? write.runningMs : write.diskMs;
    const readMs = Math.max(this.#activeFault === "unreadable" ? read.runningMs : read.diskMs, this.#failingMs(sample));
    const ioFault = writeMs >= stallMs ? "stalled" : readMs >= READ_TIMEOUTS * stallMs ? "unreadable" : null;
    this.#activeFault = ioFault ?? (sample.isNearlyFull ? "full" : null);
    this.#isStarved = ioFault === null && (write.isStarved(stallMs) || read.isStarved(READ_TIMEOUTS * stallMs));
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

  /** Measuring costs system calls, so it starts only when an operation is slow. */
  #measureCpuWait(nowMs: number): void {
    const intervalMs = this.#stallMs / SAMPLES_PER_TIMEOUT;
    if (Math.max(this.#write.wallMs, this.#read.wallMs) < intervalMs) this.#cpuMeasuredMs = null;
    else if (nowMs - (this.#cpuMeasuredMs ?? -Infinity) >= intervalMs) {
      const waitedMs = this.#cpuWaitedMs();
      // The first result covers the time before this operation.
      if (this.#cpuMeasuredMs !== null) this.#now.starvedMs += waitedMs;
      this.#cpuMeasuredMs = nowMs;
    }
  }

  /** The duration of the current series of failed reads. It also ends when nothing is read any more. */
  #failingMs({ failedReads }: DiskSample): number {
    const nowMs = this.#now.runningMs;
    const hasEnded = failedReads < this.#failedReads || nowMs - (this.#failures?.lastMs ?? nowMs) > this.#stallMs;
    if (hasEnded) this.#failures = null;
    if (failedReads > this.#failedReads) (this.#failures ??= { firstMs: nowMs, lastMs: nowMs }).lastMs = nowMs;
    this.#failedReads = failedReads;
    return this.#failures === null ? 0 : this.#failures.lastMs - this.#failures.firstMs;
  }
}
