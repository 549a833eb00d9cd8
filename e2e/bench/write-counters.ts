/** What a set of processes wrote, and how often their threads woke up, from /proc (Linux). */
import { readdirSync, readFileSync } from "node:fs";
import { cpuSecondsOf, secondsIn } from "./cpu-seconds.ts";

const COUNTERS = ["bytes", "diskBytes", "writeCalls", "wakeUps", "cpuSeconds", "jitSeconds"] as const;
export type WriteCounters = Record<(typeof COUNTERS)[number], number>;

/** The JVM's compiler threads, whose names the kernel truncates. */
const JIT_THREAD = /\(C[12] CompilerThre\)/;

/** Starts counting. The returned function gives the increase so far, summed over the processes. */
export function countWrites(pids: readonly number[]): () => WriteCounters {
  const before = readCounters(pids);
  // Per thread, because the counts of a thread disappear when it exits.
  return () =>
    sumCounters(
      Array.from(readCounters(pids), ([path, after]) =>
        eachCounter((name) => (after[name] ?? 0) - (before.get(path)?.[name] ?? 0)),
      ),
    );
}

export function sumCounters(all: readonly WriteCounters[]): WriteCounters {
  return eachCounter((name) => all.reduce((sum, counters) => sum + counters[name], 0));
}

/** Describes whether Apache Kafka's warm-up was long enough. Empty if Kafka did not run. */
export function describeJit(kafka: WriteCounters | undefined): string {
  if (kafka === undefined) return "";
  const percent = Math.round((100 * kafka.jitSeconds) / kafka.cpuSeconds);
  return ` After the warm-up, JIT compilation took ${percent} % of Kafka's CPU time.`;
}

function eachCounter(valueOf: (name: keyof WriteCounters) => number): WriteCounters {
  return Object.fromEntries(COUNTERS.map((name) => [name, valueOf(name)])) as WriteCounters;
}

/** By the directory of each process and thread. */
function readCounters(pids: readonly number[]): Map<string, Partial<WriteCounters>> {
  const counters = new Map<string, Partial<WriteCounters>>();
  for (const pid of pids) {
    const io = readFileSync(`/proc/${pid}/io`, "utf8");
    counters.set(`/proc/${pid}`, {
      bytes: field(io, "wchar"),
      diskBytes: field(io, "write_bytes"),
      writeCalls: field(io, "syscw"),
      cpuSeconds: cpuSecondsOf(pid) ?? Number.NaN,
    });
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const path = `/proc/${pid}/task/${thread}`;
      try {
        const stat = readFileSync(`${path}/stat`, "utf8");
        counters.set(path, {
          wakeUps: field(readFileSync(`${path}/status`, "utf8"), "voluntary_ctxt_switches"),
          jitSeconds: JIT_THREAD.test(stat) ? secondsIn(stat) : 0,
        });
      } catch {
        // The thread exited.
      }
    }
  }
  return counters;
}

function field(text: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1]);
}
