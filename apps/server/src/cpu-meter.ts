/** Measures how long a process runs, and how long it waits for a CPU. */
import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";

export interface CpuUse {
  /** The sum over all threads. */
  readonly ranMs: number;
  /** The longest time that one thread was runnable without a CPU. */
  readonly waitedMs: number;
  /** A thread is blocked in I/O right now. */
  readonly isInIo: boolean;
}

/** Only Linux has these figures. Elsewhere the wait is estimated from the load average, which is 0 on Windows. */
export class CpuMeter {
  readonly #pid: number;
  #threads: ReadonlyMap<string, CpuUse>;
  #readAtMs = performance.now();

  constructor(pid: number) {
    this.#pid = pid;
    this.#threads = threadsOf(pid);
  }

  /** The use since the previous call, or since the meter was created. */
  read(): CpuUse {
    const [before, elapsedMs] = [this.#threads, performance.now() - this.#readAtMs];
    this.#threads = threadsOf(this.#pid);
    this.#readAtMs += elapsedMs;
    const use = { ranMs: 0, waitedMs: 0, isInIo: false };
    if (this.#threads.size === 0)
      return { ...use, waitedMs: elapsedMs * Math.max(0, 1 - availableParallelism() / loadavg()[0]!) };
    for (const [id, now] of this.#threads) {
      use.ranMs += now.ranMs - (before.get(id)?.ranMs ?? 0);
      use.waitedMs = Math.max(use.waitedMs, now.waitedMs - (before.get(id)?.waitedMs ?? 0));
      use.isInIo ||= now.isInIo;
    }
    return use;
  }
}

/** Short waits occur on any machine. */
const STARVED_WAIT_MS_MIN = 100;

export function isStarved({ ranMs, waitedMs }: CpuUse): boolean {
  return waitedMs > Math.max(ranMs, STARVED_WAIT_MS_MIN);
}

/** The broker's `cpuWaitedMs` port. A thread that is blocked in I/O points to the disk, however busy the CPUs are. */
export function ownCpuWait(): () => number {
  let meter: CpuMeter | undefined;
  return () => {
    const { waitedMs, isInIo } = (meter ??= new CpuMeter(process.pid)).read();
    return isInIo ? 0 : waitedMs;
  };
}

function threadsOf(pid: number): ReadonlyMap<string, CpuUse> {
  const threads = new Map<string, CpuUse>();
  const dir = `/proc/${pid}/task`;
  for (const id of unlessMissing(() => readdirSync(dir)) ?? [])
    unlessMissing(() => {
      const [ranNs = 0, waitedNs = 0] = readFileSync(`${dir}/${id}/schedstat`, "latin1").split(" ").map(Number);
      const stat = readFileSync(`${dir}/${id}/stat`, "latin1");
      // The state follows the thread's name, which may contain parentheses.
      const isInIo = stat[stat.lastIndexOf(")") + 2] === "D";
      threads.set(id, { ranMs: ranNs / 1e6, waitedMs: waitedNs / 1e6, isInIo });
    });
  return threads;
}

/** The thread may have exited, or the system may have no such file. */
function unlessMissing<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch {
    return null;
  }
}
