import { cpus } from "node:os";

function totalTimes(): { busyMs: number; idleMs: number } {
  const total = { busyMs: 0, idleMs: 0 };
  for (const { times } of cpus()) {
    total.busyMs += times.user + times.nice + times.sys + times.irq;
    total.idleMs += times.idle;
  }
  return total;
}

/** Returns a function that gives the share of all cores, from 0 to 1, that has been busy since this call. */
export function measureBusyShare(): () => number {
  const start = totalTimes();
  return () => {
    const end = totalTimes();
    const busyMs = end.busyMs - start.busyMs;
    return busyMs / Math.max(1, busyMs + end.idleMs - start.idleMs);
  };
}

/**
 * Returns a function that describes the CPU use since this call. It covers the whole machine, because detached clusters
 * are not counted as child processes. Near 100%, running more files at once cannot shorten a run.
 */
export function measureCpuUse(): () => string {
  const startBusyMs = totalTimes().busyMs;
  const busyShare = measureBusyShare();
  return () => {
    const busySeconds = Math.round((totalTimes().busyMs - startBusyMs) / 1000);
    return `${busySeconds} s, ${Math.round(100 * busyShare())}% of this machine's ${cpus().length} cores`;
  };
}
