/** Conversions between types: explicit casts, and the subset that is applied implicitly. */
import { Big } from "big.js";
import { isoDateText } from "@vitrine/formats/epoch-days";
import { ValueError } from "../language/errors.ts";
import { arrayType, DOUBLE, isSameType, mapType, type SqlType, structType, type TypeOf } from "../language/types.ts";
import { type Long, parseLong, toInteger, toLong } from "./bigint.ts";
import { isPrimitive } from "./compare.ts";
import { asDecimalType, boundedDecimalType, decimalToDouble, fitDecimal, parseDecimal } from "./decimal.ts";
import { parseDouble } from "./double.ts";
import { outOfRange } from "./invalid-value.ts";
import { textFormatterFor } from "./text.ts";
import {
  dateOfTimestamp,
  DAY_MS,
  parseDate,
  parseTime,
  parseTimestamp,
  timeOfTimestamp,
  timestampOrNaN,
} from "./time.ts";
import type { Row, Value } from "./value.ts";

/** Maps NULL to NULL. Throws a `ValueError` if the value does not fit. */
export type Caster = (value: Value) => Value;
type NonNullCaster = (value: never) => Value;
/** Replaces the usual conversion of some types, also inside compound values. */
export type SpecialCasts = (from: SqlType, to: SqlType) => NonNullCaster | undefined;

/** What `casterFor` returns if both types have the same representation. */
export const unchanged: Caster = (value) => value;

const NUMERIC_KINDS: readonly SqlType["kind"][] = ["INTEGER", "BIGINT", "DECIMAL", "DOUBLE"];

export function isNumeric(type: SqlType): boolean {
  return NUMERIC_KINDS.includes(type.kind);
}

/** Null if CAST does not support the pair. */
export function casterFor(from: SqlType, to: SqlType, special?: SpecialCasts): Caster | null {
  if (from.kind === "NULL" || isSameType(from, to)) return unchanged;
  if (from.kind === "INTEGER" && (to.kind === "BIGINT" || to.kind === "DOUBLE")) return unchanged;
  if (from.kind === "DECIMAL" && to.kind === "DECIMAL" && canCoerce(from, to)) return unchanged;
  const cast = special?.(from, to) ?? nonNullCasterFor(from, to, special);
  return cast && ((value) => (value === null ? null : cast(value as never)));
}

function nonNullCasterFor(from: SqlType, to: SqlType, special?: SpecialCasts): NonNullCaster | null {
  if (to.kind === "STRING") return from.kind === "BYTES" ? null : textFormatterFor(from);
  if (from.kind === "STRING") return parserFor(to);
  if (isNumeric(from)) return numberCasterFor(from, to);
  if (from.kind === "TIMESTAMP" && to.kind === "DATE") return dateOfTimestamp;
  if (from.kind === "TIMESTAMP" && to.kind === "TIME") return timeOfTimestamp;
  if (from.kind === "DATE" && to.kind === "TIMESTAMP") return startOfDay;
  if (from.kind === "MAP" && to.kind === "MAP") return mapCasterFor(from, to, special);
  if (from.kind === "STRUCT" && to.kind === "STRUCT") return structCasterFor(from, to, special);
  if (from.kind !== "ARRAY" || to.kind !== "ARRAY") return null;
  const castItem = casterFor(from.item, to.item, special);
  return castItem && ((items: Row) => items.map(castItem));
}

function startOfDay(days: number): number {
  if (Number.isSafeInteger(days * DAY_MS)) return days * DAY_MS;
  throw outOfRange(isoDateText(days), "TIMESTAMP", "DATE");
}

function parserFor(to: SqlType): ((text: string) => Value) | null {
  if (to.kind === "BOOLEAN") return (text) => text.trim().toLowerCase() === "true";
  if (to.kind === "INTEGER") return (text) => toInteger(parseLong(text.trim(), "INTEGER"));
  if (to.kind === "BIGINT") return (text) => parseLong(text.trim());
  if (to.kind === "DOUBLE") return (text) => parseDouble(text.trim());
  if (to.kind === "DECIMAL") return (text) => fitDecimal(parseDecimal(text.trim()), to);
  if (to.kind === "DATE") return (text) => parsePart(text.trim(), "DATE", parseDate);
  if (to.kind === "TIME") return (text) => parsePart(text.trim(), "TIME", parseTime);
  return to.kind === "TIMESTAMP" ? (text) => parseTimestamp(text.trim()) : null;
}

function numberCasterFor(from: SqlType, to: SqlType): NonNullCaster | null {
  if (to.kind === "DOUBLE") return from.kind === "DECIMAL" ? decimalToDouble : Number;
  if (to.kind === "DECIMAL") {
    if (from.kind === "DECIMAL") return (value: Big) => fitDecimal(value, to);
    return (value: Long) => fitDecimal(parseDecimal(String(value)), to);
  }
  if (to.kind !== "INTEGER" && to.kind !== "BIGINT") return null;
  const narrow = to.kind === "INTEGER" ? toInteger : toLong;
  if (from.kind === "DOUBLE") return (value: number) => narrow(Math.trunc(value));
  if (from.kind === "DECIMAL") return (value: Big) => narrow(parseLong(value.toFixed(0, Big.roundDown), to.kind));
  return narrow;
}

function mapCasterFor(from: TypeOf<"MAP">, to: TypeOf<"MAP">, special?: SpecialCasts): NonNullCaster | null {
  const castKey = casterFor(from.key, to.key, special);
  const castValue = casterFor(from.value, to.value, special);
  if (castKey === null || castValue === null || !isPrimitive(to.key)) return null;
  return (map: ReadonlyMap<Value, Value>) => {
    const result = new Map<Value, Value>();
    for (const [key, value] of map) result.set(castKey(key), castValue(value));
    if (result.size < map.size) throw new ValueError(`two map keys are equal as ${to.key.kind}; keep the key type`);
    return result;
  };
}

function fieldsByName(type: TypeOf<"STRUCT">): Map<string, { index: number; type: SqlType }> {
  return new Map(type.fields.map((field, index) => [field.name, { index, type: field.type }]));
}

function structCasterFor(from: TypeOf<"STRUCT">, to: TypeOf<"STRUCT">, special?: SpecialCasts): NonNullCaster | null {
  const sources = fieldsByName(from);
  const readers: ((row: Row) => Value)[] = [];
  for (const field of to.fields) {
    const source = sources.get(field.name);
    const cast = source === undefined ? unchanged : casterFor(source.type, field.type, special);
    if (cast === null) return null;
    readers.push(source === undefined ? () => null : (row) => cast(row[source.index] ?? null));
  }
  return (row: Row) => readers.map((read) => read(row));
}

/** Whether the conversion is implicit. `casterFor` performs it. */
export function canCoerce(from: SqlType, to: SqlType): boolean {
  if (from.kind === "NULL") return true;
  if (isNumeric(from) && isNumeric(to)) {
    if (NUMERIC_KINDS.indexOf(from.kind) > NUMERIC_KINDS.indexOf(to.kind)) return false;
    if (to.kind !== "DECIMAL") return true;
    const { precision, scale } = asDecimalType(from);
    return scale <= to.scale && precision - scale <= to.precision - to.scale;
  }
  if (from.kind === "ARRAY" && to.kind === "ARRAY") return canCoerce(from.item, to.item);
  if (from.kind === "MAP" && to.kind === "MAP") return canCoerce(from.key, to.key) && canCoerce(from.value, to.value);
  if (from.kind !== "STRUCT" || to.kind !== "STRUCT") return from.kind === to.kind;
  const targets = fieldsByName(to);
  return from.fields.every((field) => canCoerce(field.type, targets.get(field.name)?.type ?? field.type));
}

/** The narrowest type to which both are coerced, or null. */
export function commonType(a: SqlType, b: SqlType): SqlType | null {
  if (a.kind === "NULL") return b;
  if (b.kind === "NULL") return a;
  if (isNumeric(a) && isNumeric(b)) return commonNumericType(a, b);
  if (a.kind === "ARRAY" && b.kind === "ARRAY") {
    const item = commonType(a.item, b.item);
    return item && arrayType(item);
  }
  if (a.kind === "MAP" && b.kind === "MAP") {
    const key = commonType(a.key, b.key);
    const value = commonType(a.value, b.value);
    return key && value && mapType(key, value);
  }
  if (a.kind !== "STRUCT" || b.kind !== "STRUCT") return a.kind === b.kind ? a : null;
  const fields = new Map(a.fields.map((field) => [field.name, field]));
  for (const field of b.fields) {
    const type = commonType(fields.get(field.name)?.type ?? field.type, field.type);
    if (type === null) return null;
    fields.set(field.name, { name: field.name, type });
  }
  return structType([...fields.values()]);
}

function commonNumericType(a: SqlType, b: SqlType): SqlType {
  if (a.kind === "DOUBLE" || b.kind === "DOUBLE") return DOUBLE;
  if (a.kind !== "DECIMAL" && b.kind !== "DECIMAL") return a.kind === "BIGINT" ? a : b;
  const first = asDecimalType(a);
  const second = asDecimalType(b);
  const wholeDigits = Math.max(first.precision - first.scale, second.precision - second.scale);
  return boundedDecimalType(wholeDigits, Math.max(first.scale, second.scale));
}

/** The error for text that has both a date and a time names the cast that accepts it. */
function parsePart(text: string, kind: "DATE" | "TIME", parse: (text: string) => number): number {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof ValueError) || !text.includes(":") || Number.isNaN(timestampOrNaN(text))) throw error;
    throw new ValueError(
      `${error.message}. For the ${kind} in UTC of such text, write CAST(CAST(x AS TIMESTAMP) AS ${kind})`,
    );
  }
}
