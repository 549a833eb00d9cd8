/** How many connections this process can hold. Running out of files or heap would also stop a broker in it. */
import { getHeapStatistics } from "node:v8";
import { openFileLimit } from "@vitrine/http-server/process-limits";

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
