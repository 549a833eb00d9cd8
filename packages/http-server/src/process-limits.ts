/** What the operating system and V8 allow this process. */
import { readFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";

export function processHeapBytes(): number {
  const flags = [process.env["NODE_OPTIONS"] ?? "", ...process.execArgv].join(" ");
  return oldSpaceBytes(getHeapStatistics().heap_size_limit, flags);
}

/**
 * The heap for objects that live longer than a moment. V8 reports only a limit that includes the young generation: 320
 * MiB for --max-old-space-size=128. That generation has three semi-spaces, and by default at most 5% of the heap.
 */
export function oldSpaceBytes(heapLimitBytes: number, flags: string): number {
  const bytesOf = (space: string) => {
    const matches = flags.replaceAll("_", "-").matchAll(new RegExp(`--max-${space}-space-size=(\\d+)`, "g"));
    return Number(Array.from(matches).at(-1)?.[1] ?? 0) * 2 ** 20;
  };
  const youngBytes = 3 * bytesOf("semi") || Math.floor(heapLimitBytes / 20);
  return Math.min(bytesOf("old") || Infinity, heapLimitBytes - youngBytes);
}

/** Node has already raised the soft limit to the hard one. Infinity on systems without /proc. */
export function openFileLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
