/** Samples the resource usage of each cluster process: memory from /proc, and the rest from its metrics. */
import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { gatewayPid, anonymousMemoryBytes, residentBytes } from "../../fixtures/system/process-memory.ts";
import { retainedMemory } from "./retained-memory.ts";

export interface Watched {
  readonly name: string;
  readonly pid: number;
  readonly metrics: string;
}

const MIB = 2 ** 20;
const METRICS_TIMEOUT_MS = 20_000;
/** Together they outlast the gateway's unused tails, and meet its periodic polls in different phases. */
const READINGS_AT_REST = 12;
const READING_INTERVAL_MS = 630;

/**
 * The figures, in output order. `perHourMax` is the permitted growth, or null if the figure is only reported. `memory`
 * is anonymous resident memory, including uncollected garbage. `resident` adds file pages, such as Node's code, which
 * the kernel loads and evicts at will. `kept` is the main thread's objects and buffers after a garbage collection,
 * and `objects` leaves out the buffers, which rise and fall with retention. `native` is the anonymous memory outside
 * the main thread's heap and buffers. `heap` and `buffers` are the main thread's, with garbage.
 */
const FIGURES = [
  { name: "kept", unit: "MiB", perHourMax: 1 },
  { name: "objects", unit: "MiB", perHourMax: 1 },
  { name: "native", unit: "MiB", perHourMax: null },
  { name: "memory", unit: "MiB", perHourMax: 1 },
  { name: "resident", unit: "MiB", perHourMax: null },
  { name: "heap", unit: "MiB", perHourMax: null },
  { name: "buffers", unit: "MiB", perHourMax: null },
  { name: "threads", unit: "", perHourMax: null },
  { name: "files", unit: "", perHourMax: 1 },
  { name: "timers", unit: "", perHourMax: 1 },
] as const;
export interface FigureSpec {
  readonly name: Figure;
  readonly unit: string;
  readonly perHourMax: number | null;
}
export type Figure = (typeof FIGURES)[number]["name"];
export type Sample = Readonly<Record<Figure, number>>;

export function processesOf(cluster: RunningCluster): Watched[] {
  const brokers = cluster.ready.brokers.map(({ id, pid, http }) => ({ name: `broker ${id}`, pid, metrics: http }));
  return [...brokers, { name: "gateway", pid: gatewayPid(cluster), metrics: cluster.url }];
}

/** With `--kept`, the limit applies to retained memory instead of total memory. */
export function figuresOf(measuresKept: boolean): readonly FigureSpec[] {
  if (!measuresKept) return FIGURES.filter(({ name }) => !["kept", "objects", "native"].includes(name));
  return FIGURES.map((figure) => (figure.name === "memory" ? { ...figure, perHourMax: null } : figure));
}

/** For a paused load. Files and timers are the lowest of several readings, because a leaked one is part of each. */
export async function sampleAtRest(watched: Watched, probeDir: string): Promise<Sample> {
  const readings: Sample[] = [];
  while (readings.push(await sample(watched, null)) < READINGS_AT_REST) await sleep(READING_INTERVAL_MS);
  const lowest = (figure: Figure) => Math.min(...readings.map((reading) => reading[figure]));
  return { ...(await sample(watched, probeDir)), files: lowest("files"), timers: lowest("timers") };
}

/** Rejects if the process has exited or does not respond. Without `probeDir`, it forces no garbage collection. */
export async function sample({ pid, metrics }: Watched, probeDir: string | null): Promise<Sample> {
  const signal = AbortSignal.timeout(METRICS_TIMEOUT_MS);
  const text = await (await fetch(new URL("/metrics", metrics), { signal })).text();
  const metric = (name: string) => {
    const line = text.split("\n").find((each) => each.startsWith(`${name} `));
    if (line === undefined) throw new Error(`${metrics}/metrics does not include ${name}`);
    return Number(line.slice(name.length));
  };
  const retained = probeDir === null ? null : await retainedMemory(probeDir, pid);
  return {
    kept: retained === null ? Number.NaN : (retained.objectBytes + retained.bufferBytes) / MIB,
    objects: retained === null ? Number.NaN : retained.objectBytes / MIB,
    native: retained === null ? Number.NaN : retained.nativeBytes / MIB,
    memory: anonymousMemoryBytes(pid) / MIB,
    resident: residentBytes(pid) / MIB,
    heap: metric("nodejs_heap_size_used_bytes") / MIB,
    buffers: metric("nodejs_external_memory_bytes") / MIB,
    threads: readdirSync(`/proc/${pid}/task`).length,
    files: readdirSync(`/proc/${pid}/fd`).length,
    timers: metric('nodejs_active_resources{type="Timeout"}'),
  };
}
