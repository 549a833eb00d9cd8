/** Samples the resource usage of each cluster process: memory from /proc, and the rest from its metrics. */
import { readdirSync } from "node:fs";
import type { RunningCluster } from "../fixtures/cluster.ts";
import { gatewayPid, ownMemoryBytes } from "../fixtures/process-memory.ts";
import { keptBytes } from "./kept-memory.ts";

export interface Watched {
  readonly name: string;
  readonly pid: number;
  readonly metrics: string;
}

const MIB = 2 ** 20;

/**
 * Figures in the order in which they are printed. `perHourMax`: what may be added in an hour; null: only told. Of `memory` much is garbage that nobody was in a hurry
 * to collect, and of `kept` nothing.
 */
const FIGURES = [
  { name: "kept", unit: "MiB", perHourMax: 1 },
  { name: "memory", unit: "MiB", perHourMax: 1 },
  { name: "heap", unit: "MiB", perHourMax: null },
  { name: "buffers", unit: "MiB", perHourMax: null },
  { name: "files", unit: "", perHourMax: 1 },
  { name: "timers", unit: "", perHourMax: 1 },
] as const;
export interface FigureFacts {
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

/** Those to look at: with garbage collected, what is kept is judged in place of the whole memory. */
export function figuresOf(looksAtKept: boolean): readonly FigureFacts[] {
  if (!looksAtKept) return FIGURES.filter(({ name }) => name !== "kept");
  return FIGURES.map((figure) => (figure.name === "memory" ? { ...figure, perHourMax: null } : figure));
}

/** Memory is all that the process has of its own: the heaps of its threads, buffers, SQLite's caches. */
export async function sample({ pid, metrics }: Watched, looksAtKept: boolean): Promise<Sample> {
  const text = await (await fetch(new URL("/metrics", metrics))).text();
  const metric = (name: string) => {
    const line = text.split("\n").find((each) => each.startsWith(`${name} `));
    if (line === undefined) throw new Error(`${metrics}/metrics does not include ${name}`);
    return Number(line.slice(name.length));
  };
  return {
    kept: looksAtKept ? (await keptBytes(pid)) / MIB : Number.NaN,
    memory: ownMemoryBytes(pid) / MIB,
    heap: metric("nodejs_heap_size_used_bytes") / MIB,
    buffers: metric("nodejs_external_memory_bytes") / MIB,
    files: readdirSync(`/proc/${pid}/fd`).length,
    timers: metric('nodejs_active_resources{type="Timeout"}'),
  };
}
