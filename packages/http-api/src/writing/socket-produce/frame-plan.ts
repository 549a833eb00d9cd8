/** Checks the writes of a `produce` frame and assigns their records to partitions (WP1, WP6). */
import { type Problem, type ProducedRange, type ProduceFrame, rejectRequest } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { Identity } from "@vitrine/http-server";
import { fail, noPartition, recordCheck, recordTimeMs } from "@vitrine/kafka-client";
import { partitionOfKey } from "@vitrine/protocol";
import { requireCapability } from "../../access/attached.ts";
import { pageWriteCheck } from "../../access/key-limit.ts";
import { type Envelope, parseRecordsBody } from "../../body/envelope.ts";
import type { WriteOutcome } from "../conditions/conditional-writer.ts";
import { type Condition, placeConditional, readCondition } from "../conditions/write-condition.ts";
import { toProblem } from "../../errors/to-problem.ts";
import type { RequestContext } from "../../options.ts";
import { problemOfGroup, rangeOf, validateBatch, versionOf } from "../../http/buffered-write.ts";
import { type BatchResult, partlyStored } from "../produce/incomplete-write.ts";
import { withDelay } from "../produce/write-options.ts";
import { NO_SCHEMAS } from "../../schemas/topic-schemas.ts";
import { encodeAll, withSchemaOf } from "../../schemas/write-with-schema.ts";
import type { PlacementPlan } from "../placement/placement-plan.ts";
import type { Part } from "./partition-batch.ts";

interface WriteResult {
  readonly offsets: ProducedRange[];
  problem?: Problem;
  redirected?: true;
  version?: string | undefined;
}

interface Write {
  readonly result: WriteResult;
  readonly envelopes: readonly Envelope[];
  readonly delayMs: number;
  readonly condition: Condition | undefined;
  readonly hasVersion: boolean;
}

/** The results are complete once every part is settled. `highestPartition` is the highest that a record names. */
export async function planFrame(
  context: RequestContext,
  identity: Identity,
  topic: TopicInfo,
  frame: ProduceFrame,
  planPlacement: (envelopes: readonly Envelope[]) => Promise<PlacementPlan> | undefined,
) {
  const withSchema = await withSchemaOf(context, topic.name, frame);
  const own = withSchema !== null && frame.state === true ? await context.schemasOf(topic.name) : NO_SCHEMAS;
  // The schema can add fields with defaults. Without a version, a store reads the value before it builds on it (WP10).
  const hasVersion = !own.value || frame.schema !== undefined;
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
      if (delayMs > 0) requireCapability(context.engine.extensions.has("delayed-jobs"), "a job cannot be delayed");
      if (own.key) rejectEncodedKeys(topic);
      const condition = readCondition({ identity, services: context }, topic.name, ifMatch, ifNoneMatch);
      const given = parseRecordsBody(Buffer.from(body), nowMs);
      const encoded = withSchema === null ? given : await encodeAll(given, withSchema);
      let envelopes = checkPage ? encoded.map((one) => ({ ...one, record: checkPage(one.record) })) : encoded;
      for (const { partition } of envelopes) highestPartition = Math.max(highestPartition, partition ?? -1);
      checkEnvelopes(topic, envelopes);
      if (condition !== undefined) envelopes = placeConditional(identity, topic, envelopes, condition);
      if (redirects && envelopes.every(({ record, partition }) => record.key === null && partition === null))
        result.redirected = true;
      else writes.push({ result, envelopes, delayMs, condition, hasVersion });
    } catch (error) {
      result.problem = toProblem(error);
    }
  }
  const plan = await planPlacement(writes.flatMap(({ envelopes }) => envelopes));
  const partitionOf = ({ record: { key }, partition }: Envelope) =>
    partition ?? (key === null ? keyless : partitionOfKey(key, topic.partitions.length));
  const parts = new Map<number, Part[]>();
  for (const write of writes) {
    let placed: readonly Envelope[];
    try {
      placed = plan?.apply(write.envelopes) ?? write.envelopes;
    } catch (error) {
      write.result.problem = toProblem(error);
      continue;
    }
    const own = partsOf(write, Map.groupBy(placed, partitionOf), topic);
    const rejections = own.map(({ part }) => validateBatch(part.records, check));
    const invalidAt = rejections.findIndex((rejection) => rejection !== null);
    if (invalidAt >= 0) own[invalidAt]!.part.settle(rejections[invalidAt]!);
    else for (const { partition, part } of own) parts.getOrInsert(partition, []).push(part);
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

/** A store finds its records by their stored key, so it would never see its own write. */
function rejectEncodedKeys({ name }: TopicInfo): never {
  const detail = `a store cannot write to ${name}, because its keys have a schema; use produce()`;
  return rejectRequest("schema-mismatch", detail, { title: "The keys have a schema" });
}

function checkEnvelopes(topic: TopicInfo, envelopes: readonly Envelope[]): void {
  if (envelopes.length === 0) rejectRequest("no-records", "the body contains no records");
  for (const { partition } of envelopes)
    if (partition !== null && topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
}

/** One part per partition. A write with a single record gets a version. */
function partsOf(write: Write, groups: ReadonlyMap<number, readonly Envelope[]>, topic: TopicInfo) {
  const { result, delayMs, condition, envelopes } = write;
  const settled: BatchResult[] = [];
  return Array.from(groups, ([partition, group]): { partition: number; part: Part } => {
    const records = group.map(({ record }) => withDelay(record, { delayMs }));
    const settle = (outcome: WriteOutcome) => {
      if (outcome.ok) {
        settled.push({ partition, group, result: outcome.firstOffset });
        if (write.hasVersion && groups.size === 1 && group.length === 1)
          result.version = versionOf(topic, partition, records, outcome);
        if (result.offsets.push(rangeOf(partition, records, outcome)) > 1)
          result.offsets.sort((a, b) => a.partition - b.partition);
      } else {
        const problem = Object.assign(problemOfGroup(group, outcome), { records: records.length });
        settled.push({ partition, group, result: problem });
        // An unknown outcome takes precedence, so that clients do not retry by mistake.
        if (result.problem === undefined || problem.side_effects !== "none") result.problem = problem;
      }
      if (settled.length === groups.size && result.problem !== undefined && result.offsets.length > 0)
        result.problem = partlyStored(envelopes, settled);
    };
    return { partition, part: { records, condition, settle } };
  });
}
