/** The Connect schema of a result column, and the conversion of its values. */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { DATE, DECIMAL, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { decimalBytes } from "@vitrine/formats/decimal-bytes";
import { LOGICAL_TIMES } from "@vitrine/formats/logical-time";
import type { ColumnType, Database, SqlValue } from "../database.ts";
import { epochUsOf } from "../time-zone.ts";
import { floorDivide, isSameNumber, parseTimeUs, timestampText, timeText } from "../value-text.ts";
import type { SourceConfig } from "./source-settings.ts";

type Value = Exclude<SqlValue, null>;

export interface ColumnReader {
  readonly schema: Schema;
  /** Throws the reason if the schema cannot hold the value. */
  readonly read: (value: Value) => ConnectValue;
}

export interface ReaderOptions {
  readonly config: SourceConfig;
  /** Called when `timestamp.granularity=connect_logical` drops microseconds, with the exact value. */
  readonly onTruncation: (exact: string) => void;
}

const DAY_US = 86_400_000_000n;
/** Every decimal with this many digits survives the conversion to a double. */
const DOUBLE_DIGITS = 15;
const FLOAT_TEXT = /^(?:NaN|-?Infinity|-?\d+(?:\.\d+)?(?:e[+-]\d+)?)$/;

export const compact = (value: bigint) => (Number.isSafeInteger(Number(value)) ? Number(value) : value);

function fail(expected: string): never {
  throw new Error(`it is not ${expected}`);
}

const integer = (type: "int8" | "int16" | "int32" | "int64"): ColumnReader => ({
  schema: { type },
  read(value) {
    const isInteger = typeof value === "bigint" || /^-?\d+$/.test(String(value));
    const fits = isInteger && BigInt.asIntN(Number(type.slice(3)), BigInt(String(value))) === BigInt(String(value));
    return fits ? compact(BigInt(String(value))) : fail(`an ${type}`);
  },
});
const float = (type: "float32" | "float64"): ColumnReader => ({
  schema: { type },
  read(value) {
    const number = Number(value);
    if (typeof value === "bigint" && !isSameNumber(String(value), String(number))) fail("exact as a double");
    // SQLite keeps text such as "" or "0x10" in a REAL column, which Number() would convert.
    return typeof value === "number" || FLOAT_TEXT.test(String(value)) ? number : fail("a number");
  },
});
const TEXT: ColumnReader = {
  schema: { type: "string" },
  read: (value) => (value instanceof Uint8Array ? fail("text") : String(value)),
};
const BOOLEANS = new Map(Object.entries({ t: true, f: false, 1: true, 0: false, true: true, false: false }));
const BOOLEAN: ColumnReader = {
  schema: { type: "boolean" },
  read: (value) => BOOLEANS.get(String(value).toLowerCase()) ?? fail("a boolean"),
};
const BLOB: ColumnReader = {
  schema: { type: "bytes" },
  read: (value) => (value instanceof Uint8Array ? value : Buffer.from(String(value))),
};
const DAYS: ColumnReader = {
  schema: { type: "int32", name: DATE, version: 1 },
  read(value) {
    const microseconds = epochUsOf(value, "UTC");
    return microseconds % DAY_US === 0n ? Number(microseconds / DAY_US) : fail("a date without a time");
  },
};

const POSTGRES = new Map<string, ColumnReader>([
  ["bool", BOOLEAN],
  ["int2", integer("int16")],
  ["int4", integer("int32")],
  ["int8", integer("int64")],
  ["oid", integer("int64")],
  ["float4", float("float32")],
  ["float8", float("float64")],
  ["bytea", { schema: { type: "bytes" }, read: (value) => Buffer.from(String(value).slice(2), "hex") }],
]);

/** null: a SQLite column without a declared type, whose values decide. */
export function columnReader(
  dialect: Database["dialect"],
  column: ColumnType,
  options: ReaderOptions,
): ColumnReader | null {
  const { type } = column;
  if (column.isArray) return TEXT;
  if (type === "numeric" || type === "decimal") return numeric(column, options.config["numeric.mapping"]);
  if (type === "date") return DAYS;
  if (type === "time") return timeOfDay(options);
  if (isTimestampType(type)) return timestamp(options, type);
  if (dialect === "postgresql") return POSTGRES.get(type) ?? TEXT;
  if (type === "" || type === "any") return null;
  if (type.startsWith("bool")) return BOOLEAN;
  if (type.includes("int")) return integer("int64");
  if (type.includes("blob")) return BLOB;
  return /real|floa|doub/.test(type) ? float("float64") : TEXT;
}

export const isTimestampType = (type: string) => /^(?:timestamp|datetime)/.test(type);

/** The narrowest reader for these values of an untyped column; `earlier` is kept if they are all null. */
export function readerForValues(values: readonly SqlValue[], earlier: ColumnReader | undefined): ColumnReader {
  const present = values.filter((value) => value !== null);
  if (present.length === 0) return earlier ?? TEXT;
  if (present.some((value) => value instanceof Uint8Array)) return BLOB;
  if (present.some((value) => typeof value === "string")) return TEXT;
  const isReal = earlier?.schema.type === "float64" || present.some((value) => typeof value === "number");
  return POSTGRES.get(isReal ? "float8" : "int8")!;
}

function numeric({ precision, scale }: ColumnType, mapping: SourceConfig["numeric.mapping"]): ColumnReader {
  const isEager = mapping === "best_fit_eager_double";
  // A decimal has one scale, which this column does not.
  if (precision === null || scale === null) return isEager ? float("float64") : TEXT;
  const digits = precision - scale;
  if (mapping !== "none" && scale <= 0 && digits <= 18)
    return integer(digits > 9 ? "int64" : digits > 4 ? "int32" : digits > 2 ? "int16" : "int8");
  if (scale > 0 && (isEager || (mapping === "best_fit" && precision <= DOUBLE_DIGITS))) return float("float64");
  const parameters = { scale: String(scale), "connect.decimal.precision": String(precision) };
  return {
    schema: { type: "bytes", name: DECIMAL, version: 1, parameters },
    read: (value) => decimalBytes(String(value), scale) ?? fail(`a finite decimal with the scale ${scale}`),
  };
}

function milliseconds(
  microseconds: bigint,
  textOf: (nanoseconds: bigint) => string,
  { onTruncation }: ReaderOptions,
): number | bigint {
  if (microseconds % 1000n !== 0n) onTruncation(textOf(microseconds * 1000n));
  return compact(floorDivide(microseconds, 1000n));
}

function timeOfDay(options: ReaderOptions): ColumnReader {
  const microseconds = (value: Value) => parseTimeUs(String(value)) ?? fail("a time of day");
  if (options.config["timestamp.granularity"] === "connect_logical")
    return {
      schema: { type: "int32", name: TIME, version: 1 },
      read: (value) => milliseconds(microseconds(value), timeText, options),
    };
  return {
    schema: { type: "int64", name: "io.debezium.time.MicroTime", version: 1 },
    read: (value) => Number(microseconds(value)),
  };
}

/** Debezium's types, which have microseconds and tell an instant from a local time. */
function exactTimestamp(zone: string, type: string): ColumnReader {
  const { textOf, countOf } = LOGICAL_TIMES.get("MicroTimestamp")!;
  const microseconds = (value: Value) =>
    value === "infinity" || value === "-infinity" ? countOf(value)! : epochUsOf(value, zone);
  // With `db.timezone`, a local time is an instant too.
  if (type !== "timestamptz" && zone === "UTC")
    return {
      schema: { type: "int64", name: "io.debezium.time.MicroTimestamp", version: 1 },
      read: (value) => integer("int64").read(microseconds(value)),
    };
  return {
    schema: { type: "string", name: "io.debezium.time.ZonedTimestamp", version: 1 },
    read(value) {
      const [seconds, fraction = ""] = textOf(microseconds(value)).split(".");
      return seconds!.endsWith("infinity") ? seconds! : `${seconds}.${fraction.padEnd(6, "0")}Z`;
    },
  };
}

function timestamp(options: ReaderOptions, type: string): ColumnReader {
  const { "timestamp.granularity": granularity, "db.timezone": zone } = options.config;
  if (granularity === null) return exactTimestamp(zone, type);
  if (granularity === "connect_logical")
    return {
      schema: { type: "int64", name: TIMESTAMP, version: 1 },
      read: (value) => milliseconds(epochUsOf(value, zone), timestampText, options),
    };
  const isNanos = granularity.startsWith("nanos");
  const count = (value: Value) => epochUsOf(value, zone) * (isNanos ? 1000n : 1n);
  if (granularity.endsWith("_long"))
    return {
      // The name tells sinks the unit.
      schema: { type: "int64", name: `io.debezium.time.${isNanos ? "Nano" : "Micro"}Timestamp`, version: 1 },
      read: (value) => integer("int64").read(count(value)),
    };
  if (!granularity.includes("iso")) return { schema: { type: "string" }, read: (value) => String(count(value)) };
  return {
    schema: { type: "string" },
    read: (value) => timestampText(epochUsOf(value, zone) * 1000n, isNanos ? "000" : "").replace(" ", "T"),
  };
}
