/**
 * Writes records that hold state rather than changes. Duplicates are harmless, so a write whose response was lost is
 * retried.
 */
import { KafkaError, type NewRecord, type Producer } from "@vitrine/kafka-client";
import { pause } from "../thread/retry.ts";

type Delivery = Parameters<Producer["send"]>[0];

const WRITE_MS = 30_000;
const PAUSE_MS = 200;

/** Whether the same may go well later. */
export function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError && (error.failure.retriable || error.failure.sideEffects !== "none");
}

/** The same, for a topic that is created on demand or may come back: it can be missing for a while. */
export function isTransient(error: unknown): boolean {
  return isRetriable(error) || (error instanceof KafkaError && error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION");
}

/** As one batch; gives the offset of its first. Fails with a KafkaError where they are refused for good, or after half a minute. */
export async function writeWithRetries(
  producer: Producer,
  { topic, partition }: Pick<Delivery, "topic" | "partition">,
  records: readonly NewRecord[],
  signal: AbortSignal,
): Promise<number> {
  const deadline = performance.now() + WRITE_MS;
  for (;;) {
    const outcome = await producer.send({ topic, partition, acks: "all", timeoutMs: WRITE_MS }, records);
    if (outcome.ok) return outcome.firstOffset;
    const error = new KafkaError(outcome.failure);
    if (!isRetriable(error) || performance.now() >= deadline || signal.aborted) throw error;
    await pause(PAUSE_MS, signal);
  }
}
