/** Binds a value for the column that receives it, or rejects it if the column would silently change it (IO45). */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { exactDigits, isMembers, jsonOf, parseJson } from "@vitrine/connect/plugin";
import { normalizeDecimal } from "@vitrine/formats/decimal";
import { roundedDigits } from "../../exact-bytes.ts";
import type { Column, Database, SqlValue } from "../database.ts";
import { type ColumnKind, bytesOf } from "../field-type.ts";
import { dateText, decimalText, isSameNumber } from "../value-text.ts";
import { type Cell, excerpt } from "./cell.ts";
import type { RowChange } from "./row-change.ts";
import { RecordError } from "./sink-options.ts";

export type Binder = (cell: Cell, origin: RowChange["origin"]) => SqlValue;
type Scalar = boolean | number | bigint | string;
/** Throws the reason why the column cannot hold the value. */
type Conversion = (value: Exclude<ConnectValue, null>, cell: Cell, origin: RowChange["origin"]) => SqlValue;

const UTF8 = new TextDecoder("utf-8", { fatal: true });
const NEEDS_SCHEMA = "use converters with schemas in the source and the sink";
const COUNTED_KINDS: ReadonlySet<ColumnKind> = new Set(["date", "time", "timestamp", "interval"]);
const ROUNDED = "the column would round it; widen the column, or round the value first";

/** Whether the column tells 1.50 from 1.5. Others get the number, because an integer column rejects "2.0". */
function storesZeros(dialect: Database["dialect"], { type }: Column): boolean {
  return (dialect === "sqlite" ? /^(?!.*int).*(?:char|clob|text)/ : /^(?:numeric|text|varchar|bpchar|jsonb?)$/).test(
    type,
  );
}

export function binderFor(dialect: Database["dialect"], column: Column): Binder {
  const convert = dialect === "sqlite" ? sqliteConversion(column) : postgresConversion(column);
  const isInteger = !column.isArray && /^(?:int[48]|integer|bigint)$/.test(column.type);
  const isText = !column.isArray && column.type === "text";
  const holdsTimes = (dialect === "sqlite" ? /^(?:date|time|text)/ : /^(?:date|time)/).test(column.type);
  const takesDigits = storesZeros(dialect, column);
  return (cell, origin) => {
    const { encoded, type, digits } = cell;
    const value = cell.isSqlTime && !holdsTimes ? encoded! : cell.value;
    if (value === null) return null;
    // The column's other rows have this form too (IO44a).
    if (isInteger && encoded !== undefined && isNumber(encoded) && COUNTED_KINDS.has(type!.kind))
      return BigInt(encoded);
    if (isText && typeof encoded === "string" && type!.kind === "bytes") return encoded;
    try {
      if (typeof value === "string" && !value.isWellFormed()) throw new Error("it has an unpaired surrogate");
      return convert(takesDigits && typeof value === "number" ? (digits ?? value) : value, cell, origin);
    } catch (error) {
      const target = `${column.name} (${column.type}${column.isArray ? "[]" : ""})`;
      throw new RecordError(`cannot write ${excerpt(value)} to the column ${target}: ${(error as Error).message}`);
    }
  };
}

const isNumber = (value: ConnectValue) => typeof value === "number" || typeof value === "bigint";
const scalarText = (value: Scalar) => (Object.is(value, -0) ? "-0" : String(value));

function textOf(value: Exclude<ConnectValue, null>): string {
  if (!(value instanceof Uint8Array)) return typeof value === "object" ? jsonOf(value) : scalarText(value);
  throw new Error("it is binary data; use a binary column");
}

/** Without a type, a string in a change event may be the bytes in base64 or in hexadecimal. */
function checkNotEncodedBytes(value: ConnectValue, origin: RowChange["origin"]): void {
  if (typeof value === "string" && origin === "envelope")
    throw new Error(`it is text in an unknown encoding; set binary.handling.mode=bytes and ${NEEDS_SCHEMA}`);
}

function postgresConversion(column: Column): Conversion {
  const element = postgresScalar(column);
  if (!column.isArray) return element;
  const delimiter = column.type === "box" ? ";" : ",";
  const digitsOf = storesZeros("postgresql", column) ? exactDigits : roundedDigits;
  const literal = (value: ConnectValue, cell: Cell, origin: RowChange["origin"]): string => {
    if (value === null) return "NULL";
    if (Array.isArray(value)) {
      const items = value.map((item: ConnectValue, at) => literal(digitsOf(value, String(at)) ?? item, cell, origin));
      return `{${items.join(delimiter)}}`;
    }
    const bound = element(value, cell, origin);
    const text = bound instanceof Uint8Array ? `\\x${Buffer.from(bound).toString("hex")}` : String(bound);
    return `"${text.replaceAll(/["\\]/g, "\\$&")}"`;
  };
  // A string is an array literal already.
  return (value, cell, origin) => (Array.isArray(value) ? literal(value, cell, origin) : textOf(value));
}

function postgresScalar(column: Column): Conversion {
  switch (column.type) {
    case "bytea":
      return (value, _, origin) => {
        checkNotEncodedBytes(value, origin);
        return value instanceof Uint8Array ? value : textOf(value);
      };
    case "text":
    case "varchar":
      // PostgreSQL rejects bytes that are not valid UTF-8.
      return (value) => (value instanceof Uint8Array ? value : textOf(value));
    case "numeric":
      return (value, cell, origin) => numericText(value, column.scale, cell.type === null && origin === "envelope");
    case "float4":
      return (value) => floatText(value, Math.fround);
    case "float8":
      return (value) => floatText(value, Number);
    case "date":
    case "time":
    case "timetz":
    case "timestamp":
    case "timestamptz":
    case "interval":
      return (value, cell, origin) => temporalText(value, column, cell.type === null && origin === "envelope");
    case "bit":
    case "varbit":
      return (value) => (typeof value === "boolean" ? String(Number(value)) : textOf(value));
    case "json":
    case "jsonb":
      return (value) => (value instanceof Uint8Array ? UTF8.decode(value) : textOf(value));
    case "hstore":
      return (value) => hstoreText(typeof value === "string" && value.startsWith("{") ? parseJson(value) : value);
    default:
      return textOf;
  }
}

function numericText(value: Exclude<ConnectValue, null>, scale: number | null, isUntypedChange: boolean): string {
  const isVariableScale = isUntypedChange && isMembers(value) && typeof value["scale"] === "number";
  const text = isVariableScale ? decimalText(bytesOf(value["value"] ?? null), Number(value["scale"])) : textOf(value);
  const number = normalizeDecimal(text);
  if (number === null && !/^\s*[+-]?(?:nan|inf|infinity)\s*$/i.test(text))
    throw new Error(`it is not a number; for a decimal in base64, set decimal.handling.mode=string or ${NEEDS_SCHEMA}`);
  if (number !== null && scale !== null && number.sign !== 0 && -number.exponent > scale) throw new Error(ROUNDED);
  return text;
}

/** Whether the float prints as the text, with as many digits as the text has. */
function isKeptAs(text: string, float: number): boolean {
  const digits = normalizeDecimal(text)!.digits.length;
  return isSameNumber(text, String(float)) || (digits <= 100 && isSameNumber(text, float.toPrecision(digits)));
}

function floatText(value: Exclude<ConnectValue, null>, round: (number: number) => number): string {
  const text = textOf(value);
  const float = round(typeof value === "number" ? value : Number(text));
  if (float === value || normalizeDecimal(text) === null || isKeptAs(text, float)) return text;
  throw new Error(ROUNDED);
}

function temporalText(value: Exclude<ConnectValue, null>, column: Column, isUntypedChange: boolean): string {
  const { type, scale } = column;
  if (isNumber(value)) {
    // Debezium counts dates in days in every mode. For the other types its unit depends on the source column.
    if (type === "date" && isUntypedChange) return dateText(Number(value));
    const isPlain = type === "interval" || (type === "date" && /^\d{8}$/.test(String(value)));
    if (isUntypedChange || !isPlain)
      throw new Error(`the number has no unit; convert it with TimestampConverter, or ${NEEDS_SCHEMA}`);
  }
  const text = textOf(value);
  if (type === "interval") return text;
  const [, clock = "", fraction = "", zone = ""] = /(\d\d:\d\d(?::\d\d)?)(?:\.(\d+))? ?([+-][\d:]+)?/.exec(text) ?? [];
  if (/[1-9]/.test(type === "date" ? clock + fraction : fraction.slice(scale ?? 6))) throw new Error(ROUNDED);
  if (!type.endsWith("tz") && type !== "date" && /[1-9]/.test(zone))
    throw new Error(`the column would ignore its UTC offset; use a ${type}tz column`);
  // ISO 8601 has a sign before years beyond 9999, and counts 1 BC as the year 0.
  const [, year, rest] = /^([+-]\d{4,}|0000)(-.*)$/.exec(text) ?? [];
  if (year === undefined) return text;
  return Number(year) > 0 ? `${Number(year)}${rest}` : `${String(1 - Number(year)).padStart(4, "0")}${rest} BC`;
}

function hstoreText(value: ConnectValue): string {
  const literal = (one: ConnectValue) => (one === null ? "NULL" : `"${textOf(one).replaceAll(/["\\]/g, "\\$&")}"`);
  if (!isMembers(value)) return textOf(value!);
  return Object.entries(value)
    .map(([key, member]) => `${literal(key)}=>${literal(member)}`)
    .join(",");
}

/** SQLite converts a value to the affinity of the column's declared type wherever it looks convertible. */
function sqliteConversion({ type }: Column): Conversion {
  const isNumeric = type.includes("int") || !/char|clob|text|blob|^$|^any$/.test(type);
  const isReal = !type.includes("int") && /real|floa|doub/.test(type);
  const isTemporal = /^(?:date|time|datetime|timestamp)\b/.test(type);
  const isBlob = type === "blob";
  return (value, cell, origin) => {
    switch (typeof value) {
      case "boolean":
        return value ? 1n : 0n;
      case "number":
      case "bigint":
        if (isTemporal && cell.type === null && origin === "envelope")
          throw new Error(`the number has no unit; ${NEEDS_SCHEMA}`);
        if (typeof value === "bigint") return sqliteInteger(value, isNumeric, isReal);
        // SQLite stores NaN as NULL, and a bound JavaScript number as 1.0 in a text column.
        if (Number.isSafeInteger(value)) return BigInt(value);
        return Number.isNaN(value) || (!isNumeric && type !== "" && !isBlob) ? String(value) : value;
      case "string":
        if (isBlob) checkNotEncodedBytes(value, origin);
        if (isNumeric && normalizeDecimal(value) !== null) checkSqliteNumber(value, isReal, cell);
        return value;
      default:
        return value instanceof Uint8Array ? value : jsonOf(value);
    }
  };
}

const isInt64 = (value: bigint) => BigInt.asIntN(64, value) === value;

function sqliteInteger(value: bigint, isNumeric: boolean, isReal: boolean): SqlValue {
  if (isInt64(value) && !isReal) return value;
  if (isNumeric && !isSameNumber(String(value), String(Number(value)))) throw new Error(ROUNDED);
  return isReal ? Number(value) : String(value);
}

function checkSqliteNumber(text: string, isReal: boolean, { type }: Cell): void {
  if (type?.kind !== "decimal" && /^\s*(?:\+|-?0\d)/.test(text))
    throw new Error("the column would store it as a number, without its leading zeros or sign; use a TEXT column");
  const isInteger = !isReal && /^-?\d+$/.test(text) && isInt64(BigInt(text));
  if (!isInteger && !isKeptAs(text, Number(text))) throw new Error("the column would round it; use a TEXT column");
}
