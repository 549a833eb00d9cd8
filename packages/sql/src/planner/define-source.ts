/** CREATE STREAM, CREATE TABLE and ALTER (XP24). */
import type { Catalog, Column, Format, KeyWindow, SourceDefinition } from "../catalog/definitions.ts";
import type { TopicPart } from "../formats/registry/schema-format.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { UNIT_MS } from "../language/expression.ts";
import { COLUMNS_MAX } from "../language/limits.ts";
import { formatName, formatString } from "../language/names.ts";
import type { ColumnDeclaration, SourceKind, StatementOf } from "../language/statement.ts";
import { arrayType, BYTES, formatType, isSameType, STRING, structType } from "../language/types.ts";
import { calendarField, calendarSize } from "../language/window-size.ts";
import { calendarWindowsOf } from "./calendar-windows.ts";
import { checkFormat, usesRegistry } from "../formats/check-format.ts";
import { requireKeyType } from "./expression-checks.ts";
import {
  checkFormats,
  type InferredColumns,
  type PlanSettings,
  readFormat,
  readTimestamp,
  readTopicSettings,
  type Side,
  type TopicSettings,
} from "./layout.ts";
import { Properties } from "./properties.ts";
import { PSEUDO_COLUMNS } from "./scope.ts";
import { columnsOf, requireWritableSource } from "./sources.ts";

const HEADERS_TYPE = arrayType(
  structType([
    { name: "KEY", type: STRING },
    { name: "VALUE", type: BYTES },
  ]),
);

type Create = StatementOf<"create">;

/** The schemas whose columns `defineSource` needs: those of a registry format for which no columns are declared. */
export function columnsToInfer(statement: Create, settings: PlanSettings = {}): TopicPart[] {
  const properties = new Properties(statement.properties, "CREATE", statement.name.at);
  if (properties.has("ENVELOPE"))
    throw properties.error("ENVELOPE", "ENVELOPE needs a cluster, whose events it samples");
  const topic = properties.topic(null);
  const columns = statement.columns.map((column) => columnOf(column, statement.sourceKind));
  return (["KEY", "VALUE"] as const).flatMap((side) => {
    const isKey = side === "KEY";
    const count = columnsOf({ columns }, isKey ? "key" : "value").length;
    const format = formatOf(properties, side, count === 0 ? null : count, settings);
    if (count > 0 && format.schemaId !== undefined)
      throw properties.error(
        `${side}_SCHEMA_ID`,
        `${side}_SCHEMA_ID defines the ${side.toLowerCase()} columns, but the statement also declares some; ` +
          `remove either`,
      );
    return count === 0 && usesRegistry(format) ? [{ topic, isKey, format }] : [];
  });
}

export function defineSource(
  statement: Create,
  inferred: InferredColumns = {},
  settings: PlanSettings = {},
): { source: SourceDefinition; topicSettings: TopicSettings } {
  const { sourceKind: kind, name } = statement;
  const properties = new Properties(statement.properties, "CREATE", name.at);
  const requests = columnsToInfer(statement, settings);
  const all = new ColumnList();
  for (const { isKey } of requests)
    for (const field of (isKey ? inferred.key : inferred.value) ?? [])
      all.add({ name: field.name, type: field.type, role: isKey ? "key" : "value" }, name.at, true);
  for (const declaration of statement.columns) all.add(columnOf(declaration, kind), declaration.at);
  const columns = [...columnsOf(all, "key"), ...all.columns.filter(({ role }) => role !== "key")];
  if (columns.length === 0)
    throw new SqlError(
      `${formatName(name.name)} has no columns; ` +
        `declare them, or use AVRO, JSON_SR or PROTOBUF to infer them from a schema`,
      name.at,
    );
  if (kind === "TABLE" && columns[0]!.role !== "key")
    throw new SqlError(
      `table ${formatName(name.name)} has no primary key; ` +
        `declare the column in the record key, such as id STRING PRIMARY KEY`,
      name.at,
    );
  const formatFor = (side: Side): Format =>
    requests.find(({ isKey }) => isKey === (side === "KEY"))?.format ??
    formatOf(properties, side, columnsOf(all, side === "KEY" ? "key" : "value").length, settings);
  const source: SourceDefinition = {
    name: name.name,
    kind,
    isReadOnly: statement.isSource,
    topic: properties.topic(null),
    columns,
    keyFormat: formatFor("KEY"),
    valueFormat: formatFor("VALUE"),
    window: readWindow(properties, columns),
    timestamp: readTimestamp(properties, columns),
  };
  checkFormats(source, properties);
  return { source, topicSettings: readTopicSettings(properties, source, null) };
}

/** The caller rejects a source that was created by a query. */
export function alterSource(statement: StatementOf<"alter">, catalog: Catalog): SourceDefinition {
  const source = requireWritableSource(statement.name, catalog);
  const name = formatName(source.name);
  if (source.kind !== statement.sourceKind)
    throw new SqlError(`${name} is a ${source.kind.toLowerCase()}; use ALTER ${source.kind}`, statement.name.at);
  const all = new ColumnList();
  for (const column of source.columns) all.add(column, statement.name.at);
  let altered = source;
  for (const declaration of statement.added) {
    const column = columnOf(declaration, source.kind);
    const { at } = declaration;
    if (column.role === "key") throw new SqlError(`ALTER cannot change the key; drop ${name} and create it again`, at);
    all.add(column, at);
    if (column.role === "value") {
      const { valueFormat } = source;
      if (valueFormat.schemaId !== undefined)
        throw new SqlError(`the columns of ${name} come from VALUE_SCHEMA_ID; use CREATE OR REPLACE with a new id`, at);
      if (!valueFormat.isWrapped && valueFormat.name !== "DELIMITED")
        throw new SqlError(`the value of ${name} is a single unwrapped column; drop ${name} and create it again`, at);
      altered = { ...source, valueFormat: { ...valueFormat, isWrapped: true } };
      checkFormat(altered.valueFormat, columnsOf(all, "value"), false, at);
    }
  }
  return { ...altered, columns: all.columns };
}

function formatOf(properties: Properties, side: Side, columnCount: number | null, settings: PlanSettings): Format {
  const name = side === "KEY" ? (settings.defaultKeyFormat ?? "KAFKA") : settings.defaultValueFormat;
  return readFormat(properties, side, columnCount, name === undefined ? null : { name }, settings);
}

function columnOf({ name, type, constraint, at }: ColumnDeclaration, kind: SourceKind): Column {
  if (constraint === null) return { name, type, role: "value" };
  if (constraint === "KEY" || constraint === "PRIMARY KEY") {
    const expected = kind === "STREAM" ? "KEY" : "PRIMARY KEY";
    if (constraint === expected) return { name, type, role: "key" };
    throw new SqlError(`a ${kind.toLowerCase()} cannot have a ${constraint} column; write ${expected}`, at);
  }
  const expected = constraint === "HEADERS" ? HEADERS_TYPE : BYTES;
  if (!isSameType(type, expected))
    throw new SqlError(
      `header column ${formatName(name)} is ${formatType(type)}; declare it as ${formatType(expected)}`,
      at,
    );
  return constraint === "HEADERS"
    ? { name, type, role: "headers" }
    : { name, type, role: "header", header: constraint.header };
}

/** Rejects a column that conflicts with the earlier ones. */
class ColumnList {
  readonly columns: Column[] = [];
  readonly #inferred = new Set<string>();

  add(column: Column, at: Position, isInferred = false): void {
    const name = formatName(column.name);
    if (PSEUDO_COLUMNS.has(column.name))
      throw new SqlError(
        `${name} is the name of a pseudo-column; ` +
          `${isInferred ? "declare the columns without it" : "choose another name"}`,
        at,
      );
    if (this.#inferred.has(column.name))
      throw new SqlError(
        `the schema in the Schema Registry also has a column ${name}; declare the key column with another name`,
        at,
      );
    if (this.columns.some((other) => other.name === column.name))
      throw new SqlError(`column ${name} already exists; choose another name`, at);
    if (this.columns.length === COLUMNS_MAX)
      throw new SqlError(`there are more than ${COLUMNS_MAX} columns; declare fewer`, at);
    if (column.role === "key") requireKeyType(column.type, at);
    if (column.role === "headers" || column.role === "header") {
      const overlapping = this.columns.find(
        ({ role, header }) =>
          role === "headers" || (role === "header" && (column.role === "headers" || header === column.header)),
      );
      const what = column.header === undefined ? "headers" : `the header ${formatString(column.header)}`;
      if (overlapping !== undefined)
        throw new SqlError(
          `column ${formatName(overlapping.name)} already reads ${what}; remove one of the columns`,
          at,
        );
    }
    if (isInferred) this.#inferred.add(column.name);
    this.columns.push(column);
  }
}

function readWindow(properties: Properties, columns: readonly Column[]): KeyWindow | null {
  const type = properties.choice("WINDOW_TYPE", ["TUMBLING", "HOPPING", "SESSION"]);
  const size = properties.text("WINDOW_SIZE");
  if (type !== null && columns[0]?.role !== "key")
    throw properties.error("WINDOW_TYPE", "a windowed source needs a key column; declare one, or remove WINDOW_TYPE");
  const timeZone = properties.text("WINDOW_TIME_ZONE");
  if (timeZone !== null && type !== "TUMBLING")
    throw properties.error(
      "WINDOW_TIME_ZONE",
      "WINDOW_TIME_ZONE applies only to the WINDOW_TYPE 'TUMBLING'; set that, or remove it",
    );
  if (type === null || type === "SESSION") {
    if (size === null) return type && { type, sizeMs: null, retentionMs: null };
    throw properties.error(
      "WINDOW_SIZE",
      "WINDOW_SIZE applies only to the WINDOW_TYPE 'TUMBLING' or 'HOPPING'; set one, or remove it",
    );
  }
  if (size === null)
    throw properties.error("WINDOW_TYPE", `${type} windows need a size; add WINDOW_SIZE = '10 SECONDS'`);
  const [, count, unit] = /^(\d+)\s+([A-Z]+?)S?$/.exec(size.trim().toUpperCase()) ?? [];
  const sizeMs = Number(count) * (Object.entries(UNIT_MS).find(([name]) => name === `${unit}S`)?.[1] ?? 0);
  const at = properties.positionOf("WINDOW_TIME_ZONE", "WINDOW_SIZE");
  const written = calendarSize(Number(count), unit ?? "", at) ?? { sizeMs, unit: null };
  const { calendar } = written.sizeMs > 0 ? calendarField(type, written, timeZone, at) : {};
  if (calendar !== undefined)
    return { type, sizeMs: calendarWindowsOf(calendar, 0, at).sizeMaxMs, retentionMs: null, calendar };
  if (Number.isSafeInteger(sizeMs) && sizeMs > 0) return { type, sizeMs, retentionMs: null };
  throw properties.invalid("WINDOW_SIZE", "use a positive integer and a time unit, such as '10 SECONDS'");
}
