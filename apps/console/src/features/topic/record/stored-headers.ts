/** Record headers in the form that the read and download routes return. */
import { base64Of } from "../../../format/read-bytes.ts";
import { type RecordPart, schemaHeaderName } from "../../../rest/schemas.ts";

export type Header = readonly [name: string, value: string | null, encoding?: "base64"];

export function textAsBase64(text: string | null): string | null {
  return text === null ? null : base64Of(new TextEncoder().encode(text));
}

export function headerBase64([, text, encoding]: Header): string | null {
  return encoding === "base64" ? text : textAsBase64(text);
}

/** In base64; null: the record has none. */
export function schemaHeaderOf(headers: readonly Header[], part: RecordPart): string | null {
  const header = headers.findLast(([name]) => name === schemaHeaderName(part));
  return header === undefined ? null : headerBase64(header);
}
