import type { SchemaCodec } from "../codec.ts";
import { KEY_CODECS, VALUE_CODECS } from "../gen/codecs.ts";
import type { GroupRecord } from "../group-record.ts";
import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";
import { encodePrefixed } from "./encode-prefixed.ts";
import { decodeShareStateRecord, encodeShareStateRecord } from "./share-state-records.ts";

const KAFKA_TYPES = [
  "OffsetCommit",
  "GroupMetadata",
  "ConsumerGroupMetadata",
  "ConsumerGroupPartitionMetadata",
  "ConsumerGroupMemberMetadata",
  "ConsumerGroupTargetAssignmentMetadata",
  "ConsumerGroupTargetAssignmentMember",
  "ConsumerGroupCurrentMemberAssignment",
  "ConsumerGroupRegularExpression",
  "ShareGroupMemberMetadata",
  "ShareGroupMetadata",
  "ShareGroupTargetAssignmentMetadata",
  "ShareGroupTargetAssignmentMember",
  "ShareGroupCurrentMemberAssignment",
] as const;

const CODECS = KAFKA_TYPES.map((type) => ({
  type,
  id: KEY_CODECS[`${type}Key`].type,
  key: KEY_CODECS[`${type}Key`] as SchemaCodec<object>,
  value: VALUE_CODECS[`${type}Value`] as SchemaCodec<object>,
}));
const byType = new Map(CODECS.map((codecs) => [codecs.type, codecs]));
const byId = new Map(CODECS.map((codecs) => [codecs.id, codecs]));

/** Kafka's layout: the key starts with the record type and the value with its version, each an int16. */
export function encodeGroupRecord(record: GroupRecord): {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
} {
  if (record.type === "ShareStatePage" || record.type === "ShareStateEpoch") return encodeShareStateRecord(record);
  const codecs = byType.get(record.type)!;
  return {
    key: encodePrefixed(codecs.key, codecs.id, record.key, 0),
    value: record.value && encodePrefixed(codecs.value, record.version, record.value, record.version),
  };
}

/**
 * Decodes a record. Returns null for an unknown type from another version, which is skipped as in Kafka. Throws
 * ProtocolError if the bytes are malformed. Types 0 and 1 are both committed offsets; 0 predates Kafka 0.8.2.
 */
export function decodeGroupRecord(key: Uint8Array, value: Uint8Array | null): GroupRecord | null {
  const reader = new Reader(key);
  const id = reader.int16();
  const codecs = id === KEY_CODECS.LegacyOffsetCommitKey.type ? byType.get("OffsetCommit") : byId.get(id);
  if (!codecs) return decodeShareStateRecord(id, reader, value);
  return { type: codecs.type, key: codecs.key.read(reader, 0), ...valueOf(codecs.value, value) } as GroupRecord;
}

function valueOf<T>(codec: SchemaCodec<T>, bytes: Uint8Array | null): { value: T | null; version: number } {
  if (bytes === null) return { value: null, version: codec.max };
  const reader = new Reader(bytes);
  const version = reader.int16();
  if (version < codec.min || version > codec.max)
    throw new ProtocolError(`${codec.name} has no version ${version}`, "UNSUPPORTED_VERSION");
  return { value: codec.read(reader, version), version };
}
