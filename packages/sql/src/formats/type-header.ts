/**
 * JSON without a schema has 12.50 as a number or as "BOI=", and times as text or in several units. The database sources
 * name the types of a row's fields in a header, such as `id=int32&total=Decimal:2`, by which SQL reads them (XF20).
 */
import { TIMES_HEADER, TYPE_HEADERS } from "@vitrine/core";
import { parseDecimal } from "@vitrine/formats/decimal";
import { LOGICAL_TIMES } from "@vitrine/formats/logical-time";
import type { Header } from "@vitrine/streams";
import type { TopicLayout } from "../catalog/definitions.ts";
import type { Field, SqlType } from "../language/types.ts";
import { isNumeric } from "../values/cast.ts";
import { DAY_MS } from "../values/time.ts";
import { matchNames } from "./field-names.ts";
import { isJsonObject } from "./infer-json.ts";
import { readDecimal } from "./registry/decimals.ts";

const CACHED_HEADERS_MAX = 100;
const BASE64 = /^[A-Za-z\d+/]+={0,2}$/;
const UNITS_PER_MS = new Map([
  ["Timestamp", 1n],
  ["MicroTime", 1_000n],
  ["MicroTimestamp", 1_000n],
  ["NanoTime", 1_000_000n],
  ["NanoTimestamp", 1_000_000n],
]);
const RESULT_LABELS = new Map([
  ["DOUBLE", "float64"],
  ["DATE", "Date"],
  ["TIME", "Time"],
  ["TIMESTAMP", "Timestamp"],
]);
const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);
/** The members of Debezium's envelope that are rows. */
export const ENVELOPE_ROWS = ["before", "after"];

export interface Label {
  /** As in the data. Other spellings do not match, because a query's results inherit the headers of its input. */
  readonly field: string;
  readonly name: string;
  readonly scale: number;
  readonly dimensions: number;
}

/** Returns JSON that the column's reader understands. It may modify its argument. */
export type JsonDecoder = (json: unknown) => unknown;

export function typeHeaderOf(headers: readonly Header[]): Uint8Array | null {
  return headers.length === 0 ? null : (headers.findLast(({ key }) => key === TYPE_HEADERS.value)?.value ?? null);
}

export function labelsOf(header: string): Label[] {
  return [...new URLSearchParams(header)].flatMap(([field, label]) => {
    const [, name, scale = "0", brackets = ""] = /^(\w+)(?::(-?\d{1,4}))?((?:\[\]){0,8})$/.exec(label) ?? [];
    return name === undefined ? [] : { field, name, scale: Number(scale), dimensions: brackets.length / 2 };
  });
}

/** Computes once for each distinct header. */
export function perTypeHeader<Result>(compute: (header: string) => Result): (header: Uint8Array) => Result {
  const results = new Map<string, Result>();
  return (header) => {
    const text = Buffer.from(header.buffer, header.byteOffset, header.length).toString("latin1");
    if (results.size > CACHED_HEADERS_MAX) results.clear();
    if (!results.has(text)) results.set(text, compute(text));
    return results.get(text)!;
  };
}

/** A number stays as it is. */
function decimalText(json: unknown, scale: number): unknown {
  const isEncoded = typeof json === "string" && json.length % 4 === 0 && BASE64.test(json);
  return isEncoded ? readDecimal(Buffer.from(json, "base64"), scale).toString() : json;
}

/** Null unless it is a decimal of the form `{"scale": 2, "value": "BOI="}`. */
export function variableScaleOf(json: unknown): number | null {
  const scale: unknown = isJsonObject(json) ? Reflect.get(json, "scale") : null;
  const text = JSON.stringify(scale ?? null);
  return /^-?\d{1,5}$/.test(text) ? Number(text) : null;
}

/** The decimal places of a VariableScaleDecimal in either form; 0 for other values. */
export function placesOf(json: unknown): number {
  const isNumber = typeof json === "number" || JSON.isRawJSON(json);
  return (isNumber ? parseDecimal(JSON.stringify(json))?.scale : variableScaleOf(json)) ?? 0;
}

function variableDecimalText(json: unknown): unknown {
  const scale = variableScaleOf(json);
  return scale === null ? json : decimalText(Reflect.get(json as object, "value"), scale);
}

/** A time belongs to the millisecond that precedes it. PostgreSQL's infinities become the first and last TIMESTAMP. */
function millisecondsOf(json: unknown, unitsPerMs: bigint): unknown {
  const digits = typeof json === "number" || JSON.isRawJSON(json) ? JSON.stringify(json) : "";
  if (!/^-?\d{1,19}$/.test(digits)) return json;
  const units = BigInt(digits);
  const ms = (units - (units < 0n ? unitsPerMs - 1n : 0n)) / unitsPerMs;
  return Number(ms > SAFE_MAX ? SAFE_MAX : ms < -SAFE_MAX ? -SAFE_MAX : ms);
}

/** Null if the column takes the JSON as it is, as a STRING does. */
function fieldDecoder(label: Label, type: SqlType): JsonDecoder | null {
  const { name } = label;
  if (type.kind === "ARRAY") {
    const decode = fieldDecoder(label, type.item);
    return decode && ((json) => (Array.isArray(json) ? json.map(decode) : json));
  }
  const decode = encodedDecoder(label, type);
  const time = LOGICAL_TIMES.get(name);
  const takesCount = isNumeric(type) || type.kind.startsWith("TIME") || (type.kind === "DATE" && name === "Date");
  if (time === undefined || !takesCount) return decode;
  // ISO text is read like its count, so a BIGINT still gets microseconds, and 24:00:00 and the infinities fit.
  return (json) => {
    const count = typeof json === "string" ? time.countOf(json) : null;
    const given = count === null ? json : exactCount(count);
    return decode === null ? given : decode(given);
  };
}

const exactCount = (count: bigint) =>
  Number.isSafeInteger(Number(count)) ? Number(count) : JSON.rawJSON(String(count));

function encodedDecoder({ name, scale }: Label, type: SqlType): JsonDecoder | null {
  if (isNumeric(type) && name === "Decimal") return (json) => decimalText(json, scale);
  if (isNumeric(type)) return name === "VariableScaleDecimal" ? variableDecimalText : null;
  if (type.kind !== "DATE" && type.kind !== "TIME" && type.kind !== "TIMESTAMP") return null;
  if (/^(?:IsoDate|IsoTime|ZonedTime)$/.test(name))
    return (json) => (typeof json === "string" ? json.replace(/Z$/, "") : json);
  if (type.kind === "DATE") return null;
  if (name === "Date")
    return (json) => (typeof json === "number" || JSON.isRawJSON(json) ? Number(JSON.stringify(json)) * DAY_MS : json);
  const unitsPerMs = UNITS_PER_MS.get(name);
  return unitsPerMs === undefined ? null : (json) => millisecondsOf(json, unitsPerMs);
}

/** Each name with the type of the column that reads it. */
function typesByName(fields: readonly Field[], names: readonly string[]): Map<string, SqlType> {
  return new Map(matchNames(fields, names).flatMap((at, field) => (at < 0 ? [] : [[names[at]!, fields[field]!.type]])));
}

/** For a row, or an envelope of rows. Null if no field needs it. */
export function rowDecoder(labels: readonly Label[], type: SqlType, rows = ENVELOPE_ROWS): JsonDecoder | null {
  if (type.kind !== "STRUCT") return null;
  const byField = new Map(labels.map((label) => [label.field, label]));
  const decoders = [...typesByName(type.fields, [...byField.keys(), ...rows])].flatMap(([name, own]) => {
    const label = byField.get(name);
    const decode = (rows.includes(name) ? rowDecoder(labels, own, []) : null) ?? (label && fieldDecoder(label, own));
    return decode ? { name, decode } : [];
  });
  if (decoders.length === 0) return null;
  return (json) => {
    if (!isJsonObject(json)) return json;
    for (const { name, decode } of decoders)
      if (Object.hasOwn(json, name)) Reflect.set(json, name, decode(Reflect.get(json, name)));
    return json;
  };
}

/** The header for a query's results, whose times are in milliseconds and whose decimals are numbers. */
export function relabelled(header: string, columns: readonly Field[]): Uint8Array {
  const rows = columns.flatMap(({ name, type }) =>
    ENVELOPE_ROWS.includes(name) && type.kind === "STRUCT" ? type.fields : [],
  );
  const types = new Map([...columns, ...rows].map(({ name, type }) => [encodeURIComponent(name), type]));
  const text = header.replaceAll(/(?<=^|&)([^&=]+)=(\w+(?::-?\d+)?)/g, (entry, field: string) => {
    const type = types.get(field);
    return `${field}=${(type && labelOfType(type)) ?? entry.slice(field.length + 1)}`;
  });
  return Buffer.from(text, "latin1");
}

function labelOfType(type: SqlType): string | undefined {
  if (type.kind === "ARRAY") return labelOfType(type.item);
  return type.kind === "DECIMAL" ? `Decimal:${type.scale}` : RESULT_LABELS.get(type.kind);
}

/** By format, the types that Connect's converters do not recognize. */
const UNTYPED_TIMES = new Map([
  ["JSON", ["DATE", "TIME", "TIMESTAMP"]],
  ["PROTOBUF", ["DATE", "TIME"]],
]);

/** XT31. Empty if no column needs it. */
export function timesHeadersOf({ topic, columns, keyFormat, valueFormat }: TopicLayout): Header[] {
  const labels = columns.flatMap(({ name, type, role }) => {
    const format = role === "key" ? keyFormat : valueFormat;
    const [item, brackets] = type.kind === "ARRAY" ? [type.item, "[]"] : [type, ""];
    if (!UNTYPED_TIMES.get(format.name)?.includes(item.kind)) return [];
    return `${role === "key" && !format.isWrapped ? "" : encodeURIComponent(name)}=${labelOfType(item)}${brackets}`;
  });
  return labels.length === 0 ? [] : [timesHeader(topic, labels)];
}

export function timesHeader(topic: string, labels: readonly string[]): Header {
  return { key: TIMES_HEADER, value: Buffer.from(`${topic}?${labels.join("&")}`) };
}
