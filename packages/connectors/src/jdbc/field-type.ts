/**
 * The database type of a record's field. A type has a short label, such as `Decimal:2` or `Date[]`, so that it can come
 * from either a schema or a type header.
 */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { SCALE_MAX } from "@vitrine/formats/decimal";
import { dateText, decimalText, shortestFloat32, timeText, timestampText } from "./value-text.ts";

export type ColumnKind =
  | "integer"
  | "real"
  | "float"
  /** A JSON number without a schema: the next record may have a fraction. */
  | "number"
  | "decimal"
  | "boolean"
  | "text"
  | "bytes"
  | "bits"
  | "date"
  | "time"
  | "timetz"
  | "timestamp"
  | "timestamptz"
  | "interval"
  | "uuid"
  | "point"
  | "json";

export interface FieldType {
  readonly kind: ColumnKind;
  readonly isArray: boolean;
  /** Whether JSON without a schema loses the meaning of its values. */
  readonly isEncoded: boolean;
  /** Whether a type header gave it, so that the record itself has only a number or base64 text. */
  readonly isFromHeader?: true;
  /** From Connect's encoding, or its JSON form, to a SQL value. A value of another form is returned unchanged. */
  readonly decode: (value: ConnectValue) => ConnectValue;
}

type Decoder = (value: ConnectValue, parameter: number) => ConnectValue;
type Definition = readonly [kind: ColumnKind, decode?: Decoder];

/** Debezium's infinite dates, and the limits of an int32, which earlier releases used for them. */
const INFINITE_DAYS = new Map([
  [-622_191_234, "infinity"],
  [-625_821_272, "-infinity"],
  [2_147_483_647, "infinity"],
  [-2_147_483_648, "-infinity"],
]);
/** Debezium's infinite timestamps, which it may or may not scale to the unit of the field. */
const INFINITE_TIMESTAMPS = new Map([
  [9_223_372_036_825_200_000n, "infinity"],
  [-9_223_372_036_832_400_000n, "-infinity"],
  [9_223_372_036_825_200n, "infinity"],
  [-9_223_372_036_832_400n, "-infinity"],
]);
/** Debezium gives an unbounded column the length 2^31 - 1. */
const PADDED_BITS_MAX = 2 ** 23;

export function bytesOf(value: ConnectValue): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const bytes = typeof value === "string" ? Buffer.from(value, "base64") : null;
  if (bytes === null || bytes.toString("base64") !== value) throw new Error("it is not valid base64");
  return bytes;
}

const counted =
  (format: (count: bigint) => string): Decoder =>
  (value) =>
    typeof value === "number" || typeof value === "bigint" ? format(BigInt(value)) : value;
const time = (unitNs: bigint): Definition => ["time", counted((count) => timeText(count * unitNs))];
const duration = (unitNs: bigint): Definition => ["interval", counted((count) => timeText(count * unitNs))];
const timestamp = (unitNs: bigint): Definition => [
  "timestamp",
  counted((count) => {
    // In a finer unit the scaled values are ordinary timestamps of the years 2262 and 1677.
    const canBeInfinite = unitNs === 1_000_000n || count > 10n ** 18n || count < -(10n ** 18n);
    return (canBeInfinite ? INFINITE_TIMESTAMPS.get(count) : undefined) ?? timestampText(count * unitNs);
  }),
];

const decimal: Decoder = (value, scale) => {
  if (typeof value !== "string" && !(value instanceof Uint8Array)) return value;
  if (!Number.isInteger(scale) || Math.abs(scale) > SCALE_MAX) throw new Error(`its scale ${scale} is out of range`);
  return decimalText(bytesOf(value), scale);
};

const variableDecimal: Decoder = (value) =>
  isMembers(value) ? decimal(value["value"] ?? null, Number(value["scale"])) : value;

/** Little-endian bytes without trailing zeros. */
const bits: Decoder = (value, length) => {
  const digits = [...bytesOf(value)].map((byte) => byte.toString(2).padStart(8, "0")).toReversed();
  const significant = digits.join("").replace(/^0+/, "");
  return length > PADDED_BITS_MAX ? significant : significant.padStart(length, "0");
};

const point: Decoder = (value) => (isMembers(value) ? `(${Number(value["x"])},${Number(value["y"])})` : value);

/** PostGIS reads this form. */
const geometry: Decoder = (value) => {
  if (!isMembers(value)) return value;
  const srid = value["srid"] ?? null;
  const hex = Buffer.from(bytesOf(value["wkb"] ?? null)).toString("hex");
  return srid === null ? hex : `SRID=${Number(srid)};${hex}`;
};

/** JSON has NaN and the infinities as strings. */
const float = (value: ConnectValue) => (typeof value === "string" ? Number(value) : value);
const float32: Decoder = (value) => shortestFloat32(Number(value));
const isoText: Decoder = (value) => (typeof value === "string" ? value.replace(/Z$/, "") : value);

const PLAIN = new Map<string, Definition>([
  ["int8", ["integer"]],
  ["int16", ["integer"]],
  ["int32", ["integer"]],
  ["int64", ["integer"]],
  ["float32", ["float", float32]],
  ["float64", ["real", float]],
  ["number", ["number"]],
  ["boolean", ["boolean"]],
  ["string", ["text"]],
  ["bytes", ["bytes", bytesOf]],
]);

/** By the last part of the schema name; where Kafka and Debezium share one, they agree on its meaning. */
const LOGICAL = new Map<string, Definition>([
  ["Decimal", ["decimal", decimal]],
  ["VariableScaleDecimal", ["decimal", variableDecimal]],
  ["Date", ["date", counted((days) => INFINITE_DAYS.get(Number(days)) ?? dateText(Number(days)))]],
  ["Time", time(1_000_000n)],
  ["MicroTime", time(1_000n)],
  ["NanoTime", time(1n)],
  ["Timestamp", timestamp(1_000_000n)],
  ["MicroTimestamp", timestamp(1_000n)],
  ["NanoTimestamp", timestamp(1n)],
  ["IsoDate", ["date", isoText]],
  ["IsoTime", ["time", isoText]],
  ["IsoTimestamp", ["timestamp", isoText]],
  ["ZonedTime", ["timetz"]],
  ["ZonedTimestamp", ["timestamptz"]],
  ["Interval", ["interval"]],
  ["MicroDuration", duration(1_000n)],
  ["NanoDuration", duration(1n)],
  ["Bits", ["bits", bits]],
  ["Uuid", ["uuid"]],
  ["Json", ["json", (value) => value]],
  ["Point", ["point", point]],
  ["Geometry", ["text", geometry]],
  ["Geography", ["text", geometry]],
]);

const LOGICAL_NAME = /^(?:org\.apache\.kafka\.connect\.data|io\.debezium\.(?:time|data|data\.geometry))\.(\w+)$/;

export function labelOf({ type, name = "", parameters = {}, items }: Schema): string {
  if (type === "array" && items !== undefined) return `${labelOf(items)}[]`;
  const logical = LOGICAL_NAME.exec(name)?.[1];
  if (logical === "Decimal") return `Decimal:${ownValue(parameters, "scale") ?? 0}`;
  if (logical === "Bits") return `Bits:${ownValue(parameters, "length") ?? 0}`;
  return logical !== undefined && LOGICAL.has(logical) ? logical : type;
}

const unchanged = (value: ConnectValue) => value;

/** Structs, maps and arrays of them are stored as JSON. */
export function fieldType(label: string): FieldType {
  const [, name = "", parameter = "0", dimensions = ""] = /^(\w+)(?::(-?\d+))?((?:\[\])*)$/.exec(label) ?? [];
  const definition = PLAIN.get(name) ?? LOGICAL.get(name);
  if (definition === undefined) return { kind: "json", isArray: false, isEncoded: false, decode: unchanged };
  const [kind, decoder] = definition;
  const isArray = dimensions !== "";
  if (decoder === undefined) return { kind, isArray, isEncoded: isArray, decode: unchanged };
  const decode = (value: ConnectValue): ConnectValue => {
    if (value === null) return null;
    return isArray && Array.isArray(value) ? value.map(decode) : decoder(value, Number(parameter));
  };
  // The inner arrays of a nested array may differ in length, which PostgreSQL does not allow.
  const isNested = dimensions.length > 2;
  return { kind: isNested ? "json" : kind, isArray: isArray && !isNested, isEncoded: true, decode };
}
