/**
 * JSON without a schema turns a date into 19797 and 12.50 into "BOI=". The database sources therefore name the types of
 * such a record's fields in a header, from which the sink decodes them (IO44). Keys and values stay as they are.
 */
import type { ConnectHeader, Schema } from "@vitrine/connect/plugin";
import { LruMap, TIMES_HEADER, TYPE_HEADERS } from "@vitrine/core";
import { type ColumnKind, type FieldType, fieldType, labelOf } from "./field-type.ts";

export type FieldTypes = ReadonlyMap<string, FieldType>;
type Part = "key" | "value";

/** The labels of those source columns whose type the record's schema does not show (IO43a). */
export const COLUMNS_HEADER = "__vitrine.value.columns";

const CACHED_HEADERS_MAX = 1_000;
const JSON_LABEL = /^(?:int32|int64|float64|boolean|string|struct)(?:\[\])*$/;

const headerOfSchema = new WeakMap<Schema, string | null>();
const typesOfSchema = new WeakMap<Schema, FieldTypes>();
const typesOfHeader = new LruMap<string, FieldTypes>(CACHED_HEADERS_MAX);

/** The schema of the row in a Debezium envelope; null: it is not an envelope. */
export function rowSchemaOf({ name, fields = [] }: Schema): Schema | null {
  return name?.endsWith(".Envelope") ? (fields.find(({ field }) => field === "after")?.schema ?? null) : null;
}

const TEXT_KINDS: ReadonlySet<ColumnKind> = new Set(["timetz", "timestamptz", "interval", "uuid"]);
const isLostInJson = ({ isEncoded, kind }: FieldType) => isEncoded || TEXT_KINDS.has(kind);

/** `id=int32&total=Decimal:2`; null: JSON loses nothing of this schema's values. */
function typeList(schema: Schema): string | null {
  // A key that is not a struct has the empty name.
  const { fields = [{ field: "", schema }] } = rowSchemaOf(schema) ?? schema;
  const labels = fields.map((one) => [encodeURIComponent(one.field), labelOf(one.schema)] as const);
  // Even plain columns need it: JSON does not tell an integer from a decimal, nor the type of a null.
  const isCapturedRow = /\.(?:Envelope|Value)$/.test(schema.name ?? "");
  if (!isCapturedRow && !labels.some(([, label]) => isLostInJson(fieldType(label)))) return null;
  // Inferred from JSON, as for an outbox payload. The row of a table is required, or named `*.Value`.
  const isInferred = schema.optional === true && !schema.name?.endsWith(".Value");
  if (isInferred && labels.every(([, label]) => JSON_LABEL.test(label))) return null;
  return labels.map((pair) => pair.join("=")).join("&");
}

/** For `SourceConnector.schemaHeader`. */
export function typeHeader(schema: Schema, part: Part): ConnectHeader | null {
  // The sink reads only structs as rows.
  if (part === "value" && schema.type !== "struct") return null;
  const value = headerOfSchema.getOrInsertComputed(schema, typeList);
  return value === null ? null : { key: TYPE_HEADERS[part], schema: { type: "string" }, value };
}

export function typesFromSchema(schema: Schema): FieldTypes {
  return typesOfSchema.getOrInsertComputed(schema, () => {
    const { fields = [{ field: "", schema }] } = schema;
    return new Map(fields.map((one) => [one.field, fieldType(labelOf(one.schema))]));
  });
}

export function headerText(headers: readonly ConnectHeader[], name: string): string | null {
  if (headers.length === 0) return null;
  const value = headers.findLast(({ key }) => key === name)?.value;
  return value instanceof Uint8Array ? Buffer.from(value).toString() : typeof value === "string" ? value : null;
}

export function typesFromHeader(headers: readonly ConnectHeader[], part: Part): FieldTypes | null {
  const text = headerText(headers, TYPE_HEADERS[part]);
  return text === null ? null : typesFromList(text);
}

/** The date and time columns of a row that SQL wrote to this topic (IO145a). */
export function sqlTimesOf(headers: readonly ConnectHeader[], topic: string): FieldTypes | null {
  const text = headerText(headers, TIMES_HEADER);
  return text?.startsWith(`${topic}?`) ? typesFromList(text.slice(topic.length + 1)) : null;
}

export function typesFromList(text: string): FieldTypes {
  const known = typesOfHeader.get(text);
  if (known !== undefined) return known;
  const labels = [...new URLSearchParams(text)];
  const types: FieldTypes = new Map(labels.map(([name, label]) => [name, { ...fieldType(label), isFromHeader: true }]));
  return typesOfHeader.put(text, types);
}
