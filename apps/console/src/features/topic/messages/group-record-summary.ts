/** Short texts for the records of `__consumer_offsets`, which the server decodes to JSON. */
import { formatInteger, plural } from "../../../format/numbers.ts";
import type { TailRecord } from "../../../live/tail-record.ts";

interface GroupRecordKey {
  readonly type: string;
  readonly group?: string;
  readonly topic?: string;
  readonly partition?: number;
  readonly memberId?: string;
}

type Assignment = readonly { readonly partitions: readonly number[] }[];

/** The fields that are summarized, from all record types. */
interface GroupRecordValue {
  readonly offset?: number;
  readonly metadata?: string;
  readonly generation?: number;
  readonly members?: readonly unknown[];
  readonly protocol?: string | null;
  readonly epoch?: number;
  readonly assignmentEpoch?: number;
  readonly memberEpoch?: number;
  readonly clientId?: string;
  readonly topicPartitions?: Assignment;
  readonly assignedPartitions?: Assignment;
}

/** Null if the record's type is unknown. */
export function groupRecordKey({ keyJson }: Pick<TailRecord, "keyJson">): GroupRecordKey | null {
  return keyJson === undefined ? null : (JSON.parse(keyJson) as GroupRecordKey);
}

/** The partition or member that a record is about; empty if it is about the whole group. */
export function subjectOf({ topic, partition, memberId }: GroupRecordKey): string {
  return topic === undefined ? (memberId ?? "") : `${topic}-${partition}`;
}

/** Null if the value is not decoded, is truncated, or has none of the summarized fields. */
export function valueSummary(record: Pick<TailRecord, "keyJson" | "value" | "encoding">): string | null {
  if (record.keyJson === undefined || record.value === null || record.encoding !== "json") return null;
  const value = (JSON.parse(record.value) ?? {}) as GroupRecordValue;
  const epoch = value.epoch ?? value.assignmentEpoch ?? value.memberEpoch;
  const assigned = (value.topicPartitions ?? value.assignedPartitions)?.flatMap(({ partitions }) => partitions);
  const parts = [
    value.offset !== undefined && `offset ${formatInteger(value.offset)}`,
    value.metadata && `metadata ${value.metadata}`,
    value.generation !== undefined && `generation ${value.generation}`,
    value.members && plural(value.members.length, "member"),
    value.protocol,
    epoch !== undefined && `epoch ${epoch}`,
    value.clientId && `client ${value.clientId}`,
    assigned && plural(assigned.length, "partition"),
  ];
  return parts.filter(Boolean).join(", ") || null;
}
