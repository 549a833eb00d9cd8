/** The CPU time of each broker thread during a workload. */
import { readdirSync, readFileSync } from "node:fs";
import { secondsIn } from "./cpu-seconds.ts";
import { type BenchRow, rounded } from "./result.ts";

export const THREADS_TITLE = "Broker CPU time by thread, in milliseconds per 1,000 records.";

/** Thread names, as truncated by the kernel, with their labels. */
const THREADS = [
  ["MainThread", "main thread: sockets, requests, replication"],
  ["vitrine storage", "storage thread: commits"],
  ["vitrine commit", "commit thread: staged commits"],
  ["vitrine reader", "readers: reads from disk"],
  ["vitrine checkpo", "checkpoints"],
  ["vitrine checks", "validation of compressed batches"],
  ["vitrine cleaner", "compaction and key index"],
  ["V8Worker", "compiler and garbage collector"],
] as const;
const OTHERS = "others";

/** Cumulative CPU seconds by kind of thread. Empty without /proc. */
export type ThreadSeconds = ReadonlyMap<string, number>;

export function readThreads(pids: readonly number[]): ThreadSeconds {
  const seconds = new Map<string, number>();
  for (const pid of pids)
    for (const task of tasksOf(pid)) {
      const name = /\((.*)\)/s.exec(task)?.[1];
      const kind = THREADS.find(([known]) => known === name)?.[1] ?? OTHERS;
      seconds.set(kind, (seconds.get(kind) ?? 0) + secondsIn(task));
    }
  return seconds;
}

/** Reads each thread's `stat`, and tolerates threads that exit meanwhile. */
function tasksOf(pid: number): string[] {
  const dir = `/proc/${pid}/task`;
  try {
    return readdirSync(dir).flatMap((id) => {
      try {
        return readFileSync(`${dir}/${id}/stat`, "utf8");
      } catch {
        return [];
      }
    });
  } catch {
    return [];
  }
}

/** One workload's CPU time and record count. */
export interface ThreadLoad {
  records: number;
  readonly seconds: Map<string, number>;
}

/** Adds the difference between two samples. */
export function addThreads(
  load: ThreadLoad,
  { before, after }: { readonly before: ThreadSeconds; readonly after: ThreadSeconds },
  records: number,
): void {
  load.records += records;
  for (const [kind, seconds] of after)
    load.seconds.set(kind, (load.seconds.get(kind) ?? 0) + Math.max(0, seconds - (before.get(kind) ?? 0)));
}

/** A row for each kind of thread, a column for each load. */
export function threadRows(byShape: ReadonlyMap<string, ThreadLoad>): BenchRow[] {
  return [...THREADS.map(([, kind]) => kind), OTHERS].flatMap((kind) => {
    const each = Array.from(byShape, ([shape, { records, seconds }]) => {
      const ms = ((seconds.get(kind) ?? 0) * 1_000) / (records / 1_000);
      return [shape, ms > 0 ? rounded(ms) : null] as const;
    });
    return each.every(([, ms]) => ms === null) ? [] : [{ shape: kind, figures: Object.fromEntries(each) }];
  });
}
