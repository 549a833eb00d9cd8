/**
 * Produces a buffered body as one batch per partition. Each partition's records are written atomically, and the
 * response identifies the invalid records. If some partitions fail, the request fails, with a receipt for each record.
 */
import { ABSENT_VERSION, formatVersion, type Problem, ProblemError, problemOf, type ProducedRange } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { partitionOfKey } from "@vitrine/protocol";
import type { FastifyReply } from "fastify";
import type { Envelope } from "../body/envelope.ts";
import { type CallerIdentity, recordCheck } from "@vitrine/kafka-client";
import type { Acks, Failure, NewRecord, ProduceOutcome, Producer } from "@vitrine/kafka-client";
import { releaseCharge } from "@vitrine/http-server";
import type { WriteOutcome } from "../writing/conditions/conditional-writer.ts";
import { rejectParameter } from "./query.ts";
import type { PlacementPlan } from "../writing/placement/placement-plan.ts";
import { partlyStored } from "../writing/produce/incomplete-write.ts";
import { partitionFor, withDelay } from "../writing/produce/write-options.ts";
import type { WriteOptions } from "../writing/produce/write-options.ts";

export interface BufferedWrite {
  readonly topic: TopicInfo;
  readonly options: WriteOptions;
  readonly records: readonly Envelope[];
  /** If set, a repeated request writes nothing. */
  readonly identity: CallerIdentity | null;
  /** The partition count with which an earlier attempt has hashed the records (IK1). */
  readonly partitionCount?: number;
  /** Replaces the producer's method, for a conditional write. */
  readonly send?: (...call: Parameters<Producer["send"]>) => Promise<WriteOutcome>;
}

/** Sets the status and headers, and returns the response's body. */
export async function produceBatches(
  producer: Producer,
  reply: FastifyReply,
  write: BufferedWrite,
  plan?: PlacementPlan,
): Promise<object> {
  const { topic, options, identity } = write;
  const { acks, timeoutMs, writerName, shouldWithdraw } = options;
  const byPartition = groupByPartition(producer, write, plan);
  if (identity !== null) checkIdentity(identity, acks, byPartition.length);
  const check = recordCheck(topic);
  // Everything is checked before anything is sent, so that the corrected body can be sent again as a whole.
  const checked = byPartition.map(([partition, group]) => {
    const records = group.map(({ record }) => withDelay(record, options));
    const invalid = validateBatch(records, check);
    if (invalid !== null) throw new ProblemError({ ...problemOfGroup(group, invalid), records: write.records.length });
    return { partition, group, records };
  });
  const send = write.send ?? producer.send.bind(producer);
  const batches = checked.map(({ partition, group, records }) => {
    const delivery = { topic, partition, acks, timeoutMs, writerName, shouldWithdraw };
    const sent: Promise<WriteOutcome> = send(delivery, records, identity);
    return { partition, group, records, sent };
  });
  if (acks === "0") {
    // The records stay in memory until they are sent.
    releaseCharge(
      reply.request.raw,
      batches.map(({ sent }) => sent),
    );
    reply.code(202);
    return { topic: topic.name, accepted: write.records.length };
  }
  const outcomes = batches.length === 1 ? [await batches[0]!.sent] : await Promise.all(batches.map(({ sent }) => sent));

  const offsets: ProducedRange[] = [];
  const failures: (Problem & { records: number })[] = [];
  let isRepeat = true;
  for (let index = 0; index < batches.length; index++) {
    const { partition, group, records } = batches[index]!;
    const outcome = outcomes[index]!;
    isRepeat &&= outcome.ok && outcome.duplicate === true;
    if (!outcome.ok) failures.push({ ...problemOfGroup(group, outcome), records: records.length });
    else if (offsets.push(rangeOf(partition, records, outcome)) === 1)
      reply
        .header("vitrine-leader", String(outcome.leader))
        .header("vitrine-leader-epoch", String(outcome.leaderEpoch));
  }
  const first = outcomes[0]!;
  const isSingle = write.records.length === 1 && batches.length === 1;
  const version = isSingle ? versionOf(topic, batches[0]!.partition, batches[0]!.records, first) : undefined;
  const current = failures[0]?.current_version;
  const tag = version ?? (current === null ? ABSENT_VERSION : current);
  if (tag) reply.header("etag", `"${tag}"`);
  if (offsets.length === 0) throw new ProblemError(worst(failures));
  if (offsets.length > 1) offsets.sort((a, b) => a.partition - b.partition);
  if (failures.length > 0) {
    const results = batches.map(({ partition, group }, index) => {
      const outcome = outcomes[index]!;
      return { partition, group, result: outcome.ok ? outcome.firstOffset : problemOfGroup(group, outcome) };
    });
    throw new ProblemError({ ...partlyStored(write.records, results), offsets });
  }
  if (isRepeat) reply.header("idempotent-replayed", "true");
  if (write.records.length === 1 && !isRepeat) {
    const { partition, first_offset: offset } = offsets[0]!;
    reply.code(201).header("location", `/v1/topics/${topic.name}/partitions/${partition}/records/${offset}`);
  }
  return { topic: topic.name, offsets, version, duplicate: isRepeat || undefined };
}

export function groupByPartition(
  producer: Producer,
  { topic, identity, records: body, partitionCount = topic.partitions.length }: BufferedWrite,
  plan: PlacementPlan | undefined,
): (readonly [number, readonly Envelope[]])[] {
  const records = plan?.apply(body, partitionCount) ?? body;
  const partitionOf = ({ record, partition }: Envelope) =>
    identity !== null && partition === null && partitionCount > 0
      ? partitionOfKey(record.key ?? Buffer.from(identity.name), partitionCount)
      : partitionFor(producer, topic, record, partition);
  return records.length === 1 ? [[partitionOf(records[0]!), records]] : [...Map.groupBy(records, partitionOf)];
}

function checkIdentity(identity: CallerIdentity, acks: Acks, partitionCount: number): void {
  if (acks === "0")
    rejectParameter("?acks", "cannot be 0 for an idempotent write, because the response could not report a duplicate");
  if (identity.kind === "producer" && partitionCount > 1)
    rejectParameter(
      "Producer-Seq",
      `applies to one partition, but this body goes to ${partitionCount} partitions`,
      "specify the partition: POST .../partitions/0/records, or ?partition=0",
    );
}

type FailedProduce = ProduceOutcome & { readonly ok: false };

export function validateBatch(
  records: readonly NewRecord[],
  check: (record: NewRecord) => Failure | null,
): FailedProduce | null {
  if (records.every((record) => check(record) === null)) return null;
  const invalidRecords = records.flatMap((record, index) => {
    const failure = check(record);
    return failure === null ? [] : [{ index, failure }];
  });
  return { ok: false, failure: invalidRecords[0]!.failure, invalidRecords };
}

/** Maximum number of errors reported; the first usually shows what to fix. */
const ERRORS_MAX = 20;

export function problemOfGroup(group: readonly Envelope[], { failure, invalidRecords = [] }: FailedProduce): Problem {
  const problem = problemOf(failure);
  if (invalidRecords.length === 0 || group.length === 1) return problem;
  const errors = invalidRecords
    .slice(0, ERRORS_MAX)
    .map(({ index, failure: { message } }) => ({ pointer: group[index]!.pointer, detail: message }));
  const detail = `${errors[0]!.pointer}: ${problem.detail}; none of the ${group.length} records in its batch were written`;
  return { ...problem, detail, errors };
}

/** Of a write's only record, if that has a key and its leader has reported the epoch. */
export function versionOf(
  { topicId }: TopicInfo,
  planned: number,
  [record]: readonly NewRecord[],
  outcome: WriteOutcome,
) {
  if (!outcome.ok || outcome.batchEpoch === undefined || record!.key === null) return undefined;
  const { partition = planned, firstOffset: offset, batchEpoch: leaderEpoch } = outcome;
  return formatVersion({ topicId, partition, offset, leaderEpoch });
}

export function rangeOf(
  partition: number,
  records: readonly NewRecord[],
  outcome: WriteOutcome & { ok: true },
): ProducedRange {
  return {
    partition: outcome.partition ?? partition,
    first_offset: outcome.firstOffset,
    last_offset: outcome.firstOffset + records.length - 1,
    // The records of a duplicate request have the timestamps of its first attempt.
    timestamp: outcome.duplicate
      ? null
      : (outcome.logAppendTimeMs ?? outcome.timestampMs ?? records.at(-1)!.timestampMs),
  };
}

/** If all partitions failed, an unknown outcome takes precedence, so that clients do not retry by mistake. */
function worst(failures: readonly (Problem & { records: number })[]): Problem {
  const problem = failures.find(({ side_effects: effects }) => effects !== "none") ?? failures[0]!;
  // syslog-ng drops a record after three 504s, but retries a 503 until the outage ends.
  return problem.status === 504 && problem.side_effects === "none" ? { ...problem, status: 503 } : problem;
}
