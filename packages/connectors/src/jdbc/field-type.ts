/**
 * The database type of a record's field. A type has a short label, such as `Decimal:2` or `Date[]`, so that it can come
 * from either a schema or a type header.
 */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { exactDigits, isMembers } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { formatDecimal, parseDecimal, SCALE_MAX, truncateToScale } from "@vitrine/formats/decimal";
import { LOGICAL_TIMES } from "@vitrine/formats/logical-time";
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
  | "json"
  /** JSON whose exact text matters, such as its repeated keys. */
  | "jsontext";

export interface FieldType {
  readonly kind: ColumnKind;
  readonly isArray: boolean;
  /** Whether JSON without a schema loses the meaning of its values. */
  readonly isEncoded: boolean;
  /** Whether a type header gave it, so that the record itself has only plain JSON. */
  readonly isFromHeader?: true;
  /**
   * From Connect's encoding, or one of its JSON forms, to a SQL value. A value of another form is returned unchanged.
   * `digits` are the `exactDigits` of a number.
   */
  readonly decode: (value: ConnectValue, digits?: string) => ConnectValue;
}

type Decoder = (value: ConnectValue, parameter: number, digits?: string) => ConnectValue;
type Definition = readonly [kind: ColumnKind, decode?: Decoder];

/** Debezium gives an unbounded column the length 2^31 - 1. */
const PADDED_BITS_MAX = 2 ** 23;

export function bytesOf(value: ConnectValue): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const bytes = typeof value === "string" ? Buffer.from(value, "base64") : null;
  if (bytes === null || bytes.toString("base64") !== value) throw new Error("it is not valid base64");
  return bytes;
}

const isNumber = (value: ConnectValue) => typeof value === "number" || typeof value === "bigint";

const duration = (unitNs: bigint): Definition => [
  "interval",
  (value) => (isNumber(value) ? timeText(BigInt(value) * unitNs) : value),
];

/** A count and its ISO text give the same SQL text, so that both forms of a key find one row. */
function counted(label: string, kind: ColumnKind, format: (count: bigint) => string): [string, Definition] {
  const { textOf, countOf } = LOGICAL_TIMES.get(label)!;
  const decode: Decoder = (value) => {
    const count = typeof value === "string" ? countOf(value) : isNumber(value) ? BigInt(value) : null;
    if (count === null) return value;
    const text = typeof value === "string" ? value : textOf(value as number | bigint);
    return text.endsWith("infinity") ? text : format(count);
  };
  return [label, [kind, decode]];
}

const time = (label: string, unitNs: bigint) => counted(label, "time", (count) => timeText(count * unitNs));
const timestamp = (label: string, unitNs: bigint) =>
  counted(label, "timestamp", (count) => timestampText(count * unitNs));

/** A JSON number gets the digits that its bytes would give: 12.5 becomes 12.50, and 1e-7 becomes 0.0000001. */
function decimalOfNumber(digits: string, scaleMin: number): string {
  const parsed = parseDecimal(digits);
  if (parsed === null) return digits;
  const scale = Math.max(parsed.scale, scaleMin, 0);
  return formatDecimal({ unscaled: truncateToScale(parsed, scale), scale });
}

const decimal: Decoder = (value, scale, digits) => {
  if (!Number.isInteger(scale) || Math.abs(scale) > SCALE_MAX) throw new Error(`its scale ${scale} is out of range`);
  if (isNumber(value)) return decimalOfNumber(digits ?? String(value), scale);
  return typeof value === "string" || value instanceof Uint8Array ? decimalText(bytesOf(value), scale) : value;
};

const variableDecimal: Decoder = (value, _, digits) => {
  if (isMembers(value)) return decimal(value["value"] ?? null, Number(value["scale"]));
  return isNumber(value) ? decimal(value, 0, digits) : value;
};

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
  counted("Date", "date", (days) => dateText(Number(days))),
  time("Time", 1_000_000n),
  time("MicroTime", 1_000n),
  time("NanoTime", 1n),
  timestamp("Timestamp", 1_000_000n),
  timestamp("MicroTimestamp", 1_000n),
  timestamp("NanoTimestamp", 1n),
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
  ["JsonText", ["jsontext", (value) => value]],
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
  const decode = (value: ConnectValue, digits?: string): ConnectValue => {
    if (value === null) return null;
    if (!isArray || !Array.isArray(value)) return decoder(value, Number(parameter), digits);
    return value.map((item: ConnectValue, at) => decode(item, exactDigits(value, String(at))));
  };
  // The inner arrays of a nested array may differ in length, which PostgreSQL does not allow.
  const isNested = dimensions.length > 2;
  return { kind: isNested ? "json" : kind, isArray: isArray && !isNested, isEncoded: true, decode };
}
