/** How many connections this process can hold. Running out of files or heap would also stop a broker in it. */
import { readFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";

export interface Capacity {
  readonly connectionsMax: number;
  /** For WebSockets, and for tails. It is lower, so that subscribers leave room for writes and health checks. */
  readonly subscribersMax: number;
  /** What sets the limit and how to raise it, for error messages. */
  readonly advice: string;
}

const CONNECTIONS_MAX = 50_000;
const SUBSCRIBER_SHARE = 0.9;
/** For log files and Kafka connections, but at most a quarter of the limit. */
const RESERVED_FILES = 2_000;
const HEAP_BYTES_PER_CONNECTION = 20 * 1024;

export function capacityFor(openFilesMax: number, heapBytesMax: number): Capacity {
  const limits = [
    { max: CONNECTIONS_MAX, advice: "add a gateway" },
    {
      max: openFilesMax - Math.min(RESERVED_FILES, openFilesMax / 4),
      advice: `raise the server's open-file limit of ${openFilesMax} (ulimit -n), or add a gateway`,
    },
    {
      max: heapBytesMax / HEAP_BYTES_PER_CONNECTION,
      advice: `raise the server's heap limit of ${Math.round(heapBytesMax / 2 ** 20)} MiB (--max-old-space-size), or add a gateway`,
    },
  ];
  const { max, advice } = limits.reduce((lowest, limit) => (limit.max < lowest.max ? limit : lowest));
  return { connectionsMax: Math.floor(max), subscribersMax: Math.floor(max * SUBSCRIBER_SHARE), advice };
}

let capacity: Capacity | undefined;

export function processCapacity(): Capacity {
  return (capacity ??= capacityFor(openFileLimit(), getHeapStatistics().heap_size_limit));
}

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
function openFileLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
