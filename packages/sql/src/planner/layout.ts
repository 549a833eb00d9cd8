/** Turns WITH properties into formats, a timestamp column and topic settings (XP21 to XP23). */
import type { Column, Format, FormatName, SourceDefinition, TopicLayout } from "../catalog/definitions.ts";
import { checkFormat, usesRegistry } from "../formats/check-format.ts";
import { datePattern } from "../functions/date-pattern.ts";
import { SqlError, ValueError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import { type Field, formatType } from "../language/types.ts";
import { INT32_MAX, type Properties } from "./properties.ts";
import { listNames, suggestion } from "./sources.ts";

const FORMAT_NAMES: readonly FormatName[] = [
  "JSON",
  "JSON_SR",
  "AVRO",
  "PROTOBUF",
  "PROTOBUF_NOSR",
  "DELIMITED",
  "KAFKA",
  "NONE",
];
const NAMED_DELIMITERS = new Map([
  ["SPACE", " "],
  ["TAB", "\t"],
]);
const REPLICAS_MAX = 2 ** 15 - 1;

/** The server's or the session's settings that affect planning. */
export interface PlanSettings {
  /** `ksql.persistence.default.format.key`; KAFKA if absent. */
  readonly defaultKeyFormat?: FormatName | undefined;
  /** `ksql.persistence.default.format.value`. */
  readonly defaultValueFormat?: FormatName | undefined;
  /** `ksql.persistence.wrap.single.values`; true if absent. */
  readonly wrapSingleValues?: boolean | undefined;
  /** `ksql.output.topic.name.prefix`. */
  readonly topicPrefix?: string | undefined;
}

/** For creating the topic, or checking an existing one. A number is null if the statement does not set it. */
export interface TopicSettings {
  readonly partitions: number | null;
  readonly replicas: number | null;
  readonly retentionMs: number | null;
  /** An inherited retention is raised to this. */
  readonly retentionMinMs?: number;
  readonly cleanupPolicy: "delete" | "compact" | "compact,delete";
  /** The topic from which a new topic takes the numbers that are null. */
  readonly inheritsFrom: string | null;
}

/** The columns of the requested schemas. */
export interface InferredColumns {
  readonly key?: readonly Field[] | undefined;
  readonly value?: readonly Field[] | undefined;
}

export type Side = "KEY" | "VALUE";

/**
 * `columnCount` is null while the columns are yet to be inferred. `fallback` applies if the statement names no format.
 */
export function readFormat(
  properties: Properties,
  side: Side,
  columnCount: number | null,
  fallback: Omit<Format, "isWrapped"> | null,
  settings: PlanSettings,
): Format {
  if (properties.has("FORMAT") && properties.has(`${side}_FORMAT`))
    throw properties.error("FORMAT", `FORMAT cannot be combined with ${side}_FORMAT; use KEY_FORMAT and VALUE_FORMAT`);
  const name =
    properties.choice(`${side}_FORMAT`, FORMAT_NAMES) ?? properties.choice("FORMAT", FORMAT_NAMES) ?? fallback?.name;
  if (name === undefined)
    throw properties.error(
      "VALUE_FORMAT",
      "the value format is missing; add VALUE_FORMAT = 'JSON' or another format to WITH",
    );
  const inherited = fallback?.name === name ? fallback : null;
  const isProtobuf = name === "PROTOBUF" || name === "PROTOBUF_NOSR";
  const only = (property: string, isSupported: boolean, formats: string): string => {
    if (isSupported || !properties.has(property)) return property;
    throw properties.error(property, `${property} does not apply to the format ${name}; remove it, or use ${formats}`);
  };

  const delimiter =
    readDelimiter(properties, only(`${side}_DELIMITER`, name === "DELIMITED", "DELIMITED")) ??
    inherited?.delimiter ??
    null;
  const schemaId = properties.integer(
    only(`${side}_SCHEMA_ID`, usesRegistry({ name }), "AVRO, JSON_SR or PROTOBUF"),
    1,
    INT32_MAX,
  );
  const fullName = properties.text(
    only(`${side}_SCHEMA_FULL_NAME`, usesRegistry({ name }) || isProtobuf, "AVRO or PROTOBUF"),
  );
  const avroName =
    side === "KEY" ? null : properties.text(only("VALUE_AVRO_SCHEMA_FULL_NAME", name === "AVRO", "AVRO"));
  if (fullName !== null && avroName !== null)
    throw properties.error(
      "VALUE_AVRO_SCHEMA_FULL_NAME",
      "the schema name is set twice; keep only VALUE_SCHEMA_FULL_NAME",
    );
  const schemaFullName = fullName ?? avroName;
  const nullable = only(`${side}_PROTOBUF_NULLABLE_REPRESENTATION`, isProtobuf, "PROTOBUF");
  const nullableRepresentation =
    properties.choice(nullable, ["OPTIONAL", "WRAPPER"]) ?? inherited?.nullableRepresentation ?? null;
  return {
    name,
    isWrapped:
      side === "KEY" ? isProtobuf || (columnCount ?? 1) > 1 : isValueWrapped(properties, name, columnCount, settings),
    ...(delimiter !== null && { delimiter }),
    ...(schemaId !== null && { schemaId }),
    ...(schemaFullName !== null && { schemaFullName }),
    ...(nullableRepresentation !== null && { nullableRepresentation }),
  };
}

function readDelimiter(properties: Properties, name: string): string | null {
  const text = properties.text(name);
  if (text === null) return null;
  const delimiter = NAMED_DELIMITERS.get(text.toUpperCase()) ?? text;
  if (delimiter.length === 1 && !'"\r\n'.includes(delimiter)) return delimiter;
  throw properties.invalid(name, "use SPACE, TAB or one character other than a double quote or line break");
}

function isValueWrapped(
  properties: Properties,
  name: FormatName,
  columnCount: number | null,
  settings: PlanSettings,
): boolean {
  const property = "WRAP_SINGLE_VALUE";
  const choice = properties.choice(property, ["TRUE", "FALSE"]);
  if (columnCount !== null && columnCount !== 1) {
    if (choice === null) return true;
    throw properties.error(
      property,
      `${property} needs exactly one value column, but there are ${columnCount}; remove it`,
    );
  }
  if (name === "JSON" || name === "JSON_SR" || name === "AVRO")
    return choice === null ? columnCount === null || (settings.wrapSingleValues ?? true) : choice === "TRUE";
  const isWrapped = name === "PROTOBUF" || name === "PROTOBUF_NOSR";
  if (choice === null || (choice === "TRUE") === isWrapped) return isWrapped;
  throw properties.error(
    property,
    `the format ${name} ${isWrapped ? "always" : "never"} wraps a single value; remove ${property}`,
  );
}

export function checkFormats(
  layout: Pick<TopicLayout, "columns" | "keyFormat" | "valueFormat">,
  properties: Properties,
): void {
  const of = (role: Column["role"]): Column[] => layout.columns.filter((column) => column.role === role);
  checkFormat(layout.keyFormat, of("key"), true, properties.positionOf("KEY_FORMAT", "FORMAT"));
  checkFormat(layout.valueFormat, of("value"), false, properties.positionOf("VALUE_FORMAT", "FORMAT"));
}

export function readTimestamp(properties: Properties, columns: readonly Column[]): TopicLayout["timestamp"] {
  const written = properties.text("TIMESTAMP");
  const format = properties.text("TIMESTAMP_FORMAT");
  if (written === null) {
    if (format === null) return null;
    throw properties.error("TIMESTAMP_FORMAT", "TIMESTAMP_FORMAT needs a column; add TIMESTAMP = 'column'");
  }
  const quoted = /^([`"])(.*)\1$/s.exec(written)?.[2];
  const named = (name: string): Column | undefined => columns.find((column) => column.name === name);
  const column = quoted === undefined ? (named(written.toUpperCase()) ?? named(written)) : named(quoted);
  if (column === undefined) {
    const names = columns.map(({ name }) => name);
    throw properties.invalid(
      "TIMESTAMP",
      suggestion(quoted ?? written, names, `use one of the columns ${listNames(names)}`),
    );
  }
  const described = `the timestamp column ${formatName(column.name)} is ${formatType(column.type)}`;
  if (column.type.kind === "STRING") {
    if (format === null)
      throw properties.error(
        "TIMESTAMP",
        `${described}; add its pattern, such as TIMESTAMP_FORMAT = 'yyyy-MM-dd HH:mm:ss'`,
      );
    checkPattern(format, properties);
  } else if (column.type.kind !== "BIGINT" && column.type.kind !== "TIMESTAMP") {
    throw properties.error("TIMESTAMP", `${described}; use a BIGINT, TIMESTAMP or STRING column`);
  } else if (format !== null) {
    throw properties.error("TIMESTAMP_FORMAT", `${described}, which needs no pattern; remove TIMESTAMP_FORMAT`);
  }
  return { column: column.name, format };
}

function checkPattern(pattern: string, properties: Properties): void {
  try {
    datePattern(pattern);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw properties.error("TIMESTAMP_FORMAT", error.message);
  }
}

export function readTopicSettings(
  properties: Properties,
  source: SourceDefinition,
  inheritsFrom: string | null,
): TopicSettings {
  const cleanupPolicy = source.kind === "STREAM" ? "delete" : source.window === null ? "compact" : "compact,delete";
  const retentionMs = properties.integer("RETENTION_MS", -1, Number.MAX_SAFE_INTEGER);
  if (retentionMs !== null && cleanupPolicy === "compact")
    throw new SqlError(
      "RETENTION_MS does not apply to a table without windows, whose topic is compacted; remove it",
      properties.positionOf("RETENTION_MS"),
    );
  return {
    partitions: properties.integer("PARTITIONS", 1, INT32_MAX),
    replicas: properties.integer("REPLICAS", 1, REPLICAS_MAX),
    retentionMs,
    cleanupPolicy,
    inheritsFrom,
  };
}
