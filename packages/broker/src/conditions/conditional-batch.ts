/** Checks the conditions of a produced batch between its validation and its append (CW1 to CW6). */
import type { Rejection } from "@vitrine/core";
import {
  type BatchConditions,
  type FailedCondition,
  keyDigest,
  type ProduceRequest,
  readRecords,
} from "@vitrine/protocol";
import type { Partition } from "@vitrine/replication";
import type { ArrivingBatch } from "../log/arriving-batches.ts";
import type { BrokerParts } from "../requests/request.ts";
import { failedConditions } from "./decide.ts";

const INVALID: Rejection = {
  error: "INVALID_REQUEST",
  message: "a conditional batch needs acks=all, no transaction, and a keyed record for each condition",
};
const FAILED: Rejection = { error: "OPERATION_NOT_ATTEMPTED", message: "a condition failed, and nothing was stored" };
export const RECREATED: Rejection = { error: "UNKNOWN_TOPIC_ID", message: "the topic was deleted and created again" };

export function partitionCountOf(parts: BrokerParts, { topicId }: Partition): number {
  return parts.image().topicsById.get(topicId)?.partitions.size ?? 0;
}

/** `request` is null if its tag is invalid. */
export function conditionalBatch(
  parts: BrokerParts,
  batch: ArrivingBatch,
  request: BatchConditions | null,
  { acks, timeoutMs }: ProduceRequest,
  onRejected: (rejection: Rejection, failed?: readonly FailedCondition[]) => void,
): ArrivingBatch {
  const append: ArrivingBatch["append"] = (partition, check) => {
    const reject: typeof onRejected = ({ error, message }, failed) =>
      onRejected({ error, message: `${partition.label}: ${message}` }, failed);
    if (!check.ok) return batch.append(partition, check);
    if (request === null || acks !== -1 || check.meta.isTransactional) return reject(INVALID);
    if (request.topicId !== partition.topicId) return reject(RECREATED);
    // A duplicate or out-of-order batch skips the conditions: `append` only returns its offsets or its error (CW4).
    const isOutOfSequence = () => partition.log.producers.check(check.meta).kind !== "ok";
    if (isOutOfSequence()) return batch.append(partition, check);
    const { conditions } = request;
    const all = readRecords(check.bytes).map(
      ({ key, value, timestampMs }) =>
        key && { bytes: key, digest: keyDigest(key), timestampMs, isTombstone: value === null },
    );
    if (conditions.some(({ index }) => !all[index])) return reject(INVALID);
    const keys = conditions.map(({ index }) => all[index]!);
    parts.keyLookups.find(partition, keys, (states) => {
      if ("error" in states) return reject(states);
      if (batch.admit() === null) return;
      if (isOutOfSequence()) return batch.append(partition, check);
      const digests = all.map((key) => key?.digest ?? null);
      const failed: FailedCondition[] =
        request.partitionCount < partitionCountOf(parts, partition)
          ? conditions.map(({ index }) => ({ index, reason: "added-partitions" }))
          : failedConditions(digests, conditions, states);
      if (failed.length > 0)
        return parts.readBarrier.confirm(partition, timeoutMs, (error) => {
          if (error !== null) return reject(error);
          // Another attempt of this batch may have been stored meanwhile.
          if (isOutOfSequence()) return batch.append(partition, check);
          reject(FAILED, failed);
        });
      const { appendedRecords } = partition;
      batch.append(partition, check);
      if (partition.appendedRecords > appendedRecords) parts.keyLookups.addAppended(partition, all);
    });
  };
  const { records, topicName, apiVersion } = batch;
  return { records, topicName, apiVersion, admit: () => batch.admit(), append };
}
