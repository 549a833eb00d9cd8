/** Loads a stored record into the produce form, and encodes edited keys and values with their schemas. */
import type { ReadRecord } from "@vitrine/api";
import { http } from "../../../rest/http.ts";
import {
  decodeForEdit,
  encodeEdited,
  type RecordPart,
  schemaHeaderName,
  schemaSelector,
} from "../../../rest/schemas.ts";
import { jsonError, newPart, type Part, storedPart } from "./draft-part.ts";
import { type Draft, needsEncoding } from "./envelope.ts";
import { type Header, headerBase64, schemaHeaderOf, textAsBase64 } from "../record/stored-headers.ts";

/** Reads the record's bytes again: lists hold previews, and JSON without its line breaks. */
export async function readDraft(topic: string, partition: number, offset: number): Promise<Draft> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/records/${offset}`;
  const record = await http.json<ReadRecord>("GET", path, {
    query: { value_format: "base64", isolation: "uncommitted" },
  });
  const key = record.key_b64 ?? textAsBase64(record.key ?? null);
  const value = record.value as string | null;
  const headers = record.headers as readonly Header[];
  const [[decodedKey], [decodedValue]] = await Promise.all([
    decodeForEdit(topic, "key", [{ base64: key, header: schemaHeaderOf(headers, "key") }]),
    decodeForEdit(topic, "value", [{ base64: value, header: schemaHeaderOf(headers, "value") }]),
  ]);
  const part = storedPart(value, decodedValue);
  const asJson = part.format === "text" && jsonError(part.text) === null ? ({ format: "json" } as const) : {};
  return {
    key: storedPart(key, decodedKey),
    headers: headers.map((header) => ({ name: header[0], value: storedPart(headerBase64(header)) })),
    value: { ...part, ...asJson, original: part.original && { ...part.original, ...asJson } },
    partition: String(partition),
    sourcePartition: String(partition),
    source: `${topic}-${partition} at offset ${offset}`,
  };
}

export interface EncodedPart {
  readonly part: Part;
  /** The new value of its schema id header, in base64; null: the headers stay. */
  readonly header: string | null;
}

/** The draft's key or value, and whether a header names its schema. */
export function partOf(draft: Draft, name: RecordPart): { readonly part: Part; readonly isInHeader: boolean } {
  const isInHeader = draft.headers.some((header) => header.name === schemaHeaderName(name));
  return { part: name === "key" ? draft.key : draft.value, isInHeader };
}

/**
 * Encodes an edited part with its schema, and returns other parts unchanged. Fails if the part does not match the
 * schema.
 */
export async function encodePart(
  topic: string,
  draft: Draft,
  name: RecordPart,
  signal?: AbortSignal,
): Promise<EncodedPart | { readonly fault: string }> {
  const { part, isInHeader } = partOf(draft, name);
  if (!needsEncoding(part) || part.schema === null) return { part, header: null };
  const { schema, text } = part;
  const item = { schema: schemaSelector(schema), message: schema.message || null, text, in_header: isInHeader };
  const encoded = (await encodeEdited(topic, name, [item], signal))[0]!;
  return "fault" in encoded
    ? encoded
    : { part: newPart("base64", encoded.base64), header: encoded.schema_header ?? null };
}

export function withEncoded(draft: Draft, key: EncodedPart, value: EncodedPart): Draft {
  const replaced = new Map([
    [schemaHeaderName("key"), key.header],
    [schemaHeaderName("value"), value.header],
  ]);
  const headers = draft.headers.map((header) => {
    const base64 = replaced.get(header.name) ?? null;
    return base64 === null ? header : { ...header, value: newPart("base64", base64) };
  });
  return { ...draft, key: key.part, value: value.part, headers };
}
