/** Which columns each format can hold (XF8). */
import type { Format } from "../catalog/definitions.ts";
import { type Position, SqlError } from "../language/errors.ts";
import { formatName } from "../language/names.ts";
import { type Field, formatType, type SqlType } from "../language/types.ts";
import { isCompound } from "../values/compare.ts";
import { delimiterOf } from "./delimited.ts";
import { KAFKA_CODECS } from "./kafka.ts";
import { isProtobuf, wrappingOf } from "./wrapping.ts";

const IDENTIFIER = /^[A-Za-z_]\w*$/;
const PROTOBUF_KEY_KINDS = new Set(["STRING", "INTEGER", "BIGINT", "BOOLEAN"]);

/**
 * Whether the bytes contain a schema id. Equal keys of two such topics can then have different bytes, and so be in
 * different partitions: a join must repartition both sides, with the same key layout (XF10).
 */
export function usesRegistry({ name }: Pick<Format, "name">): boolean {
  return name === "AVRO" || name === "JSON_SR" || name === "PROTOBUF";
}

/** Throws a `SqlError` if the format cannot hold the columns. Without columns, it checks only the format's options. */
export function checkFormat(format: Format, columns: readonly Field[], isKey: boolean, at?: Position): void {
  const problem = optionProblem(format, isKey) ?? columnProblem(format, columns, isKey);
  if (problem !== null) throw new SqlError(problem, at);
}

function optionProblem(format: Format, isKey: boolean): string | null {
  const part = isKey ? "KEY" : "VALUE";
  const { name, schemaFullName } = format;
  if (name === "NONE" && !isKey) return "NONE is only a key format; choose a VALUE_FORMAT such as 'JSON'";
  if (!/^[^"\r\n]$/u.test(delimiterOf(format.delimiter)))
    return `${part}_DELIMITER must be one character other than a quote or line break, or 'SPACE' or 'TAB'; got '${format.delimiter}'`;
  if (format.schemaId !== undefined && !usesRegistry(format))
    return `${part}_SCHEMA_ID does not apply to the format ${name}; use AVRO, PROTOBUF or JSON_SR`;
  if (name !== "JSON_SR" && schemaFullName?.split(".").every((word) => IDENTIFIER.test(word)) === false)
    return `'${schemaFullName}' is not a valid ${part}_SCHEMA_FULL_NAME; use a name such as 'com.example.Order'`;
  return null;
}

function columnProblem(format: Format, columns: readonly Field[], isKey: boolean): string | null {
  const { name } = format;
  const setting = isKey ? "KEY_FORMAT" : "VALUE_FORMAT";
  if (columns.length === 0) return null;
  if (name === "NONE")
    return `the key format NONE cannot hold the key column ${formatName(columns[0]!.name)}; set another KEY_FORMAT`;
  if (name === "KAFKA" && columns.length > 1)
    return `the format KAFKA holds only one column, got ${columns.length}; set ${setting} to 'JSON' or another format`;
  if (isProtobuf(format) && !isKey && !format.isWrapped)
    return `the format ${name} always wraps values in a message; remove WRAP_SINGLE_VALUE`;
  for (const column of columns) {
    const problem = typeProblem(format, column.type, isKey, setting);
    if (problem !== null)
      return `column ${formatName(column.name)} has the type ${formatType(column.type)}, but ${problem}`;
  }
  // With a schema id, the names come from that schema.
  if ((name !== "AVRO" && !isProtobuf(format)) || format.schemaId !== undefined) return null;
  const invalid = namesIn(wrappingOf(format, columns).type).find((one) => !IDENTIFIER.test(one));
  if (invalid === undefined) return null;
  return `${formatName(invalid)} is not a valid field name in ${name}; use only letters, digits and underscores, and no digit first`;
}

function partsOf(type: SqlType): SqlType[] {
  if (type.kind === "STRUCT") return type.fields.map((field) => field.type);
  if (type.kind === "MAP") return [type.value];
  return type.kind === "ARRAY" ? [type.item] : [];
}

function namesIn(type: SqlType): string[] {
  const own = type.kind === "STRUCT" ? type.fields.map((field) => field.name) : [];
  return [...own, ...partsOf(type).flatMap(namesIn)];
}

function typeProblem(format: Format, type: SqlType, isKey: boolean, setting: string): string | null {
  const { name } = format;
  if (type.kind === "MAP" && isKey)
    return "a key cannot contain a map, whose entries have no fixed order; use a STRUCT";
  if (name === "KAFKA" && !KAFKA_CODECS.has(type.kind))
    return `the format KAFKA holds only INTEGER, BIGINT, DOUBLE, STRING and BYTES; set ${setting} to 'JSON'`;
  if (name === "DELIMITED" && isCompound(type))
    return `the format DELIMITED holds no ARRAY, MAP or STRUCT; set ${setting} to 'JSON'`;
  if (type.kind === "MAP" && type.key.kind !== "STRING" && name.startsWith("JSON"))
    return `the format ${name} holds only maps with STRING keys; cast the keys, or use AVRO`;
  if (isProtobuf(format) && type.kind !== "STRUCT") {
    if (type.kind === "MAP" && !PROTOBUF_KEY_KINDS.has(type.key.kind))
      return "Protobuf map keys are strings, integers or booleans; cast the keys";
    if (partsOf(type).some(({ kind }) => kind === "ARRAY" || kind === "MAP"))
      return "Protobuf cannot nest arrays and maps directly; put a STRUCT around the inner one";
  }
  for (const part of partsOf(type)) {
    const problem = typeProblem(format, part, isKey, setting);
    if (problem !== null) return problem;
  }
  return null;
}
