import type { QueueDetail, QueueList, QueueSummary } from "@vitrine/api";
import { HttpClient } from "@vitrine/live-client";
import { sessionFetch } from "../../access/session.ts";
import { root } from "../../url/root.ts";
import { readTagged } from "../../rest/read-tagged.ts";
import { type Polled, usePolled } from "../../rest/use-polled.ts";

/** Invalidating this key refreshes everything that is shown about queues. */
export const QUEUES_KEY = ["queues"] as const;
/** The number of jobs in each table. */
export const LISTED_MAX = 100;

export function queuePath(queue: string): string {
  return `/queues/${encodeURIComponent(queue)}`;
}

/** The server sums over the topics that the user may describe. Without any, its zeros do not mean an empty queue. */
export function withMeasuredCounts<Queue extends QueueSummary>(queue: Queue): Queue {
  if (queue.topics.length > 0) return queue;
  const open = { lag: null, waiting: null, in_flight: null, delayed: null, oldest_age_ms: null };
  return { ...queue, ...open, accepted: null, failed: null, failed_attempts: null, lost: null };
}

/** The preview of an action on a queue: its current counts and settings. */
export function queuePreview(queue: string) {
  const read = async (signal: AbortSignal) => {
    const { data, unchanged } = await readTagged<QueueDetail>(queuePath(queue), signal);
    return { ...withMeasuredCounts(data), unchanged };
  };
  return { key: [queue], read };
}

interface ListedQueues extends QueueList {
  /** A group coordinator did not respond, so queues may be missing. */
  readonly isPartial: boolean;
}

/** The first page of the queues, with current counts. */
export function useQueueList(): Polled<ListedQueues> {
  return usePolled([...QUEUES_KEY, "list"], (signal) => listQueues("", signal));
}

/** For links to the queues whose names start with `prefix`. It polls rarely. */
export function useQueueNames(prefix = ""): readonly Pick<QueueSummary, "queue" | "topics">[] | undefined {
  const read = (signal: AbortSignal) => listQueues(prefix, signal);
  return usePolled([...QUEUES_KEY, "names", prefix], read, ({ isPartial }) => !isPartial).last?.data.data;
}

async function listQueues(prefix: string, signal: AbortSignal): Promise<ListedQueues> {
  let isPartial = false;
  const client = new HttpClient({
    baseUrl: root,
    async fetch(input, init) {
      const response = await sessionFetch(input, init);
      isPartial = response.headers.has("vitrine-unavailable");
      return response;
    },
  });
  const query = { prefix: prefix || undefined, partial: 1 };
  const list = await client.json<QueueList>("GET", "/queues", { query, signal });
  return { ...list, data: list.data.map(withMeasuredCounts), isPartial };
}
