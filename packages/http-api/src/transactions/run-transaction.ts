/**
 * Atomically writes records to several topics and commits group offsets under one transactional id. If any part is
 * rejected, the transaction is aborted and consumers with `isolation=committed` never see it.
 */
import { httpProblem, kafkaProblem, type Problem } from "@vitrine/api";
import { errorFromCode, errorInfo } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { ApiKey, newTxnOffsetCommitRequest, type TxnOffsetCommitResponse } from "@vitrine/protocol/types";
import type { AddressedEnvelope } from "../body/envelope.ts";
import {
  fail,
  addOffsetsToTransaction,
  addPartitionsToTransaction,
  coordinatorCall,
  isPassing,
  byTopic,
  stableOffsets,
  type MemberIdentity,
  notCommitted,
  recordBytesMax,
  type NewRecord,
  batchRoom,
  type Producer,
  recordCheck,
  within,
} from "@vitrine/kafka-client";
import type { TopicMaker } from "../produce/auto-create.ts";
import { partitionFor } from "../produce/write-options.ts";
import type { OffsetOfGroup, TransactionBody } from "./transaction-body.ts";
import type { TransactionalProducer, TransactionalProducers } from "@vitrine/kafka-client";
import { untilReadable } from "./until-readable.ts";
import { foreseenProblem, ProblemError, refuse } from "../problem-error.ts";
import { problemOf } from "../failure-problems.ts";

/** Markers take some milliseconds; with a leader away, until there is another. */
const SETTLED_MS = 10_000;

export interface TransactionServices {
  readonly engine: Engine;
  readonly producer: Producer;
  readonly topics: TopicMaker;
  readonly producers: TransactionalProducers;
}

/** Where records went. */
export interface WrittenRange {
  readonly topic: string;
  readonly partition: number;
  readonly first_offset: number;
  readonly last_offset: number;
}

/** The records of one partition, in the order of the body. */
interface Part {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly records: readonly NewRecord[];
}

export interface TransactionTerms {
  /** In whose name the offsets of a group are committed; the others are in nobody's, which the coordinator always takes. */
  readonly members: ReadonlyMap<string, MemberIdentity>;
  readonly timeoutMs: number;
  /** Whether the caller is still there: asked last before the commit. */
  readonly isWanted: () => boolean;
}

/** Gives where the records are, once all of it counts. Fails with a problem, and then nothing does, unless the problem says that this is not known. */
export async function runTransaction(
  services: TransactionServices,
  { records, offsets }: Pick<TransactionBody, "records" | "offsets">,
  { members, timeoutMs, isWanted }: TransactionTerms,
): Promise<readonly WrittenRange[]> {
  const parts = await partsOf(services, records, timeoutMs);
  const { engine, producers } = services;
  const ranges = await producers.lend(async (producer) => {
    let written: readonly WrittenRange[];
    try {
      await addPartitionsToTransaction(
        engine,
        producer,
        parts.map(({ topic, partition }) => ({ topic: topic.name, partition })),
      );
      const writes = parts.map((part) => writePart(services, producer, part, timeoutMs));
      // Also where one is refused: what arrived after the abort would be open for ever at brokers that let it in.
      await Promise.allSettled(writes);
      written = (await Promise.all(writes)).flat();
      for (const [group, of] of Map.groupBy(offsets, (offset) => offset.group))
        await commitOffsets(services.engine, producer, { groupId: group, member: members.get(group), offsets: of });
      // Who gave up begins again from the offsets that count: the same work must not count behind its back.
      if (!isWanted()) refuse(callerGone());
    } catch (error) {
      // Where the abort does not get through either, the transaction's timeout does the same.
      await producers.end(producer, false).catch(() => {});
      const problem = foreseenProblem(error);
      throw problem === null ? error : new ProblemError(aborted(problem));
    }
    await producers.end(producer, true);
    return written;
  });
  // The caller may read either next, to go on from there. It is committed, whatever becomes of this.
  const settled = Array.from(
    Map.groupBy(offsets, (offset) => offset.group),
    ([group, of]) => stableOffsets(engine, group, { only: byTopic(of), isWanted: within(SETTLED_MS) }),
  );
  await Promise.allSettled([...settled, untilReadable(engine, ranges)]);
  return ranges;
}

async function partsOf(
  { producer, topics }: TransactionServices,
  records: readonly AddressedEnvelope[],
  timeoutMs: number,
): Promise<readonly Part[]> {
  const parts: Part[] = [];
  for (const [name, envelopes] of Map.groupBy(records, (record) => record.topic)) {
    const topic = await topics.topicFor(name, timeoutMs);
    const check = recordCheck(topic);
    for (const { record, pointer } of envelopes) {
      const failure = check(record);
      if (failure) refuse({ ...problemOf(failure), detail: `${pointer}: ${failure.message}; nothing was written` });
    }
    const byPartition = Map.groupBy(envelopes, ({ record, partition }) =>
      partitionFor(producer, topic, record, partition),
    );
    for (const [partition, of] of byPartition)
      parts.push({ topic, partition, records: of.map(({ record }) => record) });
  }
  return parts;
}

async function writePart(
  { producer }: TransactionServices,
  { transactionalId, producerId, producerEpoch }: TransactionalProducer,
  { topic, partition, records }: Part,
  timeoutMs: number,
): Promise<WrittenRange[]> {
  const delivery = { topic, partition, acks: "all", timeoutMs } as const;
  const written: WrittenRange[] = [];
  let baseSequence = 0;
  for (const batch of batchesOf(records, batchRoom(topic))) {
    const outcome = await producer.sendAs(
      { transactionalId, producerId, producerEpoch, baseSequence },
      delivery,
      batch,
    );
    if (!outcome.ok) fail(outcome.failure);
    const { firstOffset } = outcome;
    written.push({
      topic: topic.name,
      partition,
      first_offset: firstOffset,
      last_offset: firstOffset + batch.length - 1,
    });
    baseSequence += batch.length;
  }
  return written;
}

function* batchesOf(records: readonly NewRecord[], bytesMax: number): Iterable<readonly NewRecord[]> {
  let from = 0;
  let bytes = 0;
  for (const [index, record] of records.entries()) {
    const size = recordBytesMax(record);
    if (index > from && bytes + size > bytesMax) {
      yield records.slice(from, index);
      from = index;
      bytes = 0;
    }
    bytes += size;
  }
  yield records.slice(from);
}

interface GroupCommit {
  readonly groupId: string;
  readonly member: MemberIdentity | undefined;
  readonly offsets: readonly OffsetOfGroup[];
}

async function commitOffsets(
  engine: Engine,
  producer: TransactionalProducer,
  { groupId, member, offsets }: GroupCommit,
): Promise<void> {
  await addOffsetsToTransaction(engine, producer, groupId);
  const { transactionalId, producerId, producerEpoch } = producer;
  const topics = Array.from(
    Map.groupBy(offsets, ({ topic }) => topic),
    ([name, of]) => ({
      name,
      partitions: of.map(({ partition, offset }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: -1,
        committedMetadata: "",
      })),
    }),
  );
  const body = newTxnOffsetCommitRequest({
    transactionalId,
    groupId,
    producerId,
    producerEpoch,
    topics,
    ...(member && { memberId: member.memberId, generationId: member.generation, groupInstanceId: member.instanceId }),
  });
  const codesOf = (reply: TxnOffsetCommitResponse) =>
    reply.topics.flatMap(({ name, partitions }) => partitions.map((row) => ({ ...row, name })));
  const answer = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.TxnOffsetCommit,
    body,
    errorOf: (reply) => codesOf(reply).find((row) => isPassing(errorFromCode(row.errorCode).name))?.errorCode ?? 0,
  });
  const refused = codesOf(answer.body).find((row) => row.errorCode !== 0);
  if (!refused) return;
  const { name: error } = errorFromCode(refused.errorCode);
  const place = `${refused.name}-${refused.partitionIndex}`;
  // A client that speaks Kafka would ask for fresh metadata and try again; here the name is the caller's own.
  if (error === "UNKNOWN_TOPIC_OR_PARTITION")
    refuse(
      kafkaProblem(error, `group ${groupId} cannot commit an offset for ${place}: the partition does not exist`, {
        retriable: false,
        group: groupId,
      }),
    );
  if (member) {
    const at = { topic: refused.name, partition: refused.partitionIndex };
    fail(notCommitted(error, { group: groupId, member: member.member }, at));
  }
  refuse(
    kafkaProblem(error, `the offset of ${place} for group ${groupId}: ${errorInfo(error).message}`, { group: groupId }),
  );
}

function callerGone(): Problem {
  const detail = "the client disconnected before the commit";
  return httpProblem({ status: 408, slug: "caller-gone", title: "Client disconnected", detail, retriable: true });
}

function aborted(problem: Problem): Problem {
  return {
    ...problem,
    detail: `${problem.detail.replace(/\.$/, "")}; the transaction was aborted and nothing was committed`,
    side_effects: "none",
  };
}

/** A request that would be taken for one that may be repeated. */
export function refuseIdempotencyKey(): never {
  return refuse(
    httpProblem({
      status: 422,
      slug: "invalid-parameter",
      title: "Invalid parameter",
      detail: "Idempotency-Key is not supported for transactions: a repeated request is a new transaction",
      hint: "commit your consumed offsets in the same transaction, so that a retry resumes after them",
    }),
  );
}
