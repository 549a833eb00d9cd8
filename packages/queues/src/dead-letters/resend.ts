/**
 * Resends the dead letters of Kafka Connect to their original topics, each once (QD11). Their progress is stored like a
 * queue's, with the dead-letter topic in the place of the queue, so all users and servers share it.
 */
import { type ResendReply, withSideEffects } from "@vitrine/api";
import { checkTopicName, isHiddenIn } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fail, isRecordFailure } from "@vitrine/kafka-client";
import { advance, isHandled } from "./handled.ts";
import { withRedriveLock } from "./lock.ts";
import { produceCopies } from "./produce.ts";
import { existingTopic, metadataOf, type PendingRange, pendingRanges, storeProgress } from "./progress.ts";
import { fetchAt, RETRY_MS } from "./read.ts";

const ERROR_PREFIX = "__connect.errors.";
const NOT_PENDING = "it was already resent, or no longer exists";

export interface LetterPosition {
  readonly partition: number;
  readonly offset: number;
}

/** A dry run, which reads no letter. */
export async function previewResend(
  engine: Engine,
  topic: TopicInfo,
  positions: readonly LetterPosition[],
): Promise<ResendReply> {
  const ranges = await rangesByPartition(engine, topic);
  const gone = positions.filter(({ partition, offset }) => !isPending(ranges.get(partition), offset));
  return { resent: positions.length - gone.length, skipped: gone.map((at) => ({ ...at, reason: NOT_PENDING })) };
}

/** Progress is stored after each letter, so a crash can repeat one and loses none. */
export function resendLetters(
  engine: Engine,
  topic: TopicInfo,
  positions: readonly LetterPosition[],
): Promise<ResendReply> {
  return withRedriveLock(engine, topic.name, async (renewLock) => {
    const ranges = await rangesByPartition(engine, topic);
    const reply: ResendReply = { resent: 0, skipped: [] };
    /** Returns why the letter was skipped, or null. */
    const resend = async ({ partition, offset }: LetterPosition): Promise<string | null> => {
      const before = ranges.get(partition);
      if (before === undefined || !isPending(before, offset)) return NOT_PENDING;
      const after = { ...before, ...advance(before, before.from, [offset]) };
      // As in QD5, nothing is written unless its progress can be stored.
      metadataOf(topic.name, topic, after);
      if (reply.resent === 0) await storeProgress(engine, topic.name, topic, before);
      await renewLock();
      const reason = await writeOriginal(engine, topic, { partition, offset });
      if (reason !== null) return reason;
      await withSideEffects("applied", storeProgress(engine, topic.name, topic, after));
      ranges.set(partition, after);
      return null;
    };
    for (const position of positions.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)) {
      const reason = await withSideEffects(reply.resent > 0 ? "applied" : "none", resend(position));
      if (reason === null) reply.resent++;
      else reply.skipped.push({ ...position, reason });
    }
    return reply;
  });
}

async function rangesByPartition(engine: Engine, topic: TopicInfo): Promise<Map<number, PendingRange>> {
  return new Map((await pendingRanges(engine, topic.name, topic, RETRY_MS)).map((range) => [range.partition, range]));
}

function isPending(range: PendingRange | undefined, offset: number): boolean {
  return range !== undefined && offset < range.to && !isHandled(range, offset);
}

/** Returns why the letter cannot be resent, or null once it has been. */
async function writeOriginal(engine: Engine, topic: TopicInfo, at: LetterPosition): Promise<string | null> {
  const { records } = await fetchAt(engine, { topic, ...at, bytes: 1, retryMs: RETRY_MS });
  const letter = records.find(({ offset }) => offset === at.offset);
  if (letter === undefined) return "it no longer exists";
  const header = (name: string) => {
    // A record that was a dead letter before has its earlier headers first.
    const value = letter.headers.findLast(({ key }) => key === ERROR_PREFIX + name)?.value ?? null;
    return value === null ? null : Buffer.from(value).toString();
  };
  const name = header("topic");
  if (name === null) return `it has no header ${ERROR_PREFIX}topic`;
  // Any producer can write these headers.
  const original = checkTopicName(name) !== null || isHiddenIn(engine, name) ? null : await existingTopic(engine, name);
  if (original === null) return `its original topic ${name.slice(0, 249)} is unknown or internal`;
  const partition = original.partitions.find((one) => String(one.partition) === header("partition"))?.partition;
  const headers = letter.headers.filter(({ key }) => !key.startsWith(ERROR_PREFIX));
  const record = {
    topic: name,
    ...(partition !== undefined && { partition }),
    key: letter.key,
    value: letter.value,
    headers,
  };
  const failure = (await produceCopies(engine, [record])).get(record);
  if (failure === undefined) return null;
  return isRecordFailure(failure) ? failure.message : fail(failure);
}
