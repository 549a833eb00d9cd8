/** Connect's schemas as Parquet's. The type of a column follows from the schema alone, never from values (IO81). */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { checked, DATE, DECIMAL, isMembers, jsonOf, parseJson, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { formatDecimal, SCALE_MAX } from "@vitrine/formats/decimal";
import { unscaledOf } from "@vitrine/formats/decimal-bytes";
import type { SchemaElement } from "hyparquet-writer";
import { epochNanosOf } from "../time-text.ts";
import { shown } from "./record-time.ts";

export interface Column {
  /** The column and everything in it, depth first, as the footer lists them. */
  readonly elements: readonly SchemaElement[];
  /** The value as the writer takes it. Throws if the column cannot hold it exactly. */
  readonly cell: (value: ConnectValue) => unknown;
}

interface Leaf {
  readonly element: Omit<SchemaElement, "name">;
  /** What a value must be, for the error message. */
  readonly expected: string;
  /** Undefined: the value does not fit. */
  readonly convert: (value: ConnectValue) => unknown;
}

type Unit = "MILLIS" | "MICROS" | "NANOS";

/** Query engines read a wider DECIMAL as a double, or not at all. */
export const PRECISION_MAX = 38;
const INT64_MAX = 2n ** 63n - 1n;
/** Debezium's numbers for PostgreSQL's infinite timestamps, to the ones that query engines use. */
const INFINITE = new Map([
  [9_223_372_036_825_200_000n, INT64_MAX],
  [-9_223_372_036_832_400_000n, -INT64_MAX],
]);

/** A very large scale is written as an exponent, so that a small value cannot become a huge string. */
function decimalDigits(unscaled: bigint, scale: number): string {
  return scale < 0 || scale > SCALE_MAX ? `${unscaled}E${-scale}` : formatDecimal({ unscaled, scale });
}

function wholeNumber(value: ConnectValue, bits: number): bigint | undefined {
  if (typeof value !== "bigint" && !Number.isInteger(value)) return undefined;
  const whole = BigInt(value as number | bigint);
  return BigInt.asIntN(bits, whole) === whole ? whole : undefined;
}

function integer(bits: 8 | 16 | 32 | 64, annotations: Omit<SchemaElement, "name"> = {}): Leaf {
  return {
    element: { type: bits === 64 ? "INT64" : "INT32", ...annotations },
    expected: `an int${bits}`,
    convert(value) {
      const whole = wholeNumber(value, bits);
      return bits === 64 || whole === undefined ? whole : Number(whole);
    },
  };
}

function float(type: "FLOAT" | "DOUBLE"): Leaf {
  return {
    element: { type },
    expected: `a ${type.toLowerCase()}`,
    convert(value) {
      if (typeof value !== "number" && typeof value !== "bigint") return undefined;
      const number = type === "FLOAT" ? Math.fround(Number(value)) : Number(value);
      return Number.isFinite(number) === Number.isFinite(Number(value)) ? number : undefined;
    },
  };
}

function text(expected: string, convert: (value: ConnectValue) => string | undefined): Leaf {
  return {
    element: { type: "BYTE_ARRAY", converted_type: "UTF8", logical_type: { type: "STRING" } },
    expected,
    convert,
  };
}

function timestamp(unit: Unit, isAdjustedToUTC: boolean): Leaf {
  const older = isAdjustedToUTC && unit !== "NANOS" ? ({ converted_type: `TIMESTAMP_${unit}` } as const) : {};
  return {
    ...integer(64, { ...older, logical_type: { type: "TIMESTAMP", unit, isAdjustedToUTC } }),
    convert(value) {
      const whole = wholeNumber(value, 64);
      return whole === undefined ? undefined : (INFINITE.get(whole) ?? whole);
    },
  };
}

const time = (unit: Unit) =>
  integer(unit === "MILLIS" ? 32 : 64, { logical_type: { type: "TIME", unit, isAdjustedToUTC: false } });

/** Serialized here, because the writer would round int64 values. */
const JSON_TEXT: Leaf = {
  element: { type: "BYTE_ARRAY", logical_type: { type: "JSON" } },
  expected: "",
  convert: jsonOf,
};

const PLAIN = {
  int8: integer(8, { converted_type: "INT_8" }),
  int16: integer(16, { converted_type: "INT_16" }),
  int32: integer(32),
  int64: integer(64),
  float32: float("FLOAT"),
  float64: float("DOUBLE"),
  boolean: {
    element: { type: "BOOLEAN" },
    expected: "a boolean",
    convert: (value) => (typeof value === "boolean" ? value : undefined),
  },
  string: text("a valid Unicode string", (value) =>
    typeof value === "string" && value.isWellFormed() ? value : undefined,
  ),
  bytes: {
    element: { type: "BYTE_ARRAY" },
    expected: "bytes",
    // Copied, because a view would keep its whole fetch in memory.
    convert: (value) => (value instanceof Uint8Array ? new Uint8Array(value) : undefined),
  },
} as const satisfies Readonly<Record<string, Leaf>>;

const DAYS = integer(32, { converted_type: "DATE", logical_type: { type: "DATE" } });

/** By Connect type and schema name. */
const LOGICAL = new Map<string, Leaf>([
  [`int32 ${DATE}`, DAYS],
  [`int32 ${TIME}`, time("MILLIS")],
  [`int64 ${TIMESTAMP}`, timestamp("MILLIS", true)],
  ["int32 io.debezium.time.Date", DAYS],
  ["int32 io.debezium.time.Time", time("MILLIS")],
  ["int64 io.debezium.time.MicroTime", time("MICROS")],
  ["int64 io.debezium.time.NanoTime", time("NANOS")],
  ["int64 io.debezium.time.Timestamp", timestamp("MILLIS", false)],
  ["int64 io.debezium.time.MicroTimestamp", timestamp("MICROS", false)],
  ["int64 io.debezium.time.NanoTimestamp", timestamp("NANOS", false)],
  [
    "string io.debezium.time.ZonedTimestamp",
    {
      ...timestamp("MICROS", true),
      expected: "an ISO 8601 timestamp with at most six decimal places",
      convert(value) {
        if (value === "infinity" || value === "-infinity") return value === "infinity" ? INT64_MAX : -INT64_MAX;
        const nanos = typeof value === "string" ? epochNanosOf(value) : null;
        return nanos === null || nanos % 1_000n !== 0n ? undefined : nanos / 1_000n;
      },
    },
  ],
  [
    "struct io.debezium.data.VariableScaleDecimal",
    // A DECIMAL column has one scale for all its values.
    text("a scale and an unscaled value", (value) => {
      const { scale, value: bytes } = isMembers(value) ? value : { scale: null, value: null };
      return typeof scale === "number" && bytes instanceof Uint8Array
        ? decimalDigits(unscaledOf(bytes), scale)
        : undefined;
    }),
  ],
]);

function decimal({ parameters = {} }: Schema): Leaf {
  const scale = Number(parameters["scale"] ?? 0);
  const precision = Number(parameters["connect.decimal.precision"] ?? PRECISION_MAX);
  if (!(precision >= 1 && precision <= PRECISION_MAX && scale >= 0 && scale <= precision))
    return text("a decimal", (value) =>
      value instanceof Uint8Array ? decimalDigits(unscaledOf(value), scale) : undefined,
    );
  const limit = 10n ** BigInt(precision);
  const storage =
    precision <= 18
      ? ({ type: precision <= 9 ? "INT32" : "INT64" } as const)
      : ({ type: "FIXED_LEN_BYTE_ARRAY", type_length: 16 } as const);
  return {
    element: {
      ...storage,
      converted_type: "DECIMAL",
      precision,
      scale,
      logical_type: { type: "DECIMAL", precision, scale },
    },
    expected: `a decimal of at most ${precision} digits`,
    convert(value) {
      const unscaled = value instanceof Uint8Array ? unscaledOf(value) : limit;
      return unscaled < limit && unscaled > -limit ? unscaled : undefined;
    },
  };
}

/** A column for values without a schema, by the name of its type. */
export const schemalessColumn = (name: string, type: keyof typeof PLAIN | "json") =>
  leafColumn(name, name, type === "json" ? JSON_TEXT : PLAIN[type]);

/** Every column is optional, so a field that becomes optional keeps its type. `path` names it in errors. */
export function columnOf(name: string, schema: Schema | undefined, path = name): Column {
  if (schema === undefined) return leafColumn(name, path, JSON_TEXT);
  const logical = LOGICAL.get(`${schema.type} ${schema.name}`);
  if (logical !== undefined) return leafColumn(name, path, logical);
  if (schema.type === "bytes" && schema.name === DECIMAL) return leafColumn(name, path, decimal(schema));
  if (schema.type === "array") return listColumn(name, schema, path);
  if (schema.type === "map") return mapColumn(name, schema, path);
  if (schema.type !== "struct") return leafColumn(name, path, PLAIN[schema.type]);
  // Parquet has no empty groups.
  return schema.fields?.length ? structColumn(name, schema, path) : leafColumn(name, path, JSON_TEXT);
}

function mismatch(path: string, value: ConnectValue, expected: string): never {
  throw new Error(`${path || "the value"} is ${shown(value)}, but its Parquet column needs ${expected}`);
}

function leafColumn(name: string, path: string, { element, expected, convert }: Leaf): Column {
  return {
    elements: [{ name, repetition_type: "OPTIONAL", ...element }],
    cell: (value) => (value === null ? null : (convert(value) ?? mismatch(path, value, expected))),
  };
}

function structColumn(name: string, { fields = [] }: Schema, path: string): Column {
  const columns = fields.map(({ field, schema }) => columnOf(field, schema, path === "" ? field : `${path}.${field}`));
  return {
    elements: [
      { name, repetition_type: "OPTIONAL", num_children: fields.length },
      ...columns.flatMap(({ elements }) => elements),
    ],
    cell(value) {
      if (value === null) return null;
      if (!isMembers(value)) return mismatch(path, value, "a struct");
      return Object.fromEntries(
        fields.map(({ field }, at) => [field, columns[at]!.cell(ownValue(value, field) ?? null)]),
      );
    },
  };
}

function listColumn(name: string, schema: Schema, path: string): Column {
  const item = columnOf("element", schema.items, `${path}[]`);
  return {
    elements: [
      { name, repetition_type: "OPTIONAL", converted_type: "LIST", logical_type: { type: "LIST" }, num_children: 1 },
      { name: "list", repetition_type: "REPEATED", num_children: 1 },
      ...item.elements,
    ],
    cell(value) {
      if (value === null) return null;
      return Array.isArray(value) ? value.map(item.cell) : mismatch(path, value, "an array");
    },
  };
}

function mapColumn(name: string, { keys = { type: "string" }, values }: Schema, path: string): Column {
  const [key, member] = [columnOf("key", keys, `a key of ${path}`), columnOf("value", values, `${path}[]`)];
  // A key of another type is in the member's name as JSON text.
  const keyOf = (given: string) => (keys.type === "string" ? given : checked(keys, parseJson(given)));
  return {
    elements: [
      { name, repetition_type: "OPTIONAL", converted_type: "MAP", logical_type: { type: "MAP" }, num_children: 1 },
      { name: "key_value", repetition_type: "REPEATED", num_children: 2 },
      { ...key.elements[0]!, repetition_type: "REQUIRED" },
      ...key.elements.slice(1),
      ...member.elements,
    ],
    cell(value) {
      if (value === null) return null;
      if (!isMembers(value)) return mismatch(path, value, "a map");
      return Object.entries(value).map(([given, item]) => ({
        key: key.cell(keyOf(given)) ?? mismatch(path, value, "keys that are not null"),
        value: member.cell(item),
      }));
    },
  };
}
