/** Widens inferred types so that they also hold a record from outside the sample. */
import type { TopicLayout } from "../catalog/definitions.ts";
import { BYTES, DOUBLE, type Field, type SqlType, STRING } from "../language/types.ts";
import { matchNames } from "./field-names.ts";
import { inferJsonType, isJsonObject } from "./infer-json.ts";
import { jsonIn, textIn } from "./sniff.ts";

/** The types stay as they are if they come from a schema, or if the bytes are not in the topic's format. */
export function widenLayout(layout: TopicLayout, part: "key" | "value", bytes: Uint8Array): TopicLayout {
  const format = part === "key" ? layout.keyFormat : layout.valueFormat;
  const own = layout.columns.filter(({ role }) => role === part);
  const json = format.name === "JSON" ? jsonIn(textIn(bytes)) : undefined;
  let types: readonly SqlType[] = [];
  if (format.name === "KAFKA") types = [BYTES];
  else if (!format.isWrapped) types = own.map(({ type }) => widen(type, json));
  else if (isJsonObject(json)) types = widenFields(own, json).map(({ type }) => type);
  const columns = layout.columns.map((column) => ({ ...column, type: types[own.indexOf(column)] ?? column.type }));
  return { ...layout, columns };
}

function widenFields(fields: readonly Field[], json: object): Field[] {
  const values: unknown[] = Object.values(json);
  const matches = matchNames(fields, Object.keys(json));
  return fields.map(({ name, type }, at) => ({ name, type: widen(type, values[matches[at]!]) }));
}

/** A STRING holds any JSON value. */
function widen(type: SqlType, json: unknown): SqlType {
  if (json === null || json === undefined || type.kind === "STRING") return type;
  if (type.kind === "ARRAY" && Array.isArray(json)) return { ...type, item: json.reduce<SqlType>(widen, type.item) };
  if (type.kind === "STRUCT" && isJsonObject(json)) return { ...type, fields: widenFields(type.fields, json) };
  if (type.kind === "MAP" && isJsonObject(json))
    return { ...type, value: Object.values(json).reduce<SqlType>(widen, type.value) };
  const { kind } = inferJsonType([json]);
  if (kind === type.kind) return type;
  return [kind, type.kind].every((one) => one === "BIGINT" || one === "DOUBLE") ? DOUBLE : STRING;
}
