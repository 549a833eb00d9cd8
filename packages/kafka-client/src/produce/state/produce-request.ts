/** Groups the batches that are ready into as few Produce requests as possible (PR2, PR3). */
import type { NodeId } from "@vitrine/core";
import {
  type BatchConditions,
  conditionalBatchTags,
  CONDITIONS_TAG,
  jsonTag,
  newProduceRequest,
  WRITER_TAG,
} from "@vitrine/protocol/types";
import { OWN_WRITER_TAG, type ProduceRequest } from "@vitrine/protocol/types";
import type { Attempt } from "./produce-response.ts";
import type { Job } from "./record-queue.ts";

/** Well below `socket.request.max.bytes`. A larger batch is sent alone. */
const REQUEST_BYTES_MAX = 4 << 20;
/** A broker tracks no more for a topic. */
const WRITER_NAMES_MAX = 100;
const REPORT_EPOCH = jsonTag(CONDITIONS_TAG, true);
/** Makes a Vitrine broker retain records with old timestamps from their arrival. */
const REQUEST_TAGS = [{ tag: OWN_WRITER_TAG, data: new Uint8Array(0) }];

export interface ReadyBatch extends Attempt {
  /** Topic id and partition. */
  readonly partitionKey: string;
  /** The time until the batch expires. */
  readonly remainingMs: number;
  readonly jobs: readonly Job[];
  readonly conditions: BatchConditions | null;
}

export interface BrokerRequest<Item extends ReadyBatch = ReadyBatch> {
  readonly node: NodeId;
  /** By partition key, because a request has at most one batch per partition. */
  readonly batches: Map<string, Item>;
  readonly first: Item;
  sizeBytes: number;
  timeoutMs: number;
}

/** Batches of one partition stay in their order. */
export function groupIntoRequests<Item extends ReadyBatch>(
  batches: readonly Item[],
  selfId: NodeId | null,
): BrokerRequest<Item>[] {
  const requests: BrokerRequest<Item>[] = [];
  for (const batch of batches) {
    const { partitionKey, sentTo, bytes, remainingMs } = batch;
    const last = requests.findLast((other) => other.batches.has(partitionKey) || canJoin(other, batch, selfId));
    let request = last?.batches.has(partitionKey) === false ? last : undefined;
    if (request === undefined) {
      request = { node: sentTo.leader, batches: new Map(), first: batch, sizeBytes: 0, timeoutMs: Infinity };
      requests.push(request);
    }
    request.batches.set(partitionKey, batch);
    request.sizeBytes += bytes.length;
    request.timeoutMs = Math.min(request.timeoutMs, Math.ceil(remainingMs));
  }
  return requests;
}

function canJoin({ node, first, sizeBytes }: BrokerRequest, batch: ReadyBatch, selfId: NodeId | null): boolean {
  if (node !== batch.sentTo.leader || sizeBytes + batch.bytes.length > REQUEST_BYTES_MAX) return false;
  if (acksOf(first) !== acksOf(batch)) return false;
  // A request has one timeout, which must not cut another batch's wait short by much.
  if (batch.remainingMs > 2 * first.remainingMs || first.remainingMs > 2 * batch.remainingMs) return false;
  // A response waits for the request's slowest partition. A connection returns responses in order, so separate
  // requests would wait too. Only within the leader's process can a batch avoid waiting for another one's followers.
  if (node !== selfId || acksOf(batch) !== -1) return true;
  const { isr } = first.sentTo;
  return isr.length === batch.sentTo.isr.length && isr.every((replica) => batch.sentTo.isr.includes(replica));
}

/** acks=0 is sent as 1: its caller does not wait, but the queue needs the response to send its next batch. */
function acksOf({ delivery }: ReadyBatch): number {
  return delivery.acks === "all" ? -1 : 1;
}

function partitionDataOf({ delivery, bytes, jobs, conditions }: ReadyBatch) {
  let counts: Map<string, number> | undefined;
  // The request says acks=1 instead of 0, so only the tag can tell the broker, even for a writer without a name.
  const isUnawaited = delivery.acks === "0";
  for (const { writerName: name, records } of jobs)
    if (name !== undefined && (name !== "" || isUnawaited))
      (counts ??= new Map()).set(name, (counts.get(name) ?? 0) + records.length);
  const writers = counts && [...counts].slice(0, WRITER_NAMES_MAX).map((pair) => (isUnawaited ? [...pair, 0] : pair));
  const unknownTags = writers ? [jsonTag(WRITER_TAG, writers)] : [];
  if (conditions !== null) unknownTags.push(...conditionalBatchTags(bytes, conditions));
  else if (jobs.some(({ isAtomic, records }) => isAtomic && records.some(({ key }) => key !== null)))
    unknownTags.push(REPORT_EPOCH);
  return {
    index: delivery.partition,
    records: conditions ? null : bytes,
    ...(unknownTags.length > 0 && { unknownTags }),
  };
}

export function requestBody(
  { batches, first, timeoutMs }: BrokerRequest,
  transactionalId: string | null,
): ProduceRequest {
  const topicData: ProduceRequest["topicData"][number][] = [];
  const byTopic = new Map<string, { index: number; records: Uint8Array | null }[]>();
  for (const batch of batches.values()) {
    const { name, topicId } = batch.delivery.topic;
    let partitionData = byTopic.get(topicId);
    if (partitionData === undefined) {
      byTopic.set(topicId, (partitionData = []));
      topicData.push({ name, topicId, partitionData });
    }
    partitionData.push(partitionDataOf(batch));
  }
  return newProduceRequest({ transactionalId, acks: acksOf(first), timeoutMs, topicData, unknownTags: REQUEST_TAGS });
}
