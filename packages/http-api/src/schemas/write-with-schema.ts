/**
 * Encodes the keys and values of a write with their schemas, in the serializers' wire format (RM3). The topic's own
 * schemas apply unless the request names others, or sends raw bytes.
 */
import { isUtf8 } from "node:buffer";
import { httpProblem, type Problem, ProblemError, rejectRequest, throwProblem } from "@vitrine/api";
import { SCHEMA_ID_HEADERS, schemaIdHeader } from "@vitrine/core";
import type { CellRow } from "@vitrine/formats/csv";
import { type NewRecord, recordTimeMs } from "@vitrine/kafka-client";
import type { AddressedEnvelope, Envelope } from "../body/envelope.ts";
import type { RequestContext } from "../options.ts";
import type { StreamSource } from "../writing/produce/stream-run.ts";
import type { ValuesQuery } from "../writing/produce/write-options.ts";
import { rejectParameter } from "../http/query.ts";
import type { Encoded, RecordPart, SchemaParts, SchemaValues, ValueWriter, WriterOptions } from "./schema-values.ts";

const QUOTE = 0x22;

type Given = Pick<Envelope, "record" | "keyJson" | "isRawValue"> & { readonly row?: CellRow };

/** Returns one result per record. Null keys and values stay null. */
export type WithSchema = (records: readonly Given[]) => Promise<readonly (NewRecord | ProblemError)[]>;

type SchemaQuery = Pick<ValuesQuery, "schema" | "message" | "key_schema" | "key_message" | "raw">;

/** Whether a write to a topic with these schemas encodes anything. If not, `withSchemaOf` resolves with null. */
export function usesSchema(query: SchemaQuery, own: SchemaParts): boolean {
  if (query.raw !== true && (own.key || own.value)) return true;
  return (query.schema ?? query.key_schema ?? query.message ?? query.key_message) !== undefined;
}

/** The query with the topic's own schemas named, for code that only needs to know which parts are encoded. */
export function withOwnSchemas<Query extends SchemaQuery>(query: Query, own: SchemaParts): Query {
  if (query.raw === true || !(own.key || own.value)) return query;
  const { schema = own.value && "latest", key_schema: keySchema = own.key && "latest" } = query;
  return { ...query, ...(schema !== false && { schema }), ...(keySchema !== false && { key_schema: keySchema }) };
}

/** null: no schema applies. `csvSchemas`: the records are CSV rows, which were read for these schemas. */
export async function withSchemaOf(
  { schemas, schemasOf }: Pick<RequestContext, "schemas" | "schemasOf">,
  topic: string,
  query: SchemaQuery & Pick<ValuesQuery, "types">,
  csvSchemas?: SchemaParts,
): Promise<WithSchema | null> {
  const own = csvSchemas ?? (await schemasOf(topic));
  if (!usesSchema(query, own)) return null;
  const applied = withOwnSchemas(query, own);
  const open = (part: RecordPart, prefix: "" | "key_") => {
    const [selector, message = null] = [applied[`${prefix}schema`], query[`${prefix}message`]];
    const label =
      query[`${prefix}schema`] !== undefined ? `?${prefix}schema=${selector}` : `the schema of ${topic}-${part}`;
    if (selector !== undefined) return writerOf(schemas, topic, selector, label, { part, message });
    if (message === null) return null;
    return rejectParameter(`?${prefix}message`, `requires ${prefix}schema`);
  };
  // The topic's own schema is looked up when a record needs it, so raw bytes need no access to its subject.
  const writers: Partial<Record<RecordPart, ValueWriter | null>> = {
    ...(!(own.key && query.key_schema === undefined) && { key: await open("key", "key_") }),
    ...(!(own.value && query.schema === undefined) && { value: await open("value", "") }),
  };
  const infers = query.types === "infer";
  const keyInputOf = query.key_schema === undefined ? ownKeyInput : keyInput;
  const valueInputOf = ({ record, isRawValue, row }: Given): Input => {
    if (row !== undefined) return { row };
    const isBytes = query.schema === undefined && (isRawValue === true || isEncoded(record, "value"));
    return isBytes ? null : inputOf(record.value);
  };
  const encodePart = async (part: RecordPart, records: readonly Given[], toInput: (given: Given) => Input) => {
    const inputs = writers[part] === null ? [] : records.map(toInput);
    if (inputs.every((input) => input === null)) return [];
    const writer = (writers[part] ??= await open(part, part === "key" ? "key_" : ""));
    return writer === null ? [] : encodeInputs(writer, inputs, infers);
  };
  const rejection = (part: RecordPart, fault: Extract<Encoded, { fault: string }>) => {
    const problem = encodingProblem(part === "key" ? { ...fault, fault: `key: ${fault.fault}` } : fault);
    if ((part === "key" ? query.key_schema : query.schema) !== undefined) return new ProblemError(problem);
    const detail = `${fault.fault}, in the schema of ${topic}-${part}`;
    const hint = csvSchemas
      ? "correct the cell; for numbers such as 12,50, name the column's type as COLUMN:decimal-comma in types"
      : "send JSON that matches it, or bytes: value_b64, or raw=1";
    return new ProblemError({ ...problem, detail, hint });
  };
  return async (records) => {
    const keys = await encodePart("key", records, keyInputOf);
    const values = await encodePart("value", records, valueInputOf);
    return records.map(({ record }, at) => {
      const key = keys[at] ?? null;
      const value = values[at] ?? null;
      if (key !== null && "fault" in key) return rejection("key", key);
      if (value !== null && "fault" in value) return rejection("value", value);
      const withKey = key === null ? record : withPart(record, "key", key.bytes, writers.key!);
      return value === null ? withKey : withPart(withKey, "value", value.bytes, writers.value!);
    });
  };
}

/** An exported record is already encoded: it begins with a serializer's magic byte, or has the id in a header. */
function isEncoded(record: NewRecord, part: RecordPart): boolean {
  const bytes = record[part];
  return (bytes !== null && bytes.length >= 5 && bytes[0]! <= 1) || schemaIdHeader(record.headers, part) !== null;
}

/** null: there is nothing to encode. */
type Input = { readonly json: string } | { readonly row: CellRow | string } | { readonly fault: string } | null;

function inputOf(bytes: Uint8Array | null): Input {
  if (bytes === null) return null;
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const json = buffer.toString();
  // Invalid bytes become U+FFFD, so other text needs no check.
  return json.includes("\ufffd") && !isUtf8(bytes) ? { fault: "the JSON is not valid UTF-8" } : { json };
}

/** A key from `?key=` or from a CSV column is text, and takes its type from the schema. */
function keyInput({ record: { key }, keyJson }: Given): Input {
  if (keyJson === null) return { fault: "key_b64 is already encoded; send key as JSON, or omit key_schema" };
  if (keyJson !== undefined) return inputOf(keyJson);
  return key && { row: Buffer.from(key).toString() };
}

/** With the topic's own schema, a string is the same key in an envelope as in a URL or a filter (RM2). */
function ownKeyInput({ record, keyJson }: Given): Input {
  if (keyJson === null || isEncoded(record, "key")) return null;
  return keyInput(keyJson === undefined || keyJson[0] === QUOTE ? { record } : { record, keyJson });
}

async function encodeInputs(
  writer: ValueWriter,
  inputs: readonly Input[],
  infers: boolean,
): Promise<(Encoded | null)[]> {
  const jsons = inputs.filter((one) => one !== null && "json" in one).map(({ json }) => json);
  const rows = inputs.filter((one) => one !== null && "row" in one).map(({ row }) => row);
  const plain = (jsons.length === 0 ? [] : await writer.encode(jsons)).values();
  const cells = (rows.length === 0 ? [] : await writer.encodeCells(rows, infers)).values();
  return inputs.map((one) => (one === null || "fault" in one ? one : ("row" in one ? cells : plain).next().value!));
}

/** Deserializers prefer a schema id header to a prefix, so a record that has one gets its schema's GUID there. */
function withPart(record: NewRecord, part: RecordPart, framed: Uint8Array, writer: ValueWriter): NewRecord {
  const name = part === "key" ? SCHEMA_ID_HEADERS.key : SCHEMA_ID_HEADERS.value;
  const split = record.headers.some(({ key }) => key === name) ? writer.withHeader(framed) : null;
  const headers = split
    ? record.headers.map((one) => (one.key === name ? { key: name, value: split.header } : one))
    : record.headers;
  const bytes = split?.bytes ?? framed;
  return part === "key" ? { ...record, headers, key: bytes } : { ...record, headers, value: bytes };
}

export function encodingProblem({ fault: detail, unfinished }: Extract<Encoded, { fault: string }>): Problem {
  switch (unfinished ?? "invalid") {
    case "invalid":
      return httpProblem("schema-mismatch", detail, { status: 422 });
    case "budget":
      return httpProblem("schema-budget-exceeded", detail);
    case "busy":
      return httpProblem("schema-busy", detail);
  }
}

/** Throws a ProblemError that begins with `label` if the schema cannot be found or used. */
export async function writerOf(
  schemas: RequestContext["schemas"],
  topic: string,
  selector: string,
  label: string,
  options: WriterOptions,
): Promise<ValueWriter> {
  const writer = await (await registryOf(schemas)).writerFor(topic, selector, options);
  if ("code" in writer) {
    const status = Number(String(writer.code).slice(0, 3));
    const detail = `${label}: ${writer.message}`;
    if (status >= 500) rejectUnavailable(detail);
    rejectRequest("no-schema", detail, {
      status,
      hint:
        "register a schema first with POST /subjects/SUBJECT/versions on the schema registry; ?schema accepts " +
        "latest, an id, or SUBJECT:VERSION",
    });
  }
  return writer;
}

/** Encodes all records, or fails with the JSON Pointer of the first invalid one. */
export async function encodeAll<One extends Envelope>(
  records: readonly One[],
  withSchema: WithSchema | null,
): Promise<readonly One[]> {
  if (withSchema === null) return records;
  const results = await withSchema(records);
  return records.map((one, at) => {
    const record = results[at]!;
    if (!(record instanceof ProblemError)) return { ...one, record };
    const { problem } = record;
    return throwProblem(records.length === 1 ? problem : { ...problem, detail: `${one.pointer}: ${problem.detail}` });
  });
}

/** Like `encodeAll`, with the schemas of each record's own topic. */
export async function encodeByTopic(
  context: RequestContext,
  records: readonly AddressedEnvelope[],
): Promise<readonly AddressedEnvelope[]> {
  const encoded = new Map<string, ArrayIterator<AddressedEnvelope>>();
  for (const [topic, own] of Map.groupBy(records, (record) => record.topic))
    encoded.set(topic, (await encodeAll(own, await withSchemaOf(context, topic, {}))).values());
  return records.map(({ topic }) => encoded.get(topic)!.next().value!);
}

type Parsed = ReturnType<StreamSource<unknown>["parse"]>;

/** The records of one chunk are encoded as a batch. */
export function encodeEach<Piece>(source: StreamSource<Piece>, withSchema: WithSchema): StreamSource<Parsed | Error> {
  const { splitter } = source;
  const encode = async (pieces: readonly Piece[]) => {
    const nowMs = recordTimeMs();
    const parsed = pieces.map((piece) => {
      try {
        return source.parse(piece, nowMs);
      } catch (error) {
        return error as Error;
      }
    });
    const records = parsed.filter((one): one is Parsed => !(one instanceof Error));
    const results = (await withSchema(records)).values();
    return parsed.map((one) => {
      if (one instanceof Error) return one;
      const record = results.next().value!;
      return record instanceof ProblemError ? record : { record, partition: one.partition };
    });
  };
  return {
    ...source,
    splitter: {
      ...splitter,
      push: async (chunk) => encode(await splitter.push(chunk)),
      release: async () => encode(await splitter.release()),
      end: async () => encode(await splitter.end()),
    },
    parse(piece) {
      if (piece instanceof Error) throw piece;
      return piece;
    },
  };
}

export async function registryOf(schemas: RequestContext["schemas"]): Promise<SchemaValues> {
  if (schemas !== null) return schemas();
  return rejectRequest("no-schemas", "this server has no schema registry");
}

export function rejectUnavailable(detail: string): never {
  return rejectRequest("schemas-away", detail);
}
