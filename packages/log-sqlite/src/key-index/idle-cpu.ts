/** Measures the host's idle CPU capacity, which other nodes and programs may also need. */
import { type CpuInfo, cpus } from "node:os";

/** The system counts in steps of 10 ms, so a share of less time than this says nothing. */
const WINDOW_MS = 100;

export class IdleCpu {
  readonly #times: () => readonly Pick<CpuInfo, "times">[];
  #idleMs = 0;
  #allMs = 0;
  #share = 0;

  constructor(times: () => readonly Pick<CpuInfo, "times">[] = cpus) {
    this.#times = times;
    this.idleShare();
    // What was before somebody asked counts for nothing.
    this.#share = 0;
  }

  /** 0 to 1, since the last time that it was measured: a tenth of a second or more. 0 until then; 1 where the system does not say. */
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
