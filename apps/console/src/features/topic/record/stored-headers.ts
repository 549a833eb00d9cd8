/** Record headers in the form that the read and download routes return. */
import { base64Of } from "../../../format/read-bytes.ts";
import { storedBytes, visibleText } from "../../../format/stored-part.ts";
import { type RecordPart, schemaHeaderName } from "../../../rest/schemas.ts";

export type Header = readonly [name: string, value: string | null, encoding?: "base64"];

export function textAsBase64(text: string | null): string | null {
  return text === null ? null : base64Of(new TextEncoder().encode(text));
}

export function headerBase64([, text, encoding]: Header): string | null {
  return encoding === "base64" ? text : textAsBase64(text);
}

/** Downloads have pairs, but the user may have typed an object. Other JSON is left for the server to reject. */
export function headersOfEnvelope(members: ReadonlyMap<string, string>): readonly Header[] {
  const headers: unknown = JSON.parse(members.get("headers") ?? "[]");
  if (Array.isArray(headers)) return headers.every(Array.isArray) ? (headers as unknown as Header[]) : [];
  return Object.entries((headers ?? {}) as Record<string, string | null>);
}

/** Spring Kafka and Spring Cloud Stream write these as big-endian integers. */
const INTEGER_HEADER =
  /^(?:(?:kafka_(?:dlt-)?|x-)original-(?:partition|offset|timestamp)|kafka_deliveryAttempt|retry_topic-attempts)$/;

/** A header's value for display. `encoding` is set unless the value is text. */
export function shownHeader([name, value, encoding]: Header): { text: string; encoding: string | undefined } {
  const bytes = INTEGER_HEADER.test(name) ? storedBytes(value ?? "", encoding === "base64") : [];
  // The same number written as text never starts with a zero byte.
  if (bytes[0] !== 0 || ![4, 8].includes(bytes.length)) return { text: visibleText(value ?? "null"), encoding };
  const integer = [...bytes].reduce((sum, byte) => sum * 256n + BigInt(byte), 0n);
  return { text: String(integer), encoding: `int${bytes.length * 8}` };
}

/** In base64; null: the record has none. */
export function schemaHeaderOf(headers: readonly Header[], part: RecordPart): string | null {
  const header = headers.findLast(([name]) => name === schemaHeaderName(part));
  return header === undefined ? null : headerBase64(header);
}
