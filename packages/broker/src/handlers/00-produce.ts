/**
 * Produce, versions 3 to 13. Versions 0 to 2 are advertised for old librdkafka but rejected.
 *
 * A request has one batch for each of several partitions, and each batch succeeds or fails on its own. A batch is
 * admitted (does this broker lead the partition?), validated, and appended to the log in memory. When the last batch is
 * appended or rejected, `produce-response.ts` waits until they are as durable as `acks` requires.
 *
 * Usually all of that happens within this handler. But a batch may have to wait before its append: for decompression in
 * another thread, for the transaction coordinator, or for the lookup of a condition's key. Leadership can move
 * meanwhile, so a batch that has waited is admitted again.
 *
 * - One batch per partition, in format 2. Every record is validated before the append. The batch is stored byte for
 *   byte unless its header is wrong, or the topic sets `compression.type` or LogAppendTime (B51 to B53, B61 to B63),
 *   or it is an import (B120). v8+ reports the invalid records.
 * - acks=0 has no response. acks=1 responds after this broker's disk commit (outbox). acks=all responds once the high
 *   watermark passes the batch (purgatory).
 * - acks=all below min.insync.replicas fails with NOT_ENOUGH_REPLICAS and appends nothing. In that state the high
 *   watermark does not advance for any acks (KIP-966).
 * - Clients cannot write to internal topics or write control batches.
 * - v10+: NOT_LEADER_OR_FOLLOWER includes the current leader (KIP-951). v13+: topic ids.
 * - A transactional batch is accepted once its partition is in the transaction. Up to v11 the client adds the partition
 *   and the coordinator verifies it; from v12 the broker adds it (KIP-890).
 * - A batch in a private tag is appended only if its conditions hold (`conditions/SPEC.md`).
 */
import {
  ANONYMOUS,
  diskSpaceText,
  errorCode,
  holdsOf,
  HTTP_CLIENT_ID,
  isInternalTopic,
  isNode,
  type Offset,
  type Rejection,
  type Uuid,
  ZERO_UUID,
} from "@vitrine/core";
import { FREE_MEBIBYTES_TO_RESUME } from "@vitrine/storage/log";
import type { TopicImage } from "@vitrine/metadata";
import type { ProduceCheck, RecordProblem } from "@vitrine/protocol";
import {
  CONDITION_BYTES_TAG,
  CONDITIONS_TAG,
  conditionsOf,
  DUPLICATE_TAG,
  ECHO_TAG,
  type FailedCondition,
  jsonTag,
  newProduceResponsePartitionProduceResponse,
  numberTag,
  type ProduceRequest,
  tagData,
  tagNumber,
} from "@vitrine/protocol/types";
import { isBatchError, readBatchMetadata } from "@vitrine/protocol/batch";
import type { Acks, Partition } from "@vitrine/replication";
import { conditionalBatch } from "../conditions/conditional-batch.ts";
import { timestampInSeconds } from "../observability/seconds-timestamps.ts";
import { recordsByAgent } from "../observability/topic-writers.ts";
import type { ArrivingBatch } from "../log/arriving-batches.ts";
import { flaggedIfImported } from "../log/imported-batch.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { isTransactional } from "../transactions/transactional-batch.ts";
import { writeErrorOf } from "../transactions/write-errors.ts";
import type { SampledWrite } from "../write-stages/write-stages.ts";
import { leaderOf, type PartitionResult, respondWhenDurable, type Waiting } from "./produce-response.ts";
import { versionOf } from "./request-version.ts";

export const produce: Handler = (parts, request, from, reply) => {
  const inProgress = new ProduceInProgress(parts, request, from, reply);
  for (const topic of inProgress.body.topicData) {
    const { topicsById, topicsByName } = parts.image();
    const found = topic.topicId !== ZERO_UUID ? topicsById.get(topic.topicId) : topicsByName.get(topic.name);
    for (const item of topic.partitionData) new PartitionWrite(inProgress, topic, found, item).start();
  }
  inProgress.finishOne();
};

type TopicData = ProduceRequest["topicData"][number];
type PartitionData = TopicData["partitionData"][number];

/** One request, from its arrival until all its batches are appended or rejected. */
class ProduceInProgress {
  readonly parts: BrokerParts;
  readonly request: ApiRequest;
  readonly body: ProduceRequest;
  readonly from: RequestContext;
  readonly receivedMs: number | null;
  /** One for each batch, in the order of the request. */
  readonly results: PartitionResult[] = [];
  /** The appended batches of an acks=all request. */
  readonly waiting: Waiting[] = [];
  /** Set if this request is sampled for the write latency metrics. */
  sampled: SampledWrite | null = null;
  readonly #reply: Reply;
  /**
   * The batches that are not yet appended or rejected, plus one for the handler itself. Without that one, the count
   * would reach zero as soon as the first batch is appended, and the response would lack the others.
   */
  #unfinished = 1;

  constructor(parts: BrokerParts, request: ApiRequest, from: RequestContext, reply: Reply) {
    this.parts = parts;
    this.request = request;
    this.body = request.body as ProduceRequest;
    this.from = from;
    this.receivedMs = parts.writeStages.receivedMs;
    this.#reply = reply;
  }

  add(result: PartitionResult): void {
    this.results.push(result);
    this.#unfinished += 1;
  }

  finishOne(): void {
    this.#unfinished -= 1;
    if (this.#unfinished > 0) return;
    const { parts, request, body, sampled } = this;
    // The log has its own reference to each appended batch, so the request's memory can be reused (L100).
    holdsOf(body)?.release();
    respondWhenDurable(parts, request, this.from, this.results, this.waiting, (response) => {
      this.#reply(response);
      if (sampled !== null) parts.writeStages.responded(sampled);
      if (body.acks !== 0) parts.traces.responded(request);
    });
  }
}

/** The batch for one partition. It ends with exactly one call of `#reject` or `#accept`. */
class PartitionWrite implements ArrivingBatch {
  readonly records: Uint8Array | null;
  readonly topicName: string;
  readonly apiVersion: number;
  readonly #produce: ProduceInProgress;
  readonly #topic: TopicData;
  /** The topic when the request arrived; undefined if this broker did not know it. */
  readonly #topicId: Uuid | undefined;
  readonly #item: PartitionData;
  readonly #isConditional: boolean;
  readonly #response: PartitionResult["data"];
  /** The leader epoch in which the transaction gate admitted the batch; null if the gate was not used. */
  #verifiedInEpoch: number | null = null;

  constructor(inProgress: ProduceInProgress, topic: TopicData, found: TopicImage | undefined, item: PartitionData) {
    const conditionalRecords = tagData(item, CONDITION_BYTES_TAG);
    this.records = conditionalRecords ?? item.records;
    this.topicName = found?.name ?? topic.name;
    this.apiVersion = inProgress.request.apiVersion;
    this.#produce = inProgress;
    this.#topic = topic;
    this.#topicId = found?.id;
    this.#item = item;
    this.#isConditional = Boolean(conditionalRecords);
    this.#response = newProduceResponsePartitionProduceResponse({ index: item.index, baseOffset: -1 });
    inProgress.add({ topic: topic.name, topicId: topic.topicId, data: this.#response });
  }

  /** Passes the batch to `ArrivingBatches`, which validates it and calls `admit` and `append`, now or later. */
  start(): void {
    const { parts, request, body } = this.#produce;
    if (this.#isConditional) {
      const reject = (rejection: Rejection, failed?: readonly FailedCondition[]) => this.#reject(rejection, failed);
      parts.arriving.arrive(conditionalBatch(parts, this, conditionsOf(this.#item), body, reject));
    } else if (!isTransactional(this.records)) parts.arriving.arrive(this);
    else if (body.transactionalId === null) this.#reject(NO_TRANSACTIONAL_ID);
    else if (needsVerification(parts, request)) this.#verifyTransaction(body.transactionalId);
    else parts.arriving.arrive(this);
  }

  admit(): Partition | null {
    const { parts, body, from } = this.#produce;
    const { index } = this.#item;
    // Look up by id, because the topic may have been recreated under the same name while the batch waited.
    const topic = this.#topicId === undefined ? undefined : parts.image().topicsById.get(this.#topicId);
    const target = topic?.partitions.has(index)
      ? targetOf(parts, topic, index, body, from)
      : unknownTarget(this.#topic, index);
    if (!("error" in target)) return target;
    this.#reject(target);
    return null;
  }

  append(partition: Partition, validated: ProduceCheck): void {
    const { parts, request, body } = this.#produce;
    const check = flaggedIfImported(validated, body, parts.runtime.clockGuard.stampMs());
    const options = { acks: body.acks as Acks, verifiedInEpoch: this.#verifiedInEpoch, isV2: addsPartitions(request) };
    const appended = append(parts, partition, check, options);
    if (appended.ok) this.#accept(partition, validated, check, appended);
    else this.#rejectAppend(partition, appended);
  }

  /**
   * Holds the batch until the coordinator confirms that its partition is in the transaction. Suppose that a batch is
   * delayed until after its transaction has ended. It would open a transaction in this log that no marker ever ends,
   * and read_committed consumers would never get past it (KIP-890).
   */
  #verifyTransaction(transactionalId: string): void {
    const { parts, request } = this.#produce;
    const meta = readBatchMetadata(this.records!);
    // Validation gives a malformed batch its error.
    if (isBatchError(meta)) return parts.arriving.arrive(this);
    const partition = this.admit();
    if (partition === null) return;
    const writer = { transactionalId, producerId: meta.producerId, producerEpoch: meta.producerEpoch };
    parts.gate.firstSequences.arrived(partition, meta);
    const adds = addsPartitions(request);
    parts.gate.verify(partition, writer, adds ? "add" : "verify", (error) => {
      const supports = { concurrentTransactions: adds, abortable: versionOf(request) >= ABORTABLE_SINCE };
      if (error !== null) return this.#reject(writeErrorOf(error, supports));
      this.#verifiedInEpoch = partition.leaderEpoch;
      parts.arriving.arrive(this);
    });
  }

  /** A duplicate is accepted like a new batch, with the offsets of its first attempt, which may not be durable yet. */
  #accept(partition: Partition, validated: ProduceCheck, check: ProduceCheck, appended: Accepted): void {
    const response = this.#response;
    const { baseOffset, requiredOffset, leaderEpoch } = appended;
    response.baseOffset = baseOffset;
    response.logAppendTimeMs = appended.logAppendTimeMs;
    response.logStartOffset = partition.log.logStartOffset;
    if (this.#produce.body.acks === -1)
      this.#produce.waiting.push({ partition, requiredOffset, leaderEpoch, data: response });
    if (appended.duplicate) this.#addTag(numberTag(DUPLICATE_TAG, 1));
    else {
      // The flag of an import changes no record, so the writer's copy will do.
      this.#offerEcho(partition, validated, appended);
      this.#observe(partition, check, requiredOffset);
    }
    if (tagData(this.#item, CONDITIONS_TAG)) {
      // A duplicate may be from an earlier epoch, or deleted by now.
      const stored = { leaderEpoch: Math.max(0, partition.log.epochs.epochAt(requiredOffset - 1)) };
      this.#addTag(jsonTag(CONDITIONS_TAG, stored));
    }
    this.#produce.finishOne();
  }

  /**
   * The process that wrote a record often has a page waiting for it too. If it asks, it may pass the acknowledged batch
   * to its own readers, and this broker leaves their fetch parked. That saves a response and a request per record.
   */
  #offerEcho(partition: Partition, check: ProduceCheck, { baseOffset, requiredOffset, leaderEpoch }: Accepted): void {
    const { parts, body } = this.#produce;
    const echoId = body.acks === -1 ? tagNumber(this.#item, ECHO_TAG) : null;
    if (echoId === null || !mayBeEchoed(parts, check, this.#item.records)) return;
    // If an open transaction's records were deleted, a read_committed reader can be waiting at this offset.
    if (partition.log.producers.transactions.firstOffset < baseOffset) return;
    parts.echoed.add(partition, echoId, baseOffset, requiredOffset);
    this.#addTag(numberTag(ECHO_TAG, leaderEpoch));
  }

  /** Updates the metrics, the traces and the console's list of producers. None of this affects the write. */
  #observe(partition: Partition, check: ProduceCheck, endOffset: Offset): void {
    const { parts, request, body, from, receivedMs } = this.#produce;
    const { traffic, runtime } = parts;
    if (body.acks !== 0) this.#produce.sampled ??= parts.writeStages.appended(partition, endOffset);
    parts.traces.appended(partition, { endOffset, receivedMs, request });
    if (!check.ok) return;
    const clientId = request.clientId ?? "";
    const user = isNode(from.principal) ? "" : from.principal.name;
    // All HTTP writers have the same client id, so a user's name says more.
    const name = clientId === HTTP_CLIENT_ID && user !== "" && user !== ANONYMOUS.name ? user : clientId;
    const seconds = timestampInSeconds(check.meta, partition.topicName, parts.partitions);
    for (const [agent, records, acks = body.acks] of recordsByAgent(this.#item, check.meta.recordCount)) {
      traffic.writers.add(partition.topicName, clientId, user, records, runtime.nowMs, agent, seconds);
      traffic.partitionWriters.add(partition, agent || name, acks, endOffset - 1, runtime.nowMs);
    }
  }

  #rejectAppend(partition: Partition, rejection: Rejected): void {
    const { error, message, recordErrors = [] } = rejection;
    this.#response.recordErrors = recordErrors.map(({ batchIndex, message: batchIndexErrorMessage }) => ({
      batchIndex,
      batchIndexErrorMessage,
    }));
    // The client causes these errors, so they are shown with its connection.
    if (CONTENT_ERRORS.has(error)) {
      const isOversized = error === "MESSAGE_TOO_LARGE" || error === "RECORD_LIST_TOO_LARGE";
      const batch = isOversized ? "an oversized batch" : "an invalid batch";
      this.#produce.from.recordRejection?.(`sent ${batch} to ${partition.label}: ${message}`);
    }
    this.#reject(rejection);
  }

  #reject({ error, message }: Rejection, failed?: readonly FailedCondition[]): void {
    const response = this.#response;
    if (failed) this.#addTag(jsonTag(CONDITIONS_TAG, { failed }));
    response.errorCode = errorCode(error);
    response.errorMessage = message;
    // From v10, the response names the current leader, so that the client need not request metadata (KIP-951).
    const includesLeader = this.apiVersion < 0 || this.apiVersion >= 10;
    if (includesLeader && this.#topicId !== undefined && error === "NOT_LEADER_OR_FOLLOWER")
      response.currentLeader = leaderOf(this.#produce.parts, this.#topicId, this.#item.index);
    this.#produce.finishOne();
  }

  /** Vitrine's own clients read these private tags, and other clients skip them. */
  #addTag(tag: ReturnType<typeof numberTag>): void {
    Object.assign(this.#response, { unknownTags: [...(this.#response.unknownTags ?? []), tag] });
  }
}

/** The writer's copy must equal the stored batch, and be readable once acknowledged. A trace times the real fetch. */
function mayBeEchoed({ traces }: BrokerParts, check: ProduceCheck, sent: Uint8Array | null): boolean {
  return check.ok && check.bytes === sent && !check.meta.isTransactional && !traces.isTracing;
}

/** The first version of transactions v2, in which the broker adds the partition to the transaction. */
const ADDS_PARTITIONS_SINCE = 12;
/** The first version that supports TRANSACTION_ABORTABLE. */
const ABORTABLE_SINCE = 11;

/** The errors that the same batch gets every time. */
const CONTENT_ERRORS: ReadonlySet<string> = new Set([
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "CORRUPT_MESSAGE",
  "INVALID_TIMESTAMP",
  "UNSUPPORTED_COMPRESSION_TYPE",
]);

const NO_TRANSACTIONAL_ID = {
  error: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  message: "the batch is transactional, but the request has no transactional.id",
} as const;
const NO_TRANSACTION = {
  error: "INVALID_TXN_STATE",
  message:
    "the batch belongs to no ongoing transaction: the transaction was aborted, or another producer has taken over",
} as const;

const OUT_OF_ORDER = {
  error: "OUT_OF_ORDER_SEQUENCE_NUMBER",
  message: "an earlier batch of this producer has not been appended to the partition yet and must be retried first",
} as const;

const LEADER_CHANGED = writeErrorOf("NOT_LEADER_OR_FOLLOWER", { concurrentTransactions: true, abortable: true });

function addsPartitions(request: ApiRequest): boolean {
  return versionOf(request) >= ADDS_PARTITIONS_SINCE;
}

/** Whether transactional batches need the coordinator's approval. Verification can be disabled for older clients. */
function needsVerification(parts: BrokerParts, request: ApiRequest): boolean {
  return addsPartitions(request) || parts.partitions.brokerFlag("transaction.partition.verification.enable");
}

function unknownTarget({ name, topicId }: { readonly name: string; readonly topicId: Uuid }, index: number): Rejection {
  const error = topicId !== ZERO_UUID ? "UNKNOWN_TOPIC_ID" : "UNKNOWN_TOPIC_OR_PARTITION";
  return { error, message: `partition ${name || topicId}-${index} is unknown to this broker` };
}

/** Returns the partition to append to, or an error. It is called again after a batch has waited. */
function targetOf(
  parts: BrokerParts,
  topic: TopicImage,
  index: number,
  { acks }: ProduceRequest,
  { listener }: RequestContext,
): Partition | Rejection {
  const { health } = parts.runtime.store;
  const { id, name } = topic;
  if (acks !== -1 && acks !== 0 && acks !== 1)
    return { error: "INVALID_REQUIRED_ACKS", message: `acks=${acks} is invalid: use 0, 1 or -1 (all)` };
  if (isInternalTopic(name) && listener !== "local")
    return { error: "INVALID_TOPIC_EXCEPTION", message: `${name} is an internal topic: clients cannot write to it` };
  if (health.state === "offline")
    return { error: "KAFKA_STORAGE_ERROR", message: "the log directory of this broker is offline after an I/O error" };
  const partition = parts.partitions.current(id, index);
  if (!partition?.isLeader)
    return { error: "NOT_LEADER_OR_FOLLOWER", message: `this broker does not lead ${name}-${index}` };
  if (parts.disk.isStallConfirmed)
    return {
      error: "KAFKA_STORAGE_ERROR",
      message: "the disk of this broker is stalled, and the partition has no healthy in-sync replica",
    };
  if (health.nearlyFull)
    return {
      error: "KAFKA_STORAGE_ERROR",
      message:
        `the disk of this broker is nearly full (${diskSpaceText(health.freeBytes)} free): writes ` +
        `are rejected until ${FREE_MEBIBYTES_TO_RESUME} MiB are free; reads still work`,
    };
  return partition;
}

interface Accepted {
  readonly ok: true;
  readonly duplicate: boolean;
  readonly baseOffset: number;
  /** The batch is committed when the high watermark has reached this offset, the one after its last record. */
  readonly requiredOffset: Offset;
  readonly leaderEpoch: number;
  readonly logAppendTimeMs: number;
}

type Rejected = Rejection & { readonly ok: false; readonly recordErrors?: readonly RecordProblem[] };

/** Appends a validated batch to the log in memory, which assigns its offsets. The turn then submits it to the disk. */
function append(
  parts: BrokerParts,
  partition: Partition,
  check: ProduceCheck,
  {
    acks,
    verifiedInEpoch,
    isV2,
  }: { readonly acks: Acks; readonly verifiedInEpoch: number | null; readonly isV2: boolean },
): Accepted | Rejected {
  const { runtime, partitions, traffic, gate } = parts;
  if (!check.ok) return check;
  const { bytes, meta, decodedRecords } = check;
  traffic.decodedRecords += decodedRecords;
  // A marker or a leader change may have invalidated the coordinator's approval (KAFKA-14884).
  if (meta.isTransactional && verifiedInEpoch !== null && !gate.admits(partition, meta))
    return { ok: false, ...(partition.leaderEpoch === verifiedInEpoch ? NO_TRANSACTION : LEADER_CHANGED) };
  if (meta.isTransactional && verifiedInEpoch !== null && gate.firstSequences.isAhead(partition, meta, isV2))
    return { ok: false, ...OUT_OF_ORDER };
  const appended = partition.append({ bytes, meta, acks, nowMs: runtime.nowMs });
  if (!appended.ok) return appended;
  if (meta.isTransactional) gate.begun(partition, meta);
  if (!appended.duplicate) {
    const { key } = partition.log.descriptor;
    traffic.produced(key, meta.recordCount, meta.sizeBytes);
    runtime.touch(key);
  }
  const isStamped = partitions.topicConfig(partition.topicName).messageTimestampType === "LogAppendTime";
  const { duplicate, baseOffset, requiredOffset, leaderEpoch } = appended;
  const logAppendTimeMs = isStamped ? appended.maxTimestampMs : -1;
  return { ok: true, duplicate, baseOffset, requiredOffset, leaderEpoch, logAppendTimeMs };
}
