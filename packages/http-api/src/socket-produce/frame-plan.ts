/** Checks the writes of a `produce` frame and assigns their records to partitions (WP1, WP6). */
import type { Problem, ProducedRange, ProduceFrame } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { Identity } from "@vitrine/http-server";
import { fail, noPartition, recordCheck, recordTimeMs } from "@vitrine/kafka-client";
import { rejectRequest } from "@vitrine/operations";
import { partitionOfKey } from "@vitrine/protocol";
import { rejectIfAttached } from "../access/attached.ts";
import { pageWriteCheck } from "../access/key-limit.ts";
import { type Envelope, parseRecordsBody } from "../body/envelope.ts";
import type { WriteOutcome } from "../conditions/conditional-writer.ts";
import { type Condition, placeConditional, readCondition } from "../conditions/write-condition.ts";
import { toProblem } from "../errors/to-problem.ts";
import type { RequestContext } from "../options.ts";
import { problemOfGroup, rangeOf, validateBatch, versionOf } from "../produce/buffered-body.ts";
import { withDelay } from "../produce/write-options.ts";
import { encodeAll, withSchemaOf } from "../schemas/write-with-schema.ts";
import { needsPlan, type TombstonePlan } from "../tombstones/tombstone-plan.ts";
import type { Part } from "./partition-batch.ts";

interface WriteResult {
  readonly offsets: ProducedRange[];
  problem?: Problem;
  redirected?: true;
  warning?: string;
  version?: string | undefined;
}

interface Write {
  readonly result: WriteResult;
  readonly envelopes: readonly Envelope[];
  readonly delayMs: number;
  readonly condition: Condition | undefined;
}

/** The results are complete once every part is settled. `highestPartition` is the highest that a record names. */
export async function planFrame(
  context: RequestContext,
  identity: Identity,
  topic: TopicInfo,
  frame: ProduceFrame,
  planTombstones: (envelopes: readonly Envelope[]) => Promise<TombstonePlan>,
) {
  const withSchema = await withSchemaOf(context, topic.name, frame);
  const check = recordCheck(topic);
  const checkPage = pageWriteCheck(identity, topic.name);
  const keyless = keylessPartitionOf(topic, frame);
  const redirects =
    frame.producer?.resent_partitions === undefined &&
    topic.partitions[keyless]?.leader === -1 &&
    topic.partitions.some(({ leader }) => leader !== -1);
  const nowMs = recordTimeMs();
  const writes: Write[] = [];
  const results: WriteResult[] = [];
  let highestPartition = -1;
  for (const { body, delay_ms: delayMs = 0, if_match: ifMatch, if_none_match: ifNoneMatch } of frame.writes) {
    const result: WriteResult = { offsets: [] };
    results.push(result);
    try {
      if (delayMs > 0) rejectIfAttached(context.engine, "a job cannot be delayed");
      const condition = readCondition({ identity, services: context }, topic.name, ifMatch, ifNoneMatch);
      const given = parseRecordsBody(Buffer.from(body), nowMs);
      const encoded = withSchema === null ? given : await encodeAll(given, withSchema);
      let envelopes = checkPage ? encoded.map((one) => ({ ...one, record: checkPage(one.record) })) : encoded;
      for (const { partition } of envelopes) highestPartition = Math.max(highestPartition, partition ?? -1);
      checkEnvelopes(topic, envelopes);
      if (condition !== undefined) envelopes = placeConditional(identity, topic, envelopes, condition);
      if (redirects && envelopes.every(({ record, partition }) => record.key === null && partition === null))
        result.redirected = true;
      else writes.push({ result, envelopes, delayMs, condition });
    } catch (error) {
      result.problem = toProblem(error);
    }
  }
  const hasTombstones = writes.some(({ envelopes }) => envelopes.some(needsPlan));
  const plan = hasTombstones ? await planTombstones(writes.flatMap(({ envelopes }) => envelopes)) : undefined;
  const partitionOf = ({ record: { key }, partition }: Envelope) =>
    partition ?? (key === null ? keyless : partitionOfKey(key, topic.partitions.length));
  const parts = new Map<number, Part[]>();
  for (const write of writes) {
    const { result, envelopes } = write;
    const planned = plan?.apply(envelopes);
    if (planned?.warning !== undefined) result.warning = planned.warning;
    for (const [partition, group] of Map.groupBy(planned?.envelopes ?? envelopes, partitionOf)) {
      const part = partOf(write, partition, group, (planned?.envelopes ?? envelopes).length === 1 ? topic : null);
      const rejection = validateBatch(part.records, check);
      if (rejection !== null) part.settle(rejection);
      else if (parts.has(partition)) parts.get(partition)!.push(part);
      else parts.set(partition, [part]);
    }
  }
  return { parts, results, highestPartition };
}

/** Prefers partitions that have a leader. */
export function randomPartition({ partitions }: TopicInfo): number {
  const led = partitions.filter(({ leader }) => leader !== -1);
  return led[Math.floor(Math.random() * led.length)]?.partition ?? 0;
}

/** With a producer, it depends only on the frame and the partition count. */
function keylessPartitionOf(topic: TopicInfo, { keyless_partition: requested, producer }: ProduceFrame): number {
  const count = topic.partitions.length;
  if (requested !== undefined) return requested % count;
  return producer ? partitionOfKey(Buffer.from(`${producer.id} ${producer.seq}`), count) : randomPartition(topic);
}

function checkEnvelopes(topic: TopicInfo, envelopes: readonly Envelope[]): void {
  if (envelopes.length === 0)
    rejectRequest({ status: 422, slug: "no-records", title: "No records", detail: "the body contains no records" });
  for (const { partition } of envelopes)
    if (partition !== null && topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
}

/** `topic` is given if the write has a single record, which then gets a version. */
function partOf(write: Write, partition: number, group: readonly Envelope[], topic: TopicInfo | null): Part {
  const { result, delayMs, condition } = write;
  const records = group.map(({ record }) => withDelay(record, { delayMs }));
  const settle = (outcome: WriteOutcome) => {
    if (outcome.ok) {
      if (topic !== null) result.version = versionOf(topic, partition, records, outcome);
      if (outcome.warning !== undefined) result.warning = outcome.warning;
      if (result.offsets.push(rangeOf(partition, records, outcome)) > 1)
        result.offsets.sort((a, b) => a.partition - b.partition);
    } else if (result.problem === undefined || outcome.failure.sideEffects !== "none")
      // An unknown outcome takes precedence, so that clients do not retry by mistake.
      result.problem = Object.assign(problemOfGroup(group, outcome), { records: records.length });
  };
  return { records, condition, settle };
}
