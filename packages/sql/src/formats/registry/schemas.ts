/** Which schema is read, written and registered (XF13). The exchanges do no I/O; `connection.ts` runs them. */
import {
  type Exchange,
  type FetchedSchema,
  fetchLatest,
  fetchSchema,
  optional,
  RegistryRejection,
  submitSchema,
} from "@vitrine/formats/registry-client";
import type { ParsedSchema, SchemaType } from "@vitrine/formats/codecs";
import { formats } from "@vitrine/streams/shared-serdes";
import type { Format, FormatName } from "../../catalog/definitions.ts";
import { ValueError } from "../../language/errors.ts";
import type { SqlType } from "../../language/types.ts";
import { AVRO } from "./avro.ts";
import { JSON_SCHEMA } from "./json-schema.ts";
import { PROTOBUF } from "./protobuf.ts";
import { type SchemaFormat, type SchemaWriter, subjectOf, type TopicPart } from "./schema-format.ts";

export const FORMAT_NAMES: Readonly<Record<SchemaType, FormatName>> = {
  AVRO: "AVRO",
  JSON: "JSON_SR",
  PROTOBUF: "PROTOBUF",
};

export function schemaFormatOf({ name }: Pick<Format, "name">): SchemaFormat {
  return name === "AVRO" ? AVRO : name === "PROTOBUF" ? PROTOBUF : JSON_SCHEMA;
}

export function parseSchema(
  { type, text, references }: Pick<FetchedSchema, "type" | "text" | "references">,
  format: Pick<Format, "name">,
): ParsedSchema {
  if (type !== schemaFormatOf(format).type)
    throw new ValueError(`the schema is for the format ${FORMAT_NAMES[type]}, not ${format.name}; declare that format`);
  const parsed = formats().parseSchemaText(type, text, references);
  if (typeof parsed === "string") throw new ValueError(`the schema is invalid: ${parsed}`);
  return parsed;
}

export function* schemaWithId(id: number | string): Exchange<FetchedSchema> {
  const schema = yield* optional(fetchSchema(id));
  if (schema === null) throw new ValueError(`the Schema Registry has no schema with the id ${id}`);
  return schema;
}

function writerOf(schema: FetchedSchema, { format }: TopicPart, type: SqlType): SchemaWriter {
  try {
    return { id: schema.id, write: schemaFormatOf(format).writer(parseSchema(schema, format), type, format, false) };
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw new ValueError(`the columns cannot be written with schema ${schema.id}: ${error.message}`);
  }
}

/** Looks the generated schema up in the subject, or registers it. */
function* generatedWriter(part: TopicPart, type: SqlType, registers: boolean): Exchange<SchemaWriter> {
  const { format } = part;
  const schemaFormat = schemaFormatOf(format);
  const text = schemaFormat.generate(type, format);
  const parsed = parseSchema({ type: schemaFormat.type, text, references: [] }, format);
  const body = { schemaType: schemaFormat.type, schema: text };
  const { id } = yield* submitSchema(subjectOf(part), body, { registers, normalizes: false });
  return { id: id!, write: schemaFormat.writer(parsed, type, format, true) };
}

/** Null if the subject does not exist, or its latest schema cannot hold the type. */
function* latestWriter(part: TopicPart, type: SqlType): Exchange<SchemaWriter | null> {
  const latest = yield* optional(fetchLatest(subjectOf(part)));
  try {
    return latest && writerOf(latest, part, type);
  } catch (error) {
    if (error instanceof ValueError) return null;
    throw error;
  }
}

/** Null if the subject does not have the generated schema, or cannot have it because the columns have no valid one. */
function* registeredWriter(part: TopicPart, type: SqlType): Exchange<SchemaWriter | null> {
  try {
    return yield* generatedWriter(part, type, false);
  } catch (error) {
    if (error instanceof RegistryRejection || error instanceof ValueError) return null;
    throw error;
  }
}

/** Prefers a schema that the subject has, so that a key has the same bytes as those of the topic's other producers. */
export function* chooseWriter(part: TopicPart, type: SqlType): Exchange<SchemaWriter> {
  const { schemaId } = part.format;
  if (schemaId !== undefined) return writerOf(yield* schemaWithId(schemaId), part, type);
  return (
    (yield* registeredWriter(part, type)) ??
    (yield* latestWriter(part, type)) ??
    (yield* generatedWriter(part, type, true))
  );
}

export function* registerSchema(part: TopicPart, type: SqlType, isSink: boolean): Exchange<void> {
  const [subject, { schemaId }] = [subjectOf(part), part.format];
  try {
    if (schemaId !== undefined) {
      const schema = yield* schemaWithId(schemaId);
      if (isSink) writerOf(schema, part, type);
      else parseSchema(schema, part.format);
      const body = { schemaType: schema.type, schema: schema.text, references: schema.directReferences };
      yield* submitSchema(subject, body, { registers: true, normalizes: false });
    } else if (isSink && part.isKey) yield* chooseWriter(part, type);
    else if (isSink || (yield* optional(fetchLatest(subject))) === null) yield* generatedWriter(part, type, true);
  } catch (error) {
    if (!(error instanceof RegistryRejection)) throw error;
    if (schemaId === undefined && (yield* latestWriter(part, type)) !== null) return;
    throw new ValueError(
      `the schema cannot be registered in the subject ${subject}; use another topic, or change the columns or the ` +
        `subject's compatibility level (${error.message})`,
    );
  }
}
