/** The topic, key fields and value fields of a table under a connector's settings. */
import { hash } from "node:crypto";
import type { ConnectValue } from "@vitrine/connect/plugin";
import { unavailableValue } from "../../unavailable-value.ts";
import { type CaptureRules, qualifiedName } from "./capture-rules.ts";
import type { TableColumn, TableDescription } from "../database/catalog.ts";
import { columnDefault } from "../types/column-default.ts";
import { columnKind } from "../types/column-kind.ts";
import type { ColumnMask } from "./column-masks.ts";
import { type Field, nullable } from "./row-format.ts";
import { placeholderOf } from "../large-values/settings.ts";
import { type PostgresSourceConfig, hasEarlierDefaults, topicPrefix } from "../settings.ts";
import { UnrepresentableValue, type ValueKind, textKind } from "../types/value-kind.ts";

export interface TableShape {
  readonly table: TableDescription;
  readonly topic: string;
  /** What the names of its schemas start with. */
  readonly schemaPrefix: string;
  /** Empty: the table has no key. */
  readonly key: readonly Field[];
  readonly value: readonly Field[];
}

export function tableShape(table: TableDescription, rules: CaptureRules, config: PostgresSourceConfig): TableShape {
  const names = table.columns.map(({ name }) => name);
  const customKey = rules.customKey(table, names);
  const keyNames = customKey.length > 0 ? customKey : table.key;
  const fullName = (name: string) => `${qualifiedName(table)}.${name}`;
  const field = (name: string, isKey: boolean): Field[] => {
    const index = names.indexOf(name);
    const column = table.columns[index]!;
    // A key without one of its columns would merge rows.
    const kind = columnKind(column.type, config) ?? (isKey ? textKind() : null);
    if (kind === null) return [];
    const masks = rules.masksOf(fullName(name));
    if (isKey && masks.some(({ type }) => type === "replace"))
      throw new Error(
        `the key column ${fullName(name)} cannot be masked with asterisks; use column.mask.hash, or choose another key with message.key.columns`,
      );
    const plain = { ...plainField(column, kind, config), column: fullName(name), index };
    const hides = !rules.isColumnIncluded(plain.column) || masked(plain, column, masks, false, config) !== plain;
    const isExposed = isKey && hides && customKey.length === 0 && !masks.some(({ type }) => type === "hash");
    if (isExposed && !hasEarlierDefaults(config))
      throw new Error(
        `the column ${plain.column} is excluded or truncated, but the key would show it; hash it with ` +
          "column.mask.hash, or name the key's columns in message.key.columns",
      );
    const shown = masked(isKey ? unaltered(plain) : plain, column, masks, isKey, config);
    if (isKey || config["required.fields.enabled"]) return [shown];
    // `before` shares its schema with `after`, and converters would replace its nulls with a default.
    return [{ ...(keyNames.includes(name) ? shown : nullable(shown)), ifNotLogged: null }];
  };
  const value = names.filter((name) => rules.isColumnIncluded(fullName(name))).flatMap((name) => field(name, false));
  const clash = value.find(({ name }, at) => value.findIndex((other) => other.name === name) !== at);
  if (clash !== undefined)
    throw new Error(
      `two columns of ${qualifiedName(table)} become the field ${clash.name}; use field.name.adjustment.mode=avro_unicode`,
    );
  const topic = topicOf(table, config);
  return {
    table,
    topic,
    schemaPrefix: adjustedName(topic, config["schema.name.adjustment.mode"], true),
    key: keyNames.flatMap((name) => field(name, true)),
    value,
  };
}

/**
 * Debezium replaces what a topic's name cannot have with underscores, so "订单" and "客户" would share a topic, as would
 * "a.b".c and a."b.c". Such names end with a hash, which does not depend on which other tables exist (IO53a).
 */
function topicOf({ schema, name }: TableDescription, config: PostgresSourceConfig): string {
  const topic = [topicPrefix(config), schema, name].join(config["topic.delimiter"]).replaceAll(/[^\w.-]/g, "_");
  if (hasEarlierDefaults(config) || config["topic.naming.strategy"]) return topic;
  if (/^[\w-]+$/.test(schema) && /^[\w.-]+$/.test(name)) return topic;
  return `${topic}_${hash("sha256", `${schema}\0${name}`).slice(0, 8)}`;
}

function plainField(column: TableColumn, kind: ValueKind, config: PostgresSourceConfig) {
  const { isRequired, defaultExpression: expression, type } = column;
  // Converters replace null with the default, so a nullable column has none.
  // With legacy types, a default would give keys a new schema id, and so another partition.
  const hasDefault = isRequired && expression !== null && config["legacy.types.enabled"] !== true;
  const initial = hasDefault ? columnDefault(expression, type, kind) : undefined;
  const marker = placeholderOf(config);
  const isHstoreJson = type.name === "hstore" && kind.schema.type === "string";
  return {
    name: adjustedName(column.name, config["field.name.adjustment.mode"], false),
    schema: {
      ...kind.schema,
      ...(isRequired ? {} : { optional: true }),
      ...(initial === undefined ? {} : { default: initial }),
    },
    isJsonText: (type.element ?? type).name === "json",
    read: kind.read,
    readText: (text: string) => text,
    isAltered: kind.isAltered ?? null,
    ifNull: null,
    ifNotLogged: isRequired ? (initial ?? kind.zero) : null,
    ifUnchanged: isHstoreJson ? JSON.stringify({ [marker]: marker }) : unavailableValue(kind.schema, marker),
  };
}

/** An altered key could be that of another row. */
function unaltered(field: Field): Field {
  const { read, isAltered } = field;
  if (isAltered === null) return field;
  return {
    ...field,
    read(text) {
      if (isAltered(text)) throw new UnrepresentableValue("a key must be exact");
      return read(text);
    },
  };
}

/** A masked column of any type becomes a string. The key is hashed like the value, but never truncated. */
function masked(
  field: Field,
  { type, isRequired }: TableColumn,
  masks: readonly ColumnMask[],
  isKey: boolean,
  config: PostgresSourceConfig,
): Field {
  const mask = masks.find((one) => one.type === "replace") ?? masks.find((one) => one.type === "hash");
  if (mask === undefined) {
    const lengths = masks.flatMap((one) => (one.type === "truncate" ? [one.length] : []));
    return isKey || lengths.length === 0 ? field : truncated(field, Math.min(...lengths));
  }
  const schema = { type: "string", ...(isRequired ? {} : { optional: true }), parameters: { masked: "true" } } as const;
  if (mask.type === "replace") {
    const { text } = mask;
    return { ...field, schema, read: () => text, isAltered: null, ifNull: text, ifNotLogged: text, ifUnchanged: text };
  }
  // Debezium cuts the hash to the column's length.
  const hasLength = !isKey && (type.name === "varchar" || type.name === "bpchar") && type.modifier > 4;
  const read = (text: string) => mask.hash(text).slice(0, hasLength ? type.modifier - 4 : undefined);
  const ifUnchanged = unavailableValue(schema, placeholderOf(config));
  return { ...field, schema, read, isAltered: null, ifNotLogged: isRequired ? read("") : null, ifUnchanged };
}

function truncated(field: Field, length: number): Field {
  const { schema, read } = field;
  if (schema.type !== "string" && (schema.type !== "bytes" || schema.name !== undefined)) return field;
  const cut = (value: ConnectValue): ConnectValue => {
    if (typeof value !== "string") return value instanceof Uint8Array ? value.subarray(0, length) : value;
    // Half of a surrogate pair is not text.
    return value.slice(0, length).replace(/[\uD800-\uDBFF]$/, "");
  };
  return {
    ...field,
    schema: { ...schema, parameters: { ...schema.parameters, truncateLength: String(length) } },
    read: (text) => cut(read(text)),
    readText: cut,
    isAltered: null,
    ifNotLogged: cut(field.ifNotLogged),
  };
}

/** Replaces what Avro does not allow in names. */
function adjustedName(name: string, mode: "none" | "avro" | "avro_unicode", keepsDots: boolean): string {
  if (mode === "none") return name;
  return name.replaceAll(mode === "avro" ? /^\d|\W/g : /^\d|[\W_]/g, (unit) => {
    if (unit === "." && keepsDots) return unit;
    if (mode === "avro") return /\d/.test(unit) ? `_${unit}` : "_";
    return `_u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}
