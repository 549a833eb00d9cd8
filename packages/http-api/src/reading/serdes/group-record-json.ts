/** Decodes the records of `__consumer_offsets` to JSON, with the field names of Kafka's record schemas (RS5). */
import { ZERO_UUID } from "@vitrine/core";
import type { LogRecord } from "@vitrine/kafka-client";
import { readAssignment, readSubscription } from "@vitrine/kafka-client/group-member";
import { decodeGroupRecord, type GroupRecord, ProtocolError } from "@vitrine/protocol";
import type { RecordPart } from "../../schemas/schema-values.ts";
import type { DecodedPart } from "./decode-part.ts";

/** Null for a tombstone's value, an unknown type or version, and malformed bytes. */
export function groupRecordPart(
  { key, value }: Pick<LogRecord, "key" | "value">,
  part: RecordPart,
): DecodedPart | null {
  if (key === null || (part === "value" && value === null)) return null;
  try {
    // A key is readable even if its value has an unknown version.
    const record = decodeGroupRecord(key, part === "key" ? null : value);
    return record && { json: JSON.stringify(plain(part === "key" ? keyOf(record) : valueOf(record))) };
  } catch (error) {
    if (error instanceof ProtocolError) return null;
    throw error;
  }
}

/** Kafka's newer types say `groupId`. One name lets one filter find all records of a group. */
function keyOf(record: GroupRecord): object {
  const { groupId, ...fields }: { readonly groupId?: string; readonly group?: string } =
    "key" in record ? record.key : {};
  return { type: record.type, group: groupId, ...fields };
}

function valueOf(record: GroupRecord): object {
  const version = "version" in record ? record.version : undefined;
  if (record.type === "OffsetCommit") {
    // Most versions lack these two, and their defaults would read as data.
    const { expireTimestamp, topicId, ...fields } = record.value!;
    return { ...fields, ...(version === 1 && { expireTimestamp }), ...(topicId !== ZERO_UUID && { topicId }), version };
  }
  if (record.type !== "GroupMetadata" || record.value!.protocolType !== "consumer") return { ...record.value, version };
  const members = record.value!.members.map((member) => ({
    ...member,
    subscription: readSubscription(member.subscription)?.topics ?? member.subscription,
    assignment: assignmentOf(member.assignment),
  }));
  return { ...record.value, members, version };
}

/** Partitions by topic, or the bytes if they are malformed. */
function assignmentOf(bytes: Uint8Array): object {
  const partitions = readAssignment(bytes);
  if (partitions === null) return bytes;
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  return Object.fromEntries(Array.from(byTopic, ([topic, own]) => [topic, own.map(({ partition }) => partition)]));
}

/** Turns bytes into base64, and 64-bit hashes into strings. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return typeof value === "bigint" ? String(value) : value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, plain(member)]));
}
