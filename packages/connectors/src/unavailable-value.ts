/** Debezium's placeholder for a large value that an update did not change, which PostgreSQL does not send. */
import { createHash } from "node:crypto";
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";

export const UNAVAILABLE = "__debezium_unavailable_value";

/** The placeholder as a value of this schema; null: the schema has no room for it. */
export function unavailableValue({ type, name, items, parameters }: Schema, placeholder: string): ConnectValue {
  const bytes = Buffer.from(placeholder);
  if (type === "string") return name === "io.debezium.data.Uuid" ? nameUuid(bytes) : placeholder;
  // Avro rejects a decimal that exceeds its precision.
  const precision = Number(parameters?.["connect.decimal.precision"] ?? Infinity);
  if (type === "bytes") return precision < bytes.length * Math.log10(256) ? null : bytes;
  if (type === "map") return objectOf([[placeholder, placeholder]]);
  if (name === "io.debezium.data.VariableScaleDecimal") return { scale: 0, value: bytes };
  if (items === undefined) return null;
  if (/^(?:int|float)/.test(items.type)) return [...new Int8Array(bytes)];
  const item = unavailableValue(items, placeholder);
  return item === null ? null : [item];
}

/** A version 3 UUID, as Java's `UUID.nameUUIDFromBytes` makes it. */
function nameUuid(bytes: Uint8Array): string {
  const hash = createHash("md5").update(bytes).digest();
  hash[6] = (hash[6]! & 0x0f) | 0x30;
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return hash.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
