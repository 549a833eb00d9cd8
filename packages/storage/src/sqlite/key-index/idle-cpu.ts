/** Measures the host's idle CPU capacity, which other nodes and programs may also need. */
import { type CpuInfo, cpus } from "node:os";

/** The shortest measurement window. The operating system counts CPU time in steps of 10 ms. */
const WINDOW_MS = 100;

export class IdleCpu {
  readonly #times: () => readonly Pick<CpuInfo, "times">[];
  #idleMs = 0;
  #allMs = 0;
  #share = 0;

  constructor(times: () => readonly Pick<CpuInfo, "times">[] = cpus) {
    this.#times = times;
    this.idleShare();
    // Discard the first measurement, which covers the time since boot.
    this.#share = 0;
  }

  /**
   * The idle share, from 0 to 1, in the last complete window. It is 0 before the first, and 1 without CPU statistics.
   */
  idleShare(): number {
    const processors = this.#times();
    if (processors.length === 0) return 1;
    let [idleMs, allMs] = [0, 0];
    for (const { times } of processors) {
      idleMs += times.idle;
      allMs += times.user + times.nice + times.sys + times.idle + times.irq;
    }
    if (allMs - this.#allMs < WINDOW_MS * processors.length) return this.#share;
    this.#share = (idleMs - this.#idleMs) / (allMs - this.#allMs);
    this.#idleMs = idleMs;
    this.#allMs = allMs;
    return this.#share;
  }
}
