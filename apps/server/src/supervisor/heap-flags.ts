import { availableParallelism } from "node:os";
import { getHeapStatistics, setFlagsFromString } from "node:v8";

/** Without this limit, V8 grows each semi-space to twice this size under load and rarely releases the memory. */
const SEMI_SPACE_MIB = 16;
/**
 * Heap growth over the live size that triggers a full collection. V8's default allows up to four times the live size.
 */
const HEAP_GROWTH_PERCENT = 50;
/** The newest Node known to accept `--heap-growing-percent`. */
const NODE_MAJOR_TESTED = 26;
/** Node's default number of threads for V8's compilers and garbage collector. */
const POOL_THREADS_MAX = 4;
/** A broker with a few topics stays below this size. */
const SMALL_HEAP_BYTES = 80 * 1024 * 1024;
const HEAP_CHECK_INTERVAL_MS = 1_000;
const HEAP_CHECKS_MAX = 30;

/** V8 flags for the command line of a cluster's processes. A young generation size in NODE_OPTIONS takes precedence. */
export function heapFlags(env: NodeJS.ProcessEnv, semiSpaceMib = SEMI_SPACE_MIB): readonly string[] {
  const isChosen = /--max[-_]semi[-_]space[-_]size/.test(env["NODE_OPTIONS"] ?? "");
  return isChosen ? [] : [`--max-semi-space-size=${semiSpaceMib}`];
}

/**
 * Leaves a core to the event loop. A new process compiles hundreds of functions during its first load, and on a small
 * machine those threads would delay its requests. A pool size in NODE_OPTIONS takes precedence.
 */
export function threadPoolFlags(env: NodeJS.ProcessEnv, cores = availableParallelism()): readonly string[] {
  const isChosen = /--v8[-_]pool[-_]size/.test(env["NODE_OPTIONS"] ?? "");
  return isChosen || cores > POOL_THREADS_MAX ? [] : [`--v8-pool-size=${Math.max(1, cores - 1)}`];
}

export function heapGrowthFlags(nodeVersion = process.versions.node): readonly string[] {
  return Number.parseInt(nodeVersion, 10) > NODE_MAJOR_TESTED ? [] : [`--heap-growing-percent=${HEAP_GROWTH_PERCENT}`];
}

/**
 * Call this once the process has started. With the flag, V8 rejects the precompiled code of Node's own modules, so
 * every thread compiles them again. V8 reads the flag after each full collection.
 */
export function limitHeapGrowth(): void {
  for (const flag of heapGrowthFlags()) setFlagsFromString(flag);
}

/**
 * For a broker, whose first load starts several threads. They start faster without the limit, so it is
 * postponed for a short time, unless the heap grows.
 */
export function limitHeapGrowthLater(limit = limitHeapGrowth, usedBytes = usedHeapBytes): void {
  let checks = 0;
  const check = () => {
    if (checks++ === HEAP_CHECKS_MAX || usedBytes() > SMALL_HEAP_BYTES) limit();
    else setTimeout(check, HEAP_CHECK_INTERVAL_MS).unref();
  };
  check();
}

const usedHeapBytes = () => getHeapStatistics().used_heap_size;
