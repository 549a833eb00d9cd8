/**
 * Produces a buffered body as one batch per partition. Each partition's records are written atomically, and the
 * response identifies the invalid records.
 */
import type { Problem, ProducedRange } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { partitionOfKey } from "@vitrine/protocol";
import type { FastifyReply } from "fastify";
import type { Envelope } from "../body/envelope.ts";
import { type CallerIdentity, recordCheck } from "@vitrine/kafka-client";
import type { Acks, Failure, NewRecord, ProduceOutcome, Producer } from "@vitrine/kafka-client";
import { ProblemError, problemOf } from "@vitrine/operations";
import { rejectParameter } from "../http/query.ts";
import { partitionFor, withDelay } from "./write-options.ts";
import type { WriteOptions } from "./write-options.ts";

export interface BufferedWrite {
  readonly topic: TopicInfo;
  readonly options: WriteOptions;
  readonly records: readonly Envelope[];
  /** If set, a repeated request writes nothing. */
  readonly identity: CallerIdentity | null;
}

export async function produceBatches(
  producer: Producer,
  reply: FastifyReply,
  write: BufferedWrite,
): Promise<FastifyReply> {
  const { topic, options, identity } = write;
  const { acks, timeoutMs } = options;
  const byPartition = groupByPartition(write.records, ({ record, partition }) =>
    identity !== null && record.key === null && partition === null
      ? partitionOfKey(Buffer.from(identity.name), topic.partitions.length)
      : partitionFor(producer, topic, record, partition),
  );
  if (identity !== null) checkIdentity(identity, acks, byPartition.length);
  const check = recordCheck(topic);
  const sends = byPartition.map(async ([partition, group]) => {
    const records = group.map(({ record }) => withDelay(record, options));
    const delivery = { topic, partition, acks, timeoutMs };
    const outcome = validateBatch(records, check) ?? (await producer.send(delivery, records, identity));
    return { partition, group, records, outcome };
  });
  if (acks === "0") {
    void Promise.all(sends);
    return reply.code(202).send({ topic: topic.name, accepted: write.records.length });
  }
  const results = sends.length === 1 ? [await sends[0]!] : await Promise.all(sends);
  const offsets: ProducedRange[] = [];
  const failures: (Problem & { records: number })[] = [];
  for (const { partition, group, records, outcome } of results)
    if (outcome.ok) offsets.push(rangeOf(partition, records, outcome));
    else failures.push({ ...problemOfGroup(group, outcome), records: records.length });
  if (offsets.length === 0) throw new ProblemError(worst(failures));
  const served = results.find(({ outcome }) => outcome.ok)?.outcome;
  if (served?.ok === true)
    reply.header("vitrine-leader", String(served.leader)).header("vitrine-leader-epoch", String(served.leaderEpoch));
  const isRepeat = results.every(({ outcome }) => outcome.ok && outcome.duplicate === true);
  if (isRepeat) reply.header("idempotent-replayed", "true");
  offsets.sort((a, b) => a.partition - b.partition);
  if (failures.length > 0) return reply.code(207).send({ topic: topic.name, offsets, errors: failures });
  if (write.records.length === 1 && !isRepeat) {
    const { partition, first_offset: offset } = offsets[0]!;
    reply.code(201).header("location", `/v1/topics/${topic.name}/partitions/${partition}/records/${offset}`);
  }
  return reply.send(isRepeat ? { topic: topic.name, offsets, duplicate: true } : { topic: topic.name, offsets });
}

function groupByPartition(
  records: readonly Envelope[],
  partitionOf: (envelope: Envelope) => number,
): (readonly [number, readonly Envelope[]])[] {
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
  const invalidRecords = records.flatMap((record, index) => {
    const failure = check(record);
    return failure === null ? [] : [{ index, failure }];
  });
  return invalidRecords.length === 0 ? null : { ok: false, failure: invalidRecords[0]!.failure, invalidRecords };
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

export function rangeOf(
  partition: number,
  records: readonly NewRecord[],
  outcome: ProduceOutcome & { ok: true },
): ProducedRange {
  return {
    partition,
    first_offset: outcome.firstOffset,
    last_offset: outcome.firstOffset + records.length - 1,
    // The records of a duplicate request have the timestamps of its first attempt.
    timestamp: outcome.duplicate ? null : (outcome.logAppendTimeMs ?? records.at(-1)!.timestampMs),
  };
}

/** If all partitions failed, an unknown outcome takes precedence, so that clients do not retry by mistake. */
function worst(failures: readonly (Problem & { records: number })[]): Problem {
  return failures.find((problem) => problem.side_effects !== "none") ?? failures[0]!;
}
