/** Waits for starting processes as long as they make progress (UW1 to UW3). */
import { CpuMeter, type CpuUse, isStarved } from "../cpu-meter.ts";

const CHECK_INTERVAL_MS = 1_000;
const BUSY_SHARE_MIN = 0.2;
const STALL_MS = 60_000;
const TOTAL_MAX_MS = 600_000;

export interface StartupWatchOptions {
  /** The processes that are not ready yet. */
  readonly pids: () => readonly (number | null)[];
  readonly stallMs?: number;
  readonly meterOf?: (pid: number) => { read(): CpuUse };
}

export class StartupWatch {
  /** Resolves if the start has failed, with a text that follows the name of a process. */
  readonly expired: Promise<string>;
  readonly #timer: NodeJS.Timeout;

  constructor({ pids, stallMs = STALL_MS, meterOf = (pid) => new CpuMeter(pid) }: StartupWatchOptions) {
    const { promise, resolve } = Promise.withResolvers<string>();
    this.expired = promise;
    let meters = new Map<number, { read(): CpuUse }>();
    let totalMs = 0;
    let idleMs = 0;
    this.#timer = setInterval(() => {
      const starting = pids().filter((pid) => pid !== null);
      const uses = Array.from(meters.values(), (meter) => meter.read());
      const hasProgress = starting.length < meters.size || uses.some(isBusy);
      meters = new Map(starting.map((pid) => [pid, meters.get(pid) ?? meterOf(pid)]));
      totalMs += CHECK_INTERVAL_MS;
      idleMs = hasProgress ? 0 : idleMs + CHECK_INTERVAL_MS;
      if (idleMs < stallMs && totalMs < TOTAL_MAX_MS) return;
      this.stop();
      const cause = idleMs < stallMs ? slownessOf(uses) : `it has made no progress for ${stallMs / 1000} s`;
      resolve(`is not ready after ${totalMs / 1000} s: ${cause}`);
    }, CHECK_INTERVAL_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}

function isBusy({ ranMs, waitedMs, isInIo }: CpuUse): boolean {
  return isInIo || ranMs + waitedMs >= BUSY_SHARE_MIN * CHECK_INTERVAL_MS;
}

function slownessOf(uses: readonly CpuUse[]): string {
  if (uses.some(({ isInIo }) => isInIo)) return "it is waiting for the disk";
  return uses.some(isStarved) ? "the machine is short of CPU time" : "it is still busy";
}
