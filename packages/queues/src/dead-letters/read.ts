/** Reads dead letters, and the jobs that they stand for. */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fail, fetchFromLeader, isBatchError, leaderOf, retry, unreadable } from "@vitrine/kafka-client";
import type { StoredRecord } from "@vitrine/protocol";
import { type DeadLetter, parseDeadLetter, withoutDeadLetterHeaders } from "./headers.ts";
import { type DeadLetterTarget, existingTopic, type OffsetRange } from "./progress.ts";

export const RETRY_MS = 10_000;
export const FETCH_BYTES = 1024 * 1024;
/** Bounds the memory for compressed batches. */
const FETCH_RECORDS = 5_000;
/** How far a producer's clock may be ahead of the clock that timestamps dead letters. */
const CLOCK_SKEW_MS = 60_000;

interface Read {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly offset: number;
  readonly bytes: number;
  readonly retryMs: number;
}

/** Returns the errors that concern only this offset, and throws the others. */
export function fetchAt(
  engine: Engine,
  { topic, partition, offset, bytes, retryMs }: Read,
  isolation: "committed" | "uncommitted" = "committed",
) {
  const attempt = async () => {
    const current = engine.topicById(topic.topicId) ?? topic;
    const outcome = await fetchFromLeader(engine, {
      topic: current,
      positions: new Map([[partition, { offset, epoch: -1 }]]),
      leader: leaderOf(engine, { topic: topic.name, partition }),
      waitMs: 0,
      bytes,
      recordsMax: FETCH_RECORDS,
      isolation,
    });
    const chunk = outcome.ok ? outcome.chunks[0] : undefined;
    const error = outcome.ok ? (chunk?.error ?? "LEADER_NOT_AVAILABLE") : outcome.reason;
    if (chunk !== undefined && (error === "NONE" || error === "OFFSET_OUT_OF_RANGE" || isBatchError(error)))
      return chunk;
    return fail(unreadable(engine, topic.name, partition, error, offset));
  };
  return retry(attempt, { timeoutMs: retryMs, wakeOn: engine });
}

/** The queue's dead letters from one fetch at the start of the range. `next` is `from` if nothing can be read now. */
export async function readDeadLetters(
  engine: Engine,
  queue: string,
  topic: TopicInfo,
  { partition, from, to }: OffsetRange,
  retryMs = RETRY_MS,
): Promise<{ readonly letters: readonly DeadLetter[]; readonly next: number }> {
  const chunk = await fetchAt(engine, { topic, partition, offset: from, bytes: FETCH_BYTES, retryMs });
  if (isBatchError(chunk.error)) fail(unreadable(engine, topic.name, partition, chunk.error, from, chunk.damaged));
  const letters = chunk.records.flatMap((record) =>
    record.offset < to ? (parseDeadLetter(queue, partition, record) ?? []) : [],
  );
  return { letters, next: Math.min(to, Math.max(from, chunk.next.offset, chunk.logStart)) };
}

/** The job as it was produced and the topic to which it returns, or why it cannot be redriven. */
export type RecoveredJob =
  | { readonly topic: TopicInfo; readonly job: Pick<StoredRecord, "key" | "value" | "headers"> }
  | { readonly error: string };

export async function recoverJob(engine: Engine, target: DeadLetterTarget, letter: DeadLetter): Promise<RecoveredJob> {
  const { record, source } = letter;
  const { partition, offset } = source;
  const isOwn = target.topics.some(({ name }) => name === source.topic);
  const topic = isOwn ? await existingTopic(engine, source.topic) : null;
  if (topic === null) return { error: `${source.topic.slice(0, 249)} is not a topic of queue ${target.queue}` };
  if (topic.partitions[partition] === undefined) return { error: `${topic.name} has no partition ${partition}` };
  const headers = withoutDeadLetterHeaders(record.headers);
  if (record.key !== null || record.value !== null || headers.length > 0) return { topic, job: { ...record, headers } };

  // A queue that reads uncommitted records delivers jobs beyond the last stable offset.
  const chunk = await fetchAt(engine, { topic, partition, offset, bytes: 1, retryMs: RETRY_MS }, "uncommitted");
  const original = chunk.records.find((candidate) => candidate.offset === offset);
  // Without a matching topic id, a record that is newer than its dead letter belongs to a recreated topic.
  if (original && (letter.topicId === topic.topicId || original.timestampMs <= record.timestampMs + CLOCK_SKEW_MS))
    return { topic, job: { ...original, headers: withoutDeadLetterHeaders(original.headers) } };
  const where = `offset ${offset} of ${topic.name}-${partition}`;
  return { error: `the dead letter has no copy of the job, and the job is no longer readable at ${where}` };
}
