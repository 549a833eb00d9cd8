/** Tells one reader which of its partitions are unavailable (AV3 to AV5). */
import type { RequestContext } from "../../options.ts";
import type { ReaderState } from "../reader/reader-state.ts";
import { isUnavailable, PROBE_INTERVAL_MS } from "./leader-probes.ts";

type AvailabilityContext = Pick<RequestContext, "tails"> & Partial<Pick<RequestContext, "faults">>;

export interface AvailabilityListener {
  readsPartition(topic: string, partition: number): boolean;
  readerOf?(topic: string): ReaderState | undefined;
  /** Called after each change, with all of the topic's unavailable partitions. */
  onAvailability(topic: string, unavailable: readonly number[]): void;
}

/** Returns a function that stops watching. */
export function watchAvailability(
  { tails, faults }: AvailabilityContext,
  topic: string,
  listener: AvailabilityListener,
): () => void {
  /** The reported partitions, each with the end that it had when it returned. */
  let reported: Map<number, number> | undefined;
  return tails.all.probesOf(tails).watch(topic, (partitions, isAnyUnavailable) => {
    const hasOutage = faults?.hasHttpOutage === true;
    if (!reported?.size && !hasOutage && !isAnyUnavailable) return;
    const [before, reader] = [reported, listener.readerOf?.(topic)];
    // Otherwise a batch that was fetched but not sent would count as read.
    reader?.peek();
    const positions = reader?.source ? reader.positions() : undefined;
    reported = new Map();
    for (const [partition, state] of partitions.entries()) {
      if (!listener.readsPartition(topic, partition)) continue;
      const end = Math.min(before?.get(partition) ?? 0, state.end);
      if (hasOutage || isUnavailable(state)) reported.set(partition, Infinity);
      else if ((positions?.get(partition)?.offset ?? end) < end) reported.set(partition, end);
    }
    const unavailable = [...reported.keys()];
    if (unavailable.join() !== [...(before?.keys() ?? [])].join()) listener.onAvailability(topic, unavailable);
  });
}

/** Runs a long poll, whose signal fires when a partition is unavailable. Also returns those partitions, by topic. */
export async function pollWhileAvailable<Result>(
  context: AvailabilityContext,
  { topics, readsPartition }: { topics: readonly string[]; readsPartition: AvailabilityListener["readsPartition"] },
  poll: (signal: AbortSignal) => Promise<Result>,
) {
  const [unavailable, ended] = [new Map<string, readonly number[]>(), new AbortController()];
  const onAvailability = (topic: string, partitions: readonly number[]) =>
    partitions.length > 0 ? unavailable.set(topic, partitions) : unavailable.delete(topic);
  const stops = topics.map((topic) => watchAvailability(context, topic, { readsPartition, onAvailability }));
  // Not at once, so that the other partitions are read, and a loop of polls is not a busy one.
  const timer = setInterval(() => unavailable.size > 0 && ended.abort(), PROBE_INTERVAL_MS);
  try {
    return { result: await poll(ended.signal), unavailable };
  } finally {
    clearInterval(timer);
    for (const stop of stops) stop();
  }
}
