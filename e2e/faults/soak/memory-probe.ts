/** Preloaded into a cluster's processes by `retained-memory.ts`. On SIGUSR2, a process writes what it retains. */
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { getHeapSpaceStatistics, setFlagsFromString, writeHeapSnapshot } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";

/** The main thread's retained resources. */
export interface Retained {
  /** Without machine code and bytecode, which grow while V8 optimizes. */
  readonly objectBytes: number;
  readonly codeBytes: number;
  readonly bufferBytes: number;
  /** Resident, including free space. */
  readonly heapBytes: number;
  readonly timers: number;
}

/** Node's own count includes the shared buffers that are only another thread's uncollected garbage. */
const shared = new Set<WeakRef<SharedArrayBuffer>>();

function trackSharedBuffers(): void {
  globalThis.SharedArrayBuffer = new Proxy(SharedArrayBuffer, {
    construct(target, args) {
      const buffer = Reflect.construct(target, args) as SharedArrayBuffer;
      shared.add(new WeakRef(buffer));
      return buffer;
    },
  });
}

function sharedBytes(): number {
  for (const buffer of shared) if (buffer.deref() === undefined) shared.delete(buffer);
  return shared.values().reduce((sum, buffer) => sum + buffer.deref()!.byteLength, 0);
}

async function report(path: string): Promise<void> {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  // Finalizers run between the collections.
  for (let pass = 0; pass < 2; pass++) {
    collect();
    await setImmediate();
  }
  // Nothing may allocate between the last collection and the measurement.
  collect();
  const spaces = getHeapSpaceStatistics();
  const usedBytes = (isCode: boolean) =>
    spaces.reduce(
      (sum, space) => sum + (/code|trusted/.test(space.space_name) === isCode ? space.space_used_size : 0),
      0,
    );
  const retained: Retained = {
    objectBytes: usedBytes(false),
    codeBytes: usedBytes(true),
    bufferBytes: process.memoryUsage().external + sharedBytes(),
    heapBytes: spaces.reduce((sum, space) => sum + space.physical_space_size, 0),
    timers: process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length,
  };
  if (existsSync(`${path}.heapsnapshot`)) writeHeapSnapshot(`${path}.heapsnapshot`);
  writeFileSync(`${path}.tmp`, JSON.stringify(retained));
  renameSync(`${path}.tmp`, `${path}.json`);
}

if (isMainThread) trackSharedBuffers();
if (isMainThread) process.on("SIGUSR2", () => void report(join(process.env["MEMORY_PROBE_DIR"]!, String(process.pid))));
