/** Turns a condition on a key's latest record in a topic into one that a single leader can check (GW5, GW6). */
import { formatVersion } from "@vitrine/api";
import { conditionMismatch, conditionUndecided, type Failure, failureOf } from "@vitrine/kafka-client";
import type { NewRecord, PartitionStates } from "@vitrine/kafka-client";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { LatestRecord, RecordVersion } from "@vitrine/protocol/types";
import type { Condition } from "./write-condition.ts";

export interface ConditionalWrite {
  readonly record: NewRecord;
  readonly condition: Condition;
}

/** No record has this version, so a batch that expects it succeeds only as a duplicate. */
const NEVER = { offset: Number.MAX_SAFE_INTEGER, leaderEpoch: 0 };

export function expecting(topic: TopicInfo, write: ConditionalWrite, expected: RecordVersion | null): NewRecord {
  const text = write.condition === "no-value" ? "*" : formatVersion(write.condition);
  return { ...write.record, condition: { expected, partitionCount: topic.partitions.length, text } };
}

/** Finds the result of an earlier attempt, and never writes. */
export function probeOf(topic: TopicInfo, writes: readonly ConditionalWrite[]): NewRecord[] {
  return writes.map((write) => expecting(topic, write, NEVER));
}

/** In the order of LV1. */
export function latestFirst(states: PartitionStates): (LatestRecord & { readonly partition: number })[] {
  return [...states]
    .flatMap(([partition, state]) => (state === "transaction" ? [] : { ...state, partition }))
    .sort((a, b) => b.timestampMs - a.timestampMs || a.partition - b.partition);
}

/** `states` covers all partitions. `isStamped`: the leader replaces timestamps with its own time. */
export function planWrite(
  { topic, partition, isStamped }: { topic: TopicInfo; partition: number; isStamped: boolean },
  write: ConditionalWrite,
  states: PartitionStates,
): NewRecord | Failure {
  if ([...states.values()].includes("transaction")) return conditionUndecided(topic.name, "transaction");
  const { record, condition } = write;
  const all = latestFirst(states);
  const current = all[0]?.isTombstone === false ? { ...all[0], topicId: topic.topicId } : null;
  if ((current && formatVersion(current)) !== (condition === "no-value" ? null : formatVersion(condition)))
    return conditionMismatch(topic.name, current);
  const rival = all.find((one) => one.partition !== partition);
  const timestampMs = Math.max(record.timestampMs, (rival?.timestampMs ?? -1) + 1);
  if (
    rival &&
    (isStamped ? rival.timestampMs >= Date.now() : record.hasOwnTimestamp && timestampMs > record.timestampMs)
  ) {
    const hidden = `the key's record in partition ${rival.partition}, from ${rival.timestampMs}, would hide this write`;
    const fix = isStamped ? "retry after that time" : "omit the timestamp, or use a later one";
    const retry = isStamped && ({ retriable: true, reason: { kind: "undecided" } } as const);
    return failureOf("INVALID_TIMESTAMP", `${hidden}; ${fix}`, { topic: topic.name, ...retry });
  }
  // A key without a value may still have one here, hidden by a tombstone in another partition.
  const own = all.find((one) => one.partition === partition && !one.isTombstone) ?? null;
  return { ...expecting(topic, write, own), ...(!record.hasOwnTimestamp && { timestampMs }) };
}
