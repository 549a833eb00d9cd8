/** Lists the dead jobs that have not been redriven. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { sizeOf } from "@vitrine/kafka-client";
import { isHandled } from "./handled.ts";
import { type DeadLetter, withoutDeadLetterHeaders } from "./headers.ts";
import { type DeadLetterTarget, existingTopic, pendingRanges } from "./progress.ts";
import { readDeadLetters, recoverJob, RETRY_MS } from "./read.ts";

/** The list ends early when it reaches either limit. */
const BYTES_MAX = 16 * 1024 * 1024;
const DURATION_MAX_MS = 10_000;

/**
 * In the order of redrive: by partition, oldest first. Each record has the offset and timestamp of the dead letter, and
 * the key, value and headers of the job; those are empty if the job has no copy and is no longer in its topic.
 */
export async function listDeadJobs(engine: Engine, target: DeadLetterTarget, max: number): Promise<DeadLetter[]> {
  const topic = await existingTopic(engine, target.deadLetterTopic);
  if (topic === null) return [];
  const ranges = await pendingRanges(engine, target.queue, topic, RETRY_MS);
  const deadlineMs = performance.now() + DURATION_MAX_MS;
  const listed: DeadLetter[] = [];
  let bytes = 0;
  const isFull = () => listed.length >= max || bytes >= BYTES_MAX || performance.now() > deadlineMs;
  for (const range of ranges) {
    for (let { from } = range; from < range.to && !isFull();) {
      const { letters, next } = await readDeadLetters(engine, target.queue, topic, { ...range, from });
      for (const letter of letters) {
        if (isHandled(range, letter.record.offset)) continue;
        const recovered = await recoverJob(engine, target, letter);
        const { key, value, headers } = "job" in recovered ? recovered.job : letter.record;
        const record = { ...letter.record, key, value, headers: withoutDeadLetterHeaders(headers) };
        listed.push({ ...letter, record });
        bytes += sizeOf([record]);
        if (isFull()) break;
      }
      if (next === from) break;
      from = next;
    }
  }
  return listed;
}
