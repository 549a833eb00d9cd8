/**
 * Finds the partition count with which an earlier attempt of a request was written (IK1, IK2).
 *
 * A leader recognizes a retry only if it gets the same batch again. After a topic has gained partitions, the same keys
 * hash to other partitions, whose leaders have never seen the request.
 */
import { partitionKey } from "@vitrine/core";
import { Admin, type CallerIdentity, fail, failureOf, isStoredBatch, type NewRecord } from "@vitrine/kafka-client";
import { pollUntil, UNAVAILABLE_MS, WITHDRAWN } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { WriteOptions } from "./write-options.ts";

const REQUEST_MS_MAX = 5_000;

interface Attempt {
  readonly topic: TopicInfo;
  readonly identity: CallerIdentity;
  readonly options: WriteOptions;
  /** The request's batches by partition, if the topic had this many partitions. */
  readonly batchesFor: (partitionCount: number) => ReadonlyMap<number, readonly NewRecord[]>;
}

/** The counts with which an attempt that the leaders still remember may have been written, newest first. */
export function earlierCounts({ growths = [] }: TopicInfo): number[] {
  return growths.flatMap(({ fromCount, producersExpireMs }) => (Date.now() < producersExpireMs ? fromCount : []));
}

/** The present count, unless a leader has stored a batch that only an earlier count explains. */
export async function countOfAttempt(engine: Engine, attempt: Attempt): Promise<number> {
  const { topic, identity, batchesFor } = attempt;
  const stored = await storedStates(engine, attempt);
  if (stored.length === 0) return topic.partitions.length;
  const count = [topic.partitions.length, ...earlierCounts(topic)].find((candidate) => {
    const batches = batchesFor(candidate);
    return stored.every(({ partition, ...state }) => isStoredBatch(state, batches.get(partition) ?? []));
  });
  if (count !== undefined) return count;
  const reason = { kind: "identity-reused", name: identity.name } as const;
  const details = { topic: topic.name, partition: stored[0]!.partition, reason };
  return fail(failureOf("OUT_OF_ORDER_SEQUENCE_NUMBER", `the key ${identity.name} was already used`, details));
}

/** What each partition that knows the request's producer id has stored last. */
async function storedStates(engine: Engine, { topic, identity, options }: Attempt) {
  const { timeoutMs, shouldWithdraw } = options;
  const all = topic.partitions.map(({ partition }) => ({ topic: topic.name, partition }));
  const startMs = performance.now();
  let wasUnavailable = false;
  const describeAll = async () => {
    const found = await new Admin(engine).describeProducers(
      all,
      Math.min(timeoutMs, REQUEST_MS_MAX),
      identity.producerId,
    );
    wasUnavailable ||= found.size < all.length;
    if (wasUnavailable && performance.now() - startMs >= UNAVAILABLE_MS && shouldWithdraw?.() === true) fail(WITHDRAWN);
    return found.size === all.length ? found : null;
  };
  const described = await pollUntil(describeAll, { timeoutMs, wakeOn: engine });
  if (described === null) {
    const message =
      `nothing was written within ${timeoutMs} ms: ${topic.name} has gained partitions, so all of them must be ` +
      "available to check for an earlier attempt with this Idempotency-Key";
    fail(failureOf("LEADER_NOT_AVAILABLE", message, { topic: topic.name, sideEffects: "none" }));
  }
  return all.flatMap(({ partition }) =>
    described
      .get(partitionKey(topic.name, partition))!
      .producers.map(({ producerEpoch: epoch, lastSequence }) => ({ partition, epoch, lastSequence })),
  );
}
