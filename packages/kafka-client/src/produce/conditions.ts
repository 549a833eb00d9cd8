/** The conditions of a batch's records, and their failures (PR21 to PR23). */
import type { BatchConditions, FailedCondition } from "@vitrine/protocol/types";
import { type Failure, failureOf, type FailureReason } from "../failure.ts";
import type { Delivery } from "./delivery.ts";
import type { AnyNewRecord } from "./new-record.ts";

const OBSTACLES = {
  transaction: "an open transaction has written the key; retry when it has ended",
  repeated: "another write of the key is in progress; retry",
  "added-partitions": "partitions are being added to the topic; retry",
} as const;

/** Null for a batch of unconditional records. */
export function batchConditions({ topic }: Delivery, records: readonly AnyNewRecord[]): BatchConditions | null {
  if (records[0]!.condition === undefined) return null;
  const partitionCount = records.reduce((min, { condition }) => Math.min(min, condition!.partitionCount), Infinity);
  const conditions = records.map(({ condition }, index) => ({ index, expected: condition!.expected }));
  return { topicId: topic.topicId, partitionCount, conditions };
}

export function conditionFailure({ topic: { name, topicId }, partition }: Delivery, failed: FailedCondition): Failure {
  if (failed.reason !== "mismatch") return conditionUndecided(name, failed.reason);
  return conditionMismatch(name, failed.current && { topicId, partition, ...failed.current });
}

export function conditionMismatch(topic: string, current: (FailureReason & { kind: "mismatch" })["current"]): Failure {
  const state = current === null ? "has no value" : "has a value that the condition does not match";
  const reason = { kind: "mismatch", current } as const;
  return failureOf("OPERATION_NOT_ATTEMPTED", `the key ${state} in ${topic}; nothing was written`, { topic, reason });
}

export function conditionUndecided(topic: string, obstacle: keyof typeof OBSTACLES): Failure {
  const message = `nothing was written to ${topic}, because the condition cannot be checked: ${OBSTACLES[obstacle]}`;
  return failureOf("OPERATION_NOT_ATTEMPTED", message, { topic, retriable: true, reason: { kind: "undecided" } });
}

/** Apache Kafka ignores the tag of a key lookup. */
export function conditionsUnsupported(topic: string, leader: number): Failure {
  const message = `broker ${leader} does not support conditional writes, so nothing was written; they need Vitrine`;
  return failureOf("UNSUPPORTED_VERSION", message, { topic, leader });
}

/** The leader is available, but still reading its log to find the keys. */
export const isLoadingKeys = ({ error }: Failure) => error === "OFFSET_NOT_AVAILABLE";
