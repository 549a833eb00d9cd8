/**
 * Atomically writes records to several topics and commits group offsets under one transactional id. If any part is
 * rejected, the transaction is aborted and consumers with `isolation=committed` never see it.
 */
import {
  expectedProblem,
  httpProblem,
  type Problem,
  ProblemError,
  problemOf,
  rejectAs,
  rejectRequest,
  throwProblem,
} from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { AddressedEnvelope } from "../../body/envelope.ts";
import {
  Admin,
  awaitPartitions,
  batchCapacity,
  byTopic,
  fail,
  KafkaError,
  type NewRecord,
  type Producer,
  recordCheck,
  splitBySize,
} from "@vitrine/kafka-client";
import { type MemberIdentity, notCommitted } from "../../groups/member-identity.ts";
import type { TopicAutoCreator } from "../produce/auto-create.ts";
import { partitionFor } from "../produce/write-options.ts";
import { needsPlan, planPlacement, type PlacementCaller } from "../placement/placement-plan.ts";
import type { ProducerPool } from "./producer-pool.ts";
import type { OffsetOfGroup, TransactionBody } from "./transaction-body.ts";
import { untilReadable, type WrittenRange } from "./until-readable.ts";

/** Markers take a few milliseconds, or as long as a leader election. */
const SETTLED_MS = 10_000;

export interface TransactionServices {
  readonly engine: Engine;
  readonly producer: Producer;
  readonly topics: TopicAutoCreator;
  readonly producers: ProducerPool;
  readonly caller: PlacementCaller;
}

/** The records of one partition, in the order of the body. */
interface Part {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly records: readonly NewRecord[];
}

export interface TransactionTerms {
  /** The member that commits each group's offsets. A group that is not listed must have no members. */
  readonly members: ReadonlyMap<string, MemberIdentity>;
  readonly timeoutMs: number;
  readonly writerName: string;
  /** Whether the caller is still connected; checked just before the commit. */
  readonly isWanted: () => boolean;
}

/** Resolves after the commit. After a failure nothing is committed, unless the problem reports an unknown outcome. */
export async function runTransaction(
  services: TransactionServices,
  { records, offsets }: Pick<TransactionBody, "records" | "offsets">,
  { members, timeoutMs, writerName, isWanted }: TransactionTerms,
): Promise<readonly WrittenRange[]> {
  const parts = await partsOf(services, records, timeoutMs);
  const { engine, producers } = services;
  const ranges = await producers.lend(async (producer) => {
    let written: readonly WrittenRange[];
    try {
      const writes = parts.map((part) => writePart(producer, part, timeoutMs, writerName));
      // Waits for all writes even if one fails: on older brokers, a batch that arrives after the abort leaves a hanging
      // transaction.
      await Promise.allSettled(writes);
      written = (await Promise.all(writes)).flat();
      for (const [group, of] of Map.groupBy(offsets, (offset) => offset.group)) {
        await sendOffsets(producer, group, members.get(group), of);
        if (!members.has(group)) await requireNoMembers(engine, group);
      }
      // A caller that gave up restarts from the committed offsets, so this work must not be committed too.
      if (!isWanted()) throwProblem(callerGone());
    } catch (error) {
      // If the abort fails too, the transaction times out instead.
      await producer.abortTransaction().catch(() => {});
      const problem = expectedProblem(error);
      throw problem === null ? error : new ProblemError(aborted(problem));
    }
    await producer.commitTransaction();
    return written;
  });
  // The caller may read the offsets or the records next. The commit stands even if this wait fails.
  const settled = Array.from(
    Map.groupBy(offsets, (offset) => offset.group),
    ([group, of]) => new Admin(engine).fetchStableOffsets(group, { only: byTopic(of), timeoutMs: SETTLED_MS }),
  );
  await Promise.allSettled([...settled, untilReadable(engine, ranges)]);
  return ranges;
}

async function partsOf(
  { producer, topics, caller }: TransactionServices,
  records: readonly AddressedEnvelope[],
  timeoutMs: number,
): Promise<readonly Part[]> {
  const parts: Part[] = [];
  for (const [name, envelopes] of Map.groupBy(records, (record) => record.topic)) {
    const wanted = envelopes.map(({ partition }) => partition);
    const topic = await awaitPartitions(caller.services.engine, await topics.topicFor(name, timeoutMs), wanted);
    const check = recordCheck(topic);
    for (const { record, pointer } of envelopes) {
      const failure = check(record);
      if (failure)
        throwProblem({ ...problemOf(failure), detail: `${pointer}: ${failure.message}; nothing was written` });
    }
    const placed = needsPlan(caller.services, topic, envelopes)
      ? (await planPlacement(caller, topic, envelopes, { timeoutMs })).apply(envelopes)
      : envelopes;
    const byPartition = Map.groupBy(placed, ({ record, partition }) =>
      partitionFor(producer, topic, record, partition),
    );
    for (const [partition, of] of byPartition)
      parts.push({ topic, partition, records: of.map(({ record }) => record) });
  }
  return parts;
}

/** The timeout applies to each batch. */
async function writePart(
  producer: Producer,
  { topic, partition, records }: Part,
  timeoutMs: number,
  writerName: string,
) {
  const written: WrittenRange[] = [];
  for (const batch of splitBySize(records, batchCapacity(topic))) {
    const outcome = await producer.send({ topic, partition, acks: "all", timeoutMs, writerName }, batch);
    if (!outcome.ok) fail(outcome.failure);
    const first = outcome.firstOffset;
    written.push({ topic: topic.name, partition, first_offset: first, last_offset: first + batch.length - 1 });
  }
  return written;
}

async function sendOffsets(
  producer: Producer,
  group: string,
  member: MemberIdentity | undefined,
  offsets: readonly OffsetOfGroup[],
): Promise<void> {
  try {
    await producer.sendOffsets(offsets, { groupId: group, ...member });
  } catch (thrown) {
    if (!(thrown instanceof KafkaError)) throw thrown;
    const { error, message, topic, partition } = thrown.failure;
    if (topic === undefined || partition === undefined) throw thrown;
    // A Kafka client would refresh its metadata and retry, but here the caller chose the name.
    if (error === "UNKNOWN_TOPIC_OR_PARTITION") {
      const detail = `group ${group} cannot commit an offset for ${topic}-${partition}: the partition does not exist`;
      rejectAs(error, detail, { retriable: false, group });
    }
    if (member) fail(notCommitted(error, { group, member: member.member }, { topic, partition }));
    rejectAs(error, message, { group });
  }
}

/**
 * A coordinator accepts transactional offsets without a member at any time, even for partitions that a member is
 * processing. Call this after the offsets were sent: a member that joins later waits for them and starts there, whereas
 * one that joined between an earlier check and the offsets would process the same records again.
 */
async function requireNoMembers(engine: Engine, group: string): Promise<void> {
  const found = await new Admin(engine).findGroup(group);
  if (found === null || found.members.length === 0) return;
  const detail = `group ${group} has members, and only the owner of a partition may commit its offset`;
  const hint = `name the member that read the records, as in "members":${JSON.stringify({ [group]: "m1" })}`;
  rejectAs("NON_EMPTY_GROUP", detail, { group, hint });
}

function callerGone(): Problem {
  const detail = "the client disconnected before the commit";
  return httpProblem("caller-gone", detail);
}

function aborted(problem: Problem): Problem {
  return {
    ...problem,
    detail: `${problem.detail.replace(/\.$/, "")}; the transaction was aborted and nothing was committed`,
    side_effects: "none",
  };
}

/** Ignoring the header would suggest that the request is safe to repeat. */
export function rejectIdempotencyKey(): never {
  return rejectRequest(
    "invalid-parameter",
    "Idempotency-Key is not supported for transactions: a repeated request is a new transaction",
    { hint: "commit your consumed offsets in the same transaction, so that a retry resumes after them" },
  );
}
