/**
 * Produce, versions 3 to 13. Versions 0 to 2 are advertised for old librdkafka but rejected.
 *
 * - One batch per partition, in format 2. Every record is validated before the append. The batch is stored byte for
 *   byte unless its header is wrong, or the topic sets `compression.type` or LogAppendTime (B51 to B53, B61 to B63).
 *   v8+ reports the invalid records.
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
import type { ApiRequest, RequestContext } from "../ports.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { isTransactional } from "../transactions/transactional-batch.ts";
import { writeErrorOf } from "../transactions/write-errors.ts";
import type { SampledWrite } from "../write-stages/write-stages.ts";
import { leaderOf, type PartitionResult, respondWhenDurable, type Waiting } from "./produce-response.ts";
import { versionOf } from "./request-version.ts";

export const produce: Handler = (parts, request, from, reply) => {
  const body = request.body as ProduceRequest;
  const { acks } = body;
  const { receivedMs } = parts.writeStages;
  const clientId = request.clientId ?? "";
  const user = isNode(from.principal) ? "" : from.principal.name;
  // All HTTP writers have the same client id, so a user's name says more.
  const name = clientId === HTTP_CLIENT_ID && user !== "" && user !== ANONYMOUS.name ? user : clientId;
  const results: PartitionResult[] = [];
  const waiting: Waiting[] = [];
  /** Set if this request is sampled for the write latency metrics. */
  let sampled: SampledWrite | null = null;
  // Only v10+ responses may include the current leader (KIP-951).
  const includesLeader = request.apiVersion < 0 || request.apiVersion >= 10;
  /** The number of batches that are not yet appended or rejected, plus one until the loop below has finished. */
  let pending = 1;
  const settled = () => {
    pending -= 1;
    if (pending > 0) return;
    // Every batch is appended or rejected, so the request's records are not used again (L100).
    holdsOf(body)?.release();
    const write = sampled;
    respondWhenDurable(parts, request, from, results, waiting, (response) => {
      reply(response);
      if (write !== null) parts.writeStages.responded(write);
      if (acks !== 0) parts.traces.responded(request);
    });
  };
  for (const topic of body.topicData) {
    const found =
      topic.topicId !== ZERO_UUID
        ? parts.image().topicsById.get(topic.topicId)
        : parts.image().topicsByName.get(topic.name);
    for (const item of topic.partitionData) {
      const data = newProduceResponsePartitionProduceResponse({ index: item.index, baseOffset: -1 });
      results.push({ topic: topic.name, topicId: topic.topicId, data });
      const reject = ({ error, message }: Rejection, failed?: readonly FailedCondition[]) => {
        if (failed) Object.assign(data, { unknownTags: [jsonTag(CONDITIONS_TAG, { failed })] });
        data.errorCode = errorCode(error);
        data.errorMessage = message;
        if (includesLeader && found && error === "NOT_LEADER_OR_FOLLOWER")
          data.currentLeader = leaderOf(parts, found.id, item.index);
        settled();
      };
      pending += 1;
      /** The leader epoch in which the transaction gate admitted the batch; null if the gate was not used. */
      let verifiedInEpoch: number | null = null;
      const conditional = tagData(item, CONDITION_BYTES_TAG);
      const batch: ArrivingBatch = {
        records: conditional ?? item.records,
        topicName: found?.name ?? topic.name,
        apiVersion: request.apiVersion,
        admit() {
          // Look up by id, because the topic may have been recreated under the same name while the batch waited.
          const now = found && parts.image().topicsById.get(found.id);
          const target = now?.partitions.has(item.index)
            ? targetOf(parts, now, item.index, body, from)
            : unknownTarget(topic, item.index);
          if (!("error" in target)) return target;
          reject(target);
          return null;
        },
        append(partition, check) {
          const isV2 = addsPartitions(request);
          const appended = append(parts, partition, check, { acks: acks as Acks, verifiedInEpoch, isV2 });
          if (!appended.ok) {
            const { recordErrors = [] } = appended;
            data.recordErrors = recordErrors.map(({ batchIndex, message: batchIndexErrorMessage }) => ({
              batchIndex,
              batchIndexErrorMessage,
            }));
            // The client causes these errors, so they are shown with its connection.
            if (CONTENT_ERRORS.has(appended.error)) {
              const { error, message } = appended;
              const isOversized = error === "MESSAGE_TOO_LARGE" || error === "RECORD_LIST_TOO_LARGE";
              const batch = isOversized ? "an oversized batch" : "an invalid batch";
              from.recordRejection?.(`sent ${batch} to ${partition.label}: ${message}`);
            }
            reject(appended);
            return;
          }
          data.baseOffset = appended.baseOffset;
          data.logAppendTimeMs = appended.logAppendTimeMs;
          data.logStartOffset = partition.log.logStartOffset;
          if (appended.duplicate) Object.assign(data, { unknownTags: [numberTag(DUPLICATE_TAG, 1)] });
          const { requiredOffset, leaderEpoch } = appended;
          if (acks === -1) waiting.push({ partition, requiredOffset, leaderEpoch, data });
          const echoId = acks === -1 && !appended.duplicate ? tagNumber(item, ECHO_TAG) : null;
          // If an open transaction's records were deleted, a read_committed reader can be waiting at this offset.
          const isBehindTransaction = partition.log.producers.transactions.firstOffset < appended.baseOffset;
          if (echoId !== null && !isBehindTransaction && mayBeEchoed(parts, check, item.records)) {
            parts.echoed.add(partition, echoId, appended.baseOffset, requiredOffset);
            Object.assign(data, { unknownTags: [numberTag(ECHO_TAG, leaderEpoch)] });
          }
          if (tagData(item, CONDITIONS_TAG)) {
            // A duplicate may be from an earlier epoch, or deleted by now.
            const stored = { leaderEpoch: Math.max(0, partition.log.epochs.epochAt(requiredOffset - 1)) };
            Object.assign(data, { unknownTags: [...(data.unknownTags ?? []), jsonTag(CONDITIONS_TAG, stored)] });
          }
          if (acks !== 0 && !appended.duplicate) sampled ??= parts.writeStages.appended(partition, requiredOffset);
          if (!appended.duplicate) parts.traces.appended(partition, { endOffset: requiredOffset, receivedMs, request });
          if (check.ok && !appended.duplicate) {
            const { traffic, runtime } = parts;
            const seconds = timestampInSeconds(check.meta.maxTimestampMs, partition.topicName, parts.partitions);
            for (const [agent, records, chosenAcks = acks] of recordsByAgent(item, check.meta.recordCount)) {
              traffic.writers.add(partition.topicName, clientId, user, records, runtime.nowMs, agent, seconds);
              traffic.partitionWriters.add(partition, agent || name, chosenAcks, requiredOffset - 1, runtime.nowMs);
            }
          }
          settled();
        },
      };
      if (conditional) parts.arriving.arrive(conditionalBatch(parts, batch, conditionsOf(item), body, reject));
      else if (!isTransactional(item.records)) parts.arriving.arrive(batch);
      else if (body.transactionalId === null) reject(NO_TRANSACTIONAL_ID);
      else if (needsVerification(parts, request))
        verifyTransaction(parts, request, batch, reject, (leaderEpoch) => {
          verifiedInEpoch = leaderEpoch;
        });
      else parts.arriving.arrive(batch);
    }
  }
  settled();
};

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

/** Holds the batch until the coordinator confirms that its partition is in the transaction. */
function verifyTransaction(
  parts: BrokerParts,
  request: ApiRequest,
  batch: ArrivingBatch,
  reject: (rejection: Rejection) => void,
  onVerified: (leaderEpoch: number) => void,
): void {
  const meta = readBatchMetadata(batch.records!);
  const partition = isBatchError(meta) ? null : batch.admit();
  if (isBatchError(meta)) return parts.arriving.arrive(batch);
  if (partition === null) return;
  const transactionalId = (request.body as ProduceRequest).transactionalId!;
  const writer = { transactionalId, producerId: meta.producerId, producerEpoch: meta.producerEpoch };
  parts.gate.firstSequences.arrived(partition, meta);
  const adds = addsPartitions(request);
  parts.gate.verify(partition, writer, adds ? "add" : "verify", (error) => {
    const supports = { concurrentTransactions: adds, abortable: versionOf(request) >= ABORTABLE_SINCE };
    if (error !== null) return reject(writeErrorOf(error, supports));
    onVerified(partition.leaderEpoch);
    parts.arriving.arrive(batch);
  });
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
        `are rejected until ${FREE_MEBIBYTES_TO_RESUME} MB are free; reads still work`,
    };
  return partition;
}

type Appended =
  | {
      readonly ok: true;
      readonly duplicate: boolean;
      readonly baseOffset: number;
      readonly requiredOffset: Offset;
      readonly leaderEpoch: number;
      readonly logAppendTimeMs: number;
    }
  | (Rejection & { readonly ok: false; readonly recordErrors?: readonly RecordProblem[] });

function append(
  parts: BrokerParts,
  partition: Partition,
  check: ProduceCheck,
  {
    acks,
    verifiedInEpoch,
    isV2,
  }: { readonly acks: Acks; readonly verifiedInEpoch: number | null; readonly isV2: boolean },
): Appended {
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
