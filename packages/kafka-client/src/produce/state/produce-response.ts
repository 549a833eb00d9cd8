/** Interprets the result of a Produce request for one of its batches. */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import type { CallFailure, PartitionInfo } from "@vitrine/kafka-client/engine";
import { conditionsResultOf, DUPLICATE_TAG, tagNumber } from "@vitrine/protocol/types";
import type {
  ProduceResponse,
  ProduceResponsePartitionProduceResponse as PartitionResponse,
} from "@vitrine/protocol/types";
import { conditionFailure } from "../conditions.ts";
import type { ClusterMetadata, Delivery, Failed, Written } from "../delivery.ts";
import { batchTooLarge, notConfirmedInTime, rejectedByLeader, responseLost } from "../write-failures.ts";

/** Rejections before the append that newer metadata resolves. */
const WRONG_LEADER: ReadonlySet<ErrorName> = new Set([
  "NOT_LEADER_OR_FOLLOWER",
  "LEADER_NOT_AVAILABLE",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
  "REPLICA_NOT_AVAILABLE",
]);
/** The leader is starting or does not know a new topic yet. A deleted topic disappears from the metadata instead. */
const UNKNOWN_PARTITION: ReadonlySet<ErrorName> = new Set(["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"]);

/**
 * "not-appended": the attempt had no effect and should be repeated. `isRecovering`: enough replicas are alive and
 * only have to catch up, as they do for a moment after a restart, or the leader is still looking up the keys.
 */
export type AttemptResult = Written | (Failed & { readonly isRecovering?: boolean }) | "not-appended";

export interface Attempt {
  readonly delivery: Delivery;
  /** The partition's metadata when the batch was sent. */
  readonly sentTo: PartitionInfo;
  readonly bytes: Uint8Array;
}

export function resultOfCallFailure(cluster: ClusterMetadata, attempt: Attempt, reason: CallFailure): AttemptResult {
  if (reason === "refused" || reason === "not-sent" || reason === "no-controller") return "not-appended";
  if (reason === "disconnected") return lost(cluster, attempt);
  return { ok: false, failure: notConfirmedInTime(cluster, attempt.delivery) };
}

export function resultOfResponse(
  cluster: ClusterMetadata,
  attempt: Attempt,
  { responses }: ProduceResponse,
): AttemptResult {
  const { delivery, sentTo } = attempt;
  // Responses identify topics by name up to version 12, and by id from version 13.
  const response = responses
    .find(({ name, topicId }) => name === delivery.topic.name || topicId === delivery.topic.topicId)
    ?.partitionResponses.find(({ index }) => index === delivery.partition);
  if (response === undefined)
    return { ok: false, failure: rejectedByLeader(cluster, delivery, "UNKNOWN_SERVER_ERROR", null) };
  const error = errorFromCode(response.errorCode).name;
  const checked = conditionsResultOf(response);
  if (checked !== null && "failed" in checked) {
    const failed = checked.failed.toSorted((a, b) => a.index - b.index);
    const invalidRecords = failed.map((one) => ({ index: one.index, failure: conditionFailure(delivery, one) }));
    return { ok: false, failure: invalidRecords[0]!.failure, invalidRecords };
  }
  if (error === "NONE")
    return {
      ok: true,
      firstOffset: response.baseOffset,
      logAppendTimeMs: response.logAppendTimeMs < 0 ? null : response.logAppendTimeMs,
      leader: sentTo.leader,
      leaderEpoch: sentTo.leaderEpoch,
      batchEpoch: checked?.leaderEpoch,
      ...(tagNumber(response, DUPLICATE_TAG) !== null && { duplicate: true }),
    };
  if (WRONG_LEADER.has(error)) return mayBeAppended(response, delivery) ? lost(cluster, attempt) : "not-appended";
  // A replica that is removed while acks=all waits also reports an unknown partition.
  if (UNKNOWN_PARTITION.has(error)) return response.baseOffset >= 0 ? lost(cluster, attempt) : "not-appended";
  // The markers of the producer's previous transaction are still being written (KIP-890).
  if (error === "CONCURRENT_TRANSACTIONS") return "not-appended";
  if (error === "REQUEST_TIMED_OUT") return { ok: false, failure: notConfirmedInTime(cluster, delivery) };
  if (error === "MESSAGE_TOO_LARGE" || error === "RECORD_LIST_TOO_LARGE")
    return { ok: false, failure: batchTooLarge(cluster, delivery, error, attempt.bytes.length) };
  const failure = rejectedByLeader(cluster, delivery, error, response.errorMessage);
  if (error === "OFFSET_NOT_AVAILABLE") return { ok: false, failure, isRecovering: true };
  if (error === "NOT_ENOUGH_REPLICAS") {
    const alive = sentTo.replicas.filter((node) => cluster.broker(node)?.fenced === false);
    return { ok: false, failure, isRecovering: alive.length >= (failure.minInsyncReplicas ?? Infinity) };
  }
  const name = `${delivery.topic.name}-${delivery.partition}`;
  const invalidRecords = response.recordErrors.map(({ batchIndex: index, batchIndexErrorMessage: message }) => ({
    index,
    failure: message === null ? failure : rejectedByLeader(cluster, delivery, error, `${name}: ${message}`),
  }));
  return {
    ok: false,
    failure,
    ...(invalidRecords.length > 0 && { invalidRecords: invalidRecords.sort((a, b) => a.index - b.index) }),
  };
}

function lost(cluster: ClusterMetadata, { delivery, sentTo }: Attempt): Failed {
  return { ok: false, failure: responseLost(cluster, delivery, sentTo.leader) };
}

/**
 * A broker may lose leadership before the append, or afterwards while acks=all waits; the records may then survive at
 * the new leader. After an append, Apache Kafka includes the base offset, and Vitrine omits the current leader.
 */
function mayBeAppended(response: PartitionResponse, { acks }: Delivery): boolean {
  return response.baseOffset >= 0 || (acks === "all" && response.currentLeader.leaderEpoch < 0);
}
