/** Widens inferred types so that they also hold a record from outside the sample. */
import type { Column, TopicLayout } from "../catalog/definitions.ts";
import { COLUMNS_MAX } from "../language/limits.ts";
import { BYTES, DOUBLE, type Field, type SqlType, STRING } from "../language/types.ts";
import type { Row, Value } from "../values/value.ts";
import { matchNames, withoutSystemNames, withUpperCaseNames } from "./field-names.ts";
import { inferJsonType, isJsonObject, UNSAMPLED } from "./infer-json.ts";
import { decimalOfScale } from "./infer-labelled.ts";
import { jsonIn, textIn } from "./sniff.ts";
import { placesOf } from "./type-header.ts";

/**
 * The types stay as they are if they come from a schema, or if the bytes are not in the topic's format. With
 * `unsampled`, only the column with that index changes, and its `UNSAMPLED` parts take the record's types.
 */
export function widenLayout(
  layout: TopicLayout,
  part: "key" | "value",
  bytes: Uint8Array,
  unsampled?: number,
): TopicLayout {
  const resolves = unsampled !== undefined;
  const format = part === "key" ? layout.keyFormat : layout.valueFormat;
  const own = layout.columns.filter(({ role }) => role === part);
  const json = format.name === "JSON" ? jsonIn(textIn(bytes)) : undefined;
  let types: readonly SqlType[] = [];
  if (format.name === "KAFKA") types = [BYTES];
  else if (!format.isWrapped) types = own.map(({ type }) => widen(type, json, resolves));
  else if (isJsonObject(json)) types = widenFields(own, json, resolves).map(({ type }) => type);
  const columns = layout.columns.map((column, at) =>
    resolves && at !== unsampled ? column : { ...column, type: types[own.indexOf(column)] ?? column.type },
  );
  return { ...layout, columns };
}

/** Appends the fields that the value has and the layout lacks: inside objects, and with `addsColumns` as columns. */
export function withMissingFields(layout: TopicLayout, bytes: Uint8Array, addsColumns: boolean): TopicLayout {
  const own = layout.columns.filter(({ role }) => role === "value");
  const json = jsonIn(textIn(bytes));
  if (!layout.valueFormat.isWrapped || !isJsonObject(json)) return layout;
  const fields = withoutSystemNames(extendFields(own, json).slice(0, addsColumns ? COLUMNS_MAX - 1 : own.length));
  const values = fields.map((field, at): Column => ({ role: "value", ...own[at], ...field }));
  return { ...layout, columns: [...layout.columns.filter(({ role }) => role !== "value"), ...values] };
}

function extendFields(fields: readonly Field[], json: object): Field[] {
  const entries: [string, unknown][] = Object.entries(json);
  const matches = matchNames(fields, Object.keys(json));
  const known = new Set(fields.map(({ name }) => name.toUpperCase()));
  const missing = entries.filter(([name]) => name !== "" && !known.has(name.toUpperCase()));
  return [
    ...fields.map(({ name, type }, at) => ({ name, type: extend(type, entries[matches[at]!]?.[1]) })),
    ...withUpperCaseNames(missing.map(([name, value]) => ({ name, type: inferJsonType([value], 1) }))),
  ];
}

function extend(type: SqlType, json: unknown): SqlType {
  if (type.kind === "ARRAY" && Array.isArray(json)) return { ...type, item: json.reduce<SqlType>(extend, type.item) };
  if (!isJsonObject(json)) return type;
  if (type.kind === "MAP") return { ...type, value: Object.values(json).reduce<SqlType>(extend, type.value) };
  return type.kind === "STRUCT" ? { ...type, fields: extendFields(type.fields, json) } : type;
}

function widenFields(fields: readonly Field[], json: object, resolves: boolean): Field[] {
  const values: unknown[] = Object.values(json);
  const matches = matchNames(fields, Object.keys(json));
  return fields.map(({ name, type }, at) => ({ name, type: widen(type, values[matches[at]!], resolves) }));
}

/** A STRING holds any JSON value. */
function widen(type: SqlType, json: unknown, resolves: boolean): SqlType {
  if (json === null || json === undefined) return type;
  if (type === UNSAMPLED && resolves) return Array.isArray(json) || isJsonObject(json) ? STRING : inferJsonType([json]);
  // These come from a type header, and their encoded form would be useless as text.
  if (type.kind === "DECIMAL") return decimalOfScale(Math.max(type.scale, placesOf(json)));
  if (["STRING", "DATE", "TIME", "TIMESTAMP"].includes(type.kind)) return type;
  const add = (known: SqlType, item: unknown) => widen(known, item, resolves);
  if (type.kind === "ARRAY" && Array.isArray(json)) return { ...type, item: json.reduce<SqlType>(add, type.item) };
  if (type.kind === "STRUCT" && isJsonObject(json))
    return { ...type, fields: widenFields(type.fields, json, resolves) };
  if (type.kind === "MAP" && isJsonObject(json))
    return { ...type, value: Object.values(json).reduce<SqlType>(add, type.value) };
  // Next to a fraction, an integer that a DOUBLE would round is inferred as a STRING.
  const { kind } = inferJsonType(type.kind === "DOUBLE" ? [json, 0.5] : [json]);
  if (kind === type.kind) return type;
  return [kind, type.kind].every((one) => one === "BIGINT" || one === "DOUBLE") ? DOUBLE : STRING;
}

type ValueTest = (value: Value) => boolean;

/** For each `UNSAMPLED` part of the type, a test of whether a value has data there. */
export function unsampledTests(type: SqlType): ValueTest[] {
  return testsOfParts(
    type,
    (part) => part === UNSAMPLED,
    (value) => value !== null,
  );
}

/** For each DOUBLE in the type, a test of whether a value there is so large that it may be a rounded integer. */
export function roundingTests(type: SqlType): ValueTest[] {
  return testsOfParts(
    type,
    ({ kind }) => kind === "DOUBLE",
    (value) => Math.abs(Number(value)) > Number.MAX_SAFE_INTEGER,
  );
}

export function testsOfParts(type: SqlType, isTested: (part: SqlType) => boolean, partTest: ValueTest): ValueTest[] {
  if (isTested(type)) return [partTest];
  if (type.kind === "STRUCT")
    return type.fields.flatMap((field, at) =>
      testsOfParts(field.type, isTested, partTest).map(
        (test) => (value: Value) => value !== null && test((value as Row)[at]!),
      ),
    );
  if (type.kind !== "ARRAY" && type.kind !== "MAP") return [];
  return testsOfParts(type.kind === "ARRAY" ? type.item : type.value, isTested, partTest).map(
    (test) => (value) => value !== null && [...(value as Row | ReadonlyMap<Value, Value>).values()].some(test),
  );
}
