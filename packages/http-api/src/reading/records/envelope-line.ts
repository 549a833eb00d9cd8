/** Formats a record as a `/records` envelope, so that it can be produced again byte for byte. */
import { isUtf8 } from "node:buffer";
import { headersJson, isExactInline, oneLine, textOrNull, valueText } from "./format.ts";
import { type DecodedRecord, jsonOf } from "../../schemas/decoded-records.ts";

const MEMBER = { json: "value", text: "value_text", base64: "value_b64" } as const;

/** Returns an NDJSON line that includes the timestamp. If `partition` is null, producing it partitions by key. */
export function envelopeLine(
  { timestampMs, key, decodedKey, headers, value }: DecodedRecord,
  partition: number | null,
): string {
  const keyJson = jsonOf(decodedKey);
  const members = [`"timestamp":${timestampMs}`];
  if (partition !== null) members.push(`"partition":${partition}`);
  if (keyJson !== null) members.push(`"key":${oneLine(keyJson)}`);
  else if (key !== null) {
    const text = textOrNull(key);
    members.push(text === null ? `"key_b64":"${Buffer.from(key).toString("base64")}"` : `"key":${text}`);
  }
  if (headers.length > 0) members.push(`"headers":${headersJson(headers)}`);
  if (value === null) members.push('"value":null,"tombstone":true');
  else {
    const { json, encoding } = valueText(value, isUtf8(value) ? (isExactInline(value) ? "auto" : "text") : "base64");
    // "value":null would be a tombstone.
    members.push(json === "null" ? '"value_text":"null"' : `"${MEMBER[encoding]}":${json}`);
  }
  return `{${members.join(",")}}\n`;
}
