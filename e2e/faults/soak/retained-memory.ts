/** Measures what a cluster's processes retain after garbage collection, through a probe that they preload. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { anonymousMemoryBytes } from "../../fixtures/system/process-memory.ts";
import type { Retained } from "./memory-probe.ts";

/** Long enough to write a heap snapshot. */
const REPORT_TIMEOUT_MS = 120_000;

export interface RetainedMemory extends Retained {
  /** Anonymous memory outside the main thread's heap and buffers: worker threads, SQLite and the C library. */
  readonly nativeBytes: number;
}

/** Writes the probe into `dir`, and returns the environment variables with which a cluster preloads it. */
export function installProbe(dir: string): Record<string, string> {
  // As TypeScript, the probe would load Node's type stripper into every measured thread.
  const probe = pathToFileURL(join(dir, "probe.mjs"));
  writeFileSync(probe, stripTypeScriptTypes(readFileSync(join(import.meta.dirname, "memory-probe.ts"), "utf8")));
  return { MEMORY_PROBE_DIR: dir, NODE_OPTIONS: `--import=${probe.href}` };
}

/** Makes the process collect its garbage and report. */
export async function retainedMemory(dir: string, pid: number): Promise<RetainedMemory> {
  const path = join(dir, `${pid}.json`);
  process.kill(pid, "SIGUSR2");
  const text = await waitFor(() => readFile(path, "utf8"), {
    what: `process ${pid} to report its memory`,
    timeoutMs: REPORT_TIMEOUT_MS,
  });
  rmSync(path);
  const retained = JSON.parse(text) as Retained;
  return { ...retained, nativeBytes: anonymousMemoryBytes(pid) - retained.heapBytes - retained.bufferBytes };
}
