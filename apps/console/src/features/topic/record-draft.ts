/** The requests between a stored record and the produce form. */
import type { ReadRecord } from "@vitrine/api";
import { base64Of } from "../../format/read-bytes.ts";
import { http } from "../../rest/http.ts";
import { decodeForEdit, encodeEdited } from "../../rest/schemas.ts";
import { jsonFault, newPart, type Part, storedPart } from "./draft-part.ts";
import { type Draft, needsEncoding } from "./envelope.ts";

type Header = readonly [name: string, value: string | null, encoding?: "base64"];

/** Reads the record's bytes again: lists hold previews, and JSON without its line breaks. */
export async function readDraft(topic: string, partition: number, offset: number): Promise<Draft> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/records/${offset}`;
  const record = await http.json<ReadRecord>("GET", path, { query: { value_format: "base64" } });
  const key = record.key_b64 ?? textAsBase64(record.key ?? null);
  const value = record.value as string | null;
  const [decodedKey, decodedValue] = await decodeForEdit(topic, [key, value]);
  const part = storedPart(value, decodedValue);
  const asJson = part.format === "text" && jsonFault(part.text) === null ? ({ format: "json" } as const) : {};
  return {
    key: storedPart(key, decodedKey),
    headers: (record.headers as readonly Header[]).map(([name, text, encoding]) => ({
      name,
      value: storedPart(encoding === "base64" ? text : textAsBase64(text)),
    })),
    value: { ...part, ...asJson, original: part.original && { ...part.original, ...asJson } },
    partition: String(partition),
    source: `${topic}-${partition} at offset ${offset}`,
  };
}

function textAsBase64(text: string | null): string | null {
  return text === null ? null : base64Of(new TextEncoder().encode(text));
}

/** A part that was edited with a schema as its bytes, any other as it is. `fault`: it does not fit the schema. */
export async function encodePart(
  topic: string,
  part: Part,
  signal?: AbortSignal,
): Promise<Part | { readonly fault: string }> {
  if (!needsEncoding(part) || part.schema === null) return part;
  const { id, message } = part.schema;
  const [encoded] = await encodeEdited(
    topic,
    [{ schema: String(id), message: message || null, text: part.text }],
    signal,
  );
  return "fault" in encoded! ? encoded : newPart("base64", encoded!.base64);
}
