/** Makes a topic queryable without a declaration, from its schemas or a sample of its records (XF15). */
import { schemaIdHeader } from "@vitrine/core";
import { type FetchedSchema, fetchLatest, fetchSchema, optional } from "@vitrine/formats/registry-client";
import type { Header } from "@vitrine/streams";
import { formats } from "@vitrine/streams/shared-serdes";
import type { Format, FormatName, TopicLayout } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { BIGINT, BYTES, type Field, INTEGER, type SqlType, STRING } from "../language/types.ts";
import { checkFormat } from "./check-format.ts";
import { embeddedLabels } from "./embedded-schema.ts";
import { withoutSystemNames } from "./field-names.ts";
import { inferJsonType, isJsonObject } from "./infer-json.ts";
import { withLabelledTypes } from "./infer-labelled.ts";
import { NULL_KEY_BYTES } from "./keys.ts";
import { type RegistryAccess, type RegistryAddress, run } from "./registry/connection.ts";
import { typeOfSchema } from "./registry/infer-columns.ts";
import { fetchRecordSchema } from "./registry/record-schema.ts";
import { subjectOf } from "./registry/schema-format.ts";
import { parseSchema, schemaFormatOf } from "./registry/schemas.ts";
import { formatOfPayload, jsonIn, textIn } from "./sniff.ts";
import { type Label, labelsOf, typeHeaderOf } from "./type-header.ts";

export interface SampleRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly Header[];
}

interface Sample {
  readonly bytes: Uint8Array;
  readonly idHeader: Uint8Array | null;
}

interface Guess {
  readonly format: Format;
  readonly columns: readonly Field[];
}

/** Limits keys and values separately, because inference runs without yielding. The latest record is always used. */
const SAMPLE_BYTES_MAX = 2 * 1024 * 1024;
const TYPE_HEADERS_MAX = 8;

const nullKey = Buffer.from(NULL_KEY_BYTES, "latin1");

const NO_KEY: Guess = { format: { name: "NONE", isWrapped: false }, columns: [] };

function single(name: FormatName, type: SqlType, isKey: boolean): Guess {
  return { format: { name, isWrapped: false }, columns: [{ name: isKey ? "ROWKEY" : "ROWVAL", type }] };
}

function valueGuess(format: Format, type: SqlType): Guess {
  if (type.kind !== "STRUCT" || type.fields.length === 0) return single(format.name, type, false);
  return { format, columns: withoutSystemNames(type.fields) };
}

function samplesOf(records: readonly SampleRecord[], part: "key" | "value"): Sample[] {
  const samples: Sample[] = [];
  let sizeBytes = 0;
  for (const record of records.toReversed()) {
    const bytes = record[part];
    if (bytes === null || (part === "key" && nullKey.equals(bytes))) continue;
    sizeBytes += bytes.length;
    if (sizeBytes > SAMPLE_BYTES_MAX && samples.length > 0) break;
    samples.push({ bytes, idHeader: schemaIdHeader(record.headers ?? [], part) });
  }
  return samples.toReversed();
}

/** Null if the payload is not data of the schema: a binary number can look like a schema id. */
function guessFromSchema(
  schema: FetchedSchema,
  payload: Uint8Array | null,
  isKey: boolean,
  hasTimes: boolean,
): Guess | null {
  try {
    const format = formatOfPayload(schema, payload);
    const type = typeOfSchema(schema, { format }, hasTimes);
    if (payload !== null) schemaFormatOf(format).reader(parseSchema(schema, format), type)(payload);
    if (!isKey) return valueGuess(format, type);
    // A Protobuf key is always wrapped, so its fields are the key columns.
    const isMessage = format.name === "PROTOBUF" && type.kind === "STRUCT";
    const guess = isMessage ? { format, columns: type.fields } : single(format.name, type, true);
    checkFormat(guess.format, guess.columns, true);
    return guess;
  } catch {
    return null;
  }
}

function nullIfForbidden(error: unknown): null {
  if (error instanceof SqlError && error.code === "forbiddenKafkaAccess") return null;
  throw error;
}

async function guessFromRegistry(
  registry: RegistryAddress,
  topic: string,
  samples: readonly Sample[],
  isKey: boolean,
  hasTimes = false,
) {
  if (samples.length === 0) {
    const latest = await run(registry, optional(fetchLatest(subjectOf({ topic, isKey }))));
    return latest && guessFromSchema(latest, null, isKey, hasTimes);
  }
  const mayBeFramed = ({ bytes, idHeader }: Sample) => idHeader !== null || bytes[0] === 0 || bytes[0] === 1;
  const frames = samples.filter(mayBeFramed).flatMap(({ bytes, idHeader }) => formats().frameOf(bytes, idHeader) ?? []);
  if (frames.length * 2 < samples.length) return null;
  // The highest id is the newest schema, even if a producer with an older one wrote last.
  const newest = frames.reduce((a, b) => (Number(a.schema) > Number(b.schema) ? a : b));
  for (const frame of new Set([newest, frames.at(-1)!])) {
    const { schema: id } = frame;
    const schema = await fetchRecordSchema(registry, id, () => optional(fetchSchema(id))).catch(nullIfForbidden);
    const guess = schema && guessFromSchema(schema, frame.payload, isKey, hasTimes);
    if (guess !== null) return guess;
  }
  return null;
}

function guessPrimitive(samples: readonly Sample[], isKey: boolean): Guess {
  const hasSize = (sizeBytes: number) => samples.every(({ bytes }) => bytes.length === sizeBytes);
  if (samples.every(({ bytes }) => textIn(bytes) !== null)) return single("KAFKA", STRING, isKey);
  return single("KAFKA", hasSize(4) ? INTEGER : hasSize(8) ? BIGINT : BYTES, isKey);
}

export function labelsIn(records: readonly SampleRecord[]): Label[] {
  const texts = records.map(({ headers = [] }) => Buffer.from(typeHeaderOf(headers) ?? []).toString());
  const last = records.findLast(({ value }) => value !== null)?.value;
  const embedded = last ? embeddedLabels(jsonIn(textIn(last))) : [];
  return [...new Set(texts.toReversed())].slice(0, TYPE_HEADERS_MAX).flatMap(labelsOf).concat(embedded);
}

function guessValue(samples: readonly Sample[], labels: readonly Label[]): Guess {
  const values = samples.map(({ bytes }) => jsonIn(textIn(bytes)));
  const objects = values.filter(isJsonObject);
  // A few bad records must not hide the columns; the query reports them as unreadable.
  if (objects.length > 0 && objects.length * 2 >= values.length)
    return valueGuess(
      { name: "JSON", isWrapped: true, ...(labels.length > 0 && { readsTypeHeader: true }) },
      withLabelledTypes(inferJsonType(objects), objects, labels),
    );
  if (values.length === 0 || values.includes(undefined)) return guessPrimitive(samples, false);
  return single("JSON", inferJsonType(values), false);
}

/**
 * `records` are in the order of their offsets. Throws a `SqlError` if it needs the registry and that is unavailable.
 * With `only`, no other labels count, and the times of a registered schema stay numbers (XF21).
 */
export async function inferLayout(
  topic: string,
  records: readonly SampleRecord[],
  registry: RegistryAccess,
  only?: readonly Label[],
): Promise<TopicLayout> {
  const [keys, values] = [samplesOf(records, "key"), samplesOf(records, "value")];
  const value =
    (registry && (await guessFromRegistry(registry, topic, values, false, only === undefined))) ??
    guessValue(values, only ?? labelsIn(records));
  const isKeyless = keys.length === 0 && records.length > 0;
  const key = isKeyless
    ? NO_KEY
    : ((registry && (await guessFromRegistry(registry, topic, keys, true))) ?? guessPrimitive(keys, true));
  const taken = new Set(value.columns.map((column) => column.name));
  // A key field that the value repeats is available in lower case, which still matches the data.
  const keyColumns = key.columns.map(({ name, type }) => ({ name: taken.has(name) ? name.toLowerCase() : name, type }));
  const hasKey = keyColumns.every((column) => !taken.has(column.name));
  return {
    topic,
    columns: [
      ...(hasKey ? keyColumns : []).map((column) => ({ ...column, role: "key" as const })),
      ...value.columns.map((column) => ({ ...column, role: "value" as const })),
    ],
    keyFormat: hasKey ? key.format : NO_KEY.format,
    valueFormat: value.format,
    window: null,
    timestamp: null,
  };
}
