import type { SchemaCodec } from "../codec.ts";
import { KEY_CODECS, VALUE_CODECS } from "../gen/codecs.ts";
import type { ConsumerGroupRecordType, GroupRecord } from "../group-record.ts";
import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";
import type { ShareGroupRecordType } from "../share-group-record.ts";
import { encodePrefixed } from "./encode-prefixed.ts";
import { decodeShareStateRecord, encodeShareStateRecord } from "./share-state-records.ts";

type MembershipType = ConsumerGroupRecordType | ShareGroupRecordType;

/** Looks up the key and value codecs by record name. */
function codecsOf(type: MembershipType): {
  readonly key: SchemaCodec<object>;
  readonly value: SchemaCodec<object>;
} {
  return {
    key: KEY_CODECS[`${type}Key`] as SchemaCodec<object>,
    value: VALUE_CODECS[`${type}Value`] as SchemaCodec<object>,
  };
}

const MEMBERSHIP_TYPES: ReadonlyMap<number, MembershipType> = new Map(
  (
    [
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
    ] as const
  ).map((type) => [KEY_CODECS[`${type}Key`].type, type]),
);

/** Kafka's layout: the key starts with the record type and the value with its version, each an int16. */
export function encodeGroupRecord(record: GroupRecord): {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
} {
  switch (record.type) {
    case "OffsetCommit":
      return {
        key: encodePrefixed(KEY_CODECS.OffsetCommitKey, KEY_CODECS.OffsetCommitKey.type, record.key, 0),
        value:
          record.value && encodePrefixed(VALUE_CODECS.OffsetCommitValue, record.version, record.value, record.version),
      };
    case "GroupMetadata":
      return {
        key: encodePrefixed(KEY_CODECS.GroupMetadataKey, KEY_CODECS.GroupMetadataKey.type, record.key, 0),
        value:
          record.value && encodePrefixed(VALUE_CODECS.GroupMetadataValue, record.version, record.value, record.version),
      };
    case "ShareStatePage":
    case "ShareStateEpoch":
      return encodeShareStateRecord(record);
    default: {
      const codecs = codecsOf(record.type);
      return {
        key: encodePrefixed(codecs.key, KEY_CODECS[`${record.type}Key`].type, record.key, 0),
        value: record.value && encodePrefixed(codecs.value, record.version, record.value, record.version),
      };
    }
  }
}

/**
 * Decodes a record. Returns null for an unknown type from another version, which is skipped as in Kafka. Throws
 * ProtocolError if the bytes are malformed. Types 0 and 1 are both committed offsets; 0 predates Kafka 0.8.2.
 */
export function decodeGroupRecord(key: Uint8Array, value: Uint8Array | null): GroupRecord | null {
  const reader = new Reader(key);
  const type = reader.int16();
  switch (type) {
    case KEY_CODECS.LegacyOffsetCommitKey.type:
    case KEY_CODECS.OffsetCommitKey.type: {
      const decoded = KEY_CODECS.OffsetCommitKey.read(reader, 0);
      return { type: "OffsetCommit", key: decoded, ...valueOf(VALUE_CODECS.OffsetCommitValue, value) };
    }
    case KEY_CODECS.GroupMetadataKey.type: {
      const decoded = KEY_CODECS.GroupMetadataKey.read(reader, 0);
      return { type: "GroupMetadata", key: decoded, ...valueOf(VALUE_CODECS.GroupMetadataValue, value) };
    }
    default: {
      const known = MEMBERSHIP_TYPES.get(type);
      if (known === undefined) return decodeShareStateRecord(type, reader, value);
      const codecs = codecsOf(known);
      const decoded = { type: known, key: codecs.key.read(reader, 0), ...valueOf(codecs.value, value) };
      return decoded as unknown as GroupRecord;
    }
  }
}

function valueOf<T>(codec: SchemaCodec<T>, bytes: Uint8Array | null): { value: T | null; version: number } {
  if (bytes === null) return { value: null, version: codec.max };
  const reader = new Reader(bytes);
  const version = reader.int16();
  if (version < codec.min || version > codec.max)
    throw new ProtocolError(`${codec.name} has no version ${version}`, "UNSUPPORTED_VERSION");
  return { value: codec.read(reader, version), version };
}
