import { KEY_CODECS, VALUE_CODECS } from "../gen/codecs.ts";
import { Reader } from "../reader.ts";
import type { TransactionRecord } from "../transaction-record.ts";
import { encodePrefixed } from "./encode-prefixed.ts";

const { TransactionLogKey: keys } = KEY_CODECS;
const { TransactionLogValue: values } = VALUE_CODECS;

/** Kafka's layout: the key starts with the record type and the value with its version, each an int16. */
export function encodeTransactionRecord(record: TransactionRecord): {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
} {
  return {
    key: encodePrefixed(keys, keys.type, record.key, 0),
    value: record.value && encodePrefixed(values, record.version, record.value, record.version),
  };
}

/**
 * Decodes a record. Returns null for an unknown type or version from another release, which is skipped as in Kafka.
 * Throws ProtocolError if the bytes are malformed.
 */
export function decodeTransactionRecord(key: Uint8Array, value: Uint8Array | null): TransactionRecord | null {
  const keyReader = new Reader(key);
  if (keyReader.int16() !== keys.type) return null;
  const type = "TransactionLog";
  const decoded = keys.read(keyReader, 0);
  if (value === null) return { type, key: decoded, value, version: values.max };
  const reader = new Reader(value);
  const version = reader.int16();
  if (version < values.min || version > values.max) return null;
  return { type, key: decoded, value: values.read(reader, version), version };
}
