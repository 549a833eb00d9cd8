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
 * and `objects` leaves out the buffers. `native` is the anonymous memory outside
 * the main thread's heap and buffers. `heap` and `buffers` are the main thread's, with garbage.
 *
 * Two bounded parts swing with the last minutes' load by more than a soak may grow, so they are reported separately.
 * `kept` leaves out `cache`, the recent batches, and `files` leaves out `pooled`, the gateway's long-poll connections.
 * A buffer or socket that they have lost track of still counts.
 */
const FIGURES = [
  { name: "kept", unit: "MiB", perHourMax: 1 },
  { name: "objects", unit: "MiB", perHourMax: 1 },
  { name: "native", unit: "MiB", perHourMax: null },
  { name: "memory", unit: "MiB", perHourMax: 1 },
  { name: "resident", unit: "MiB", perHourMax: null },
  { name: "heap", unit: "MiB", perHourMax: null },
  { name: "buffers", unit: "MiB", perHourMax: null },
  { name: "cache", unit: "MiB", perHourMax: null },
  { name: "pooled", unit: "", perHourMax: null },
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

/**
 * Samples the processes by name. Rejects if one has exited or does not respond. `probeDir` is for a paused load, and
 * forces garbage collections. Files and timers are then the lowest of several readings, as a leaked one is in each.
 */
export async function sampleAll(watched: readonly Watched[], probeDir: string | null): Promise<Record<string, Sample>> {
  const readings: Sample[][] = [];
  if (probeDir !== null)
    while (readings.push(await readAll(watched, null)) < READINGS_AT_REST) await sleep(READING_INTERVAL_MS);
  const last = await readAll(watched, probeDir);
  return Object.fromEntries(
    watched.map(({ name }, at) => {
      const lowest = (figure: Figure) => Math.min(...[...readings, last].map((all) => all[at]![figure]));
      return [name, { ...last[at]!, files: lowest("files"), timers: lowest("timers") }];
    }),
  );
}

/** One at a time, because simultaneous collections on few cores pause every process for seconds. */
async function readAll(watched: readonly Watched[], probeDir: string | null): Promise<Sample[]> {
  const scrapes = [];
  for (const one of watched) scrapes.push(await scrape(one));
  const pools = [...scrapes.at(-1)!.text.matchAll(/^vitrine_poll_connections\{broker="(\d+)"\} (\d+)$/gm)];
  const samples: Sample[] = [];
  for (const [at, one] of watched.entries()) {
    const own = pools.filter(([, id]) => one.name === "gateway" || one.name === `broker ${id}`);
    const pooled = own.reduce((sum, [, , count]) => sum + Number(count), 0);
    const { text, files } = scrapes[at]!;
    let taken = await sample(one, text, probeDir);
    if (probeDir !== null) {
      // The cache evicts twice a minute, and may have done so between the scrape and the collection.
      const after = (await scrape(one)).text;
      if ((await sample(one, after, null)).cache !== taken.cache) taken = await sample(one, after, probeDir);
    }
    samples.push({ ...taken, pooled, files: files - pooled });
  }
  return samples;
}

async function scrape({ name, pid, metrics }: Watched): Promise<{ text: string; files: number }> {
  try {
    const response = await fetch(new URL("/metrics", metrics), { signal: AbortSignal.timeout(METRICS_TIMEOUT_MS) });
    return { text: await response.text(), files: readdirSync(`/proc/${pid}/fd`).length };
  } catch (cause) {
    throw new Error(`${name} (pid ${pid}) could not be sampled: ${String(cause)}`, { cause });
  }
}

async function sample({ name: process, pid, metrics }: Watched, text: string, probeDir: string | null) {
  const metric = (name: string) => {
    const line = text.split("\n").find((each) => each.startsWith(`${name} `));
    if (line === undefined) throw new Error(`${metrics}/metrics does not include ${name}`);
    return Number(line.slice(name.length));
  };
  const retained = probeDir === null ? null : await retainedMemory(probeDir, pid);
  const cacheBytes = process === "gateway" ? 0 : metric("vitrine_recent_batches_bytes");
  return {
    cache: cacheBytes / MIB,
    kept: retained === null ? Number.NaN : (retained.objectBytes + retained.bufferBytes - cacheBytes) / MIB,
    objects: retained === null ? Number.NaN : retained.objectBytes / MIB,
    native: retained === null ? Number.NaN : retained.nativeBytes / MIB,
    memory: anonymousMemoryBytes(pid) / MIB,
    resident: residentBytes(pid) / MIB,
    heap: metric("nodejs_heap_size_used_bytes") / MIB,
    buffers: metric("nodejs_external_memory_bytes") / MIB,
    threads: readdirSync(`/proc/${pid}/task`).length,
    timers: metric('nodejs_active_resources{type="Timeout"}'),
  };
}
