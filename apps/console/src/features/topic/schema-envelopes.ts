/**
 * Envelopes for editing several records at once. A key or value with a schema stands as JSON beside `key_schema` or
 * `value_schema`, which only the console knows, and is encoded again before it is sent.
 */
import { memberSlices } from "@vitrine/live-client";
import { base64Of } from "../../format/read-bytes.ts";
import { decodeForEdit, encodeEdited } from "../../rest/schemas.ts";

type Members = Map<string, string>;

/** The members that hold a part's bytes in a downloaded envelope. */
const parts = [
  { name: "key", asText: "key", asBase64: "key_b64" },
  { name: "value", asText: "value_text", asBase64: "value_b64" },
] as const;

/** Decodes only what encodes to the same bytes, so a line that is not edited is sent unchanged. Other binary data is base64. */
export async function decodeEnvelopes(topic: string, lines: readonly string[], signal: AbortSignal): Promise<string[]> {
  const envelopes = lines.map((line) => memberSlices(line, 0));
  for (const { name, asText, asBase64 } of parts) {
    const stored = envelopes.map((members) => {
      const text = members.get(asText);
      if (text === undefined) return JSON.parse(members.get(asBase64) ?? "null") as string | null;
      return text.startsWith('"\\u0000') ? base64Of(new TextEncoder().encode(JSON.parse(text) as string)) : null;
    });
    for (const [at, decoded] of (await decodeForEdit(topic, stored, signal)).entries()) {
      if (decoded === null) continue;
      const members = envelopes[at]!;
      members.delete(asText);
      members.delete(asBase64);
      if ("fault" in decoded || !decoded.exact) members.set(asBase64, JSON.stringify(stored[at]));
      else {
        const { schema, message, text } = decoded;
        members.set(`${name}_schema`, JSON.stringify({ id: schema.id, message: message ?? undefined }));
        // A JSON Schema value keeps its line breaks inside a string.
        if (/^\s|\s$|[\r\n]/.test(text)) members.set(`${name}_text`, JSON.stringify(text));
        else members.set(name, text);
      }
    }
  }
  return envelopes.map(lineOf);
}

/** The inverse. Rejects, before anything is sent, if a record does not fit its schema. */
export async function encodeEnvelopes(topic: string, lines: readonly string[], signal: AbortSignal): Promise<string[]> {
  const envelopes = lines.map((line) => memberSlices(line, 0));
  const changed = new Set<Members>();
  for (const { name, asBase64 } of parts) {
    const edited = envelopes.filter((members) => members.has(`${name}_schema`));
    const wrong = (members: Members, detail: string) =>
      new Error(`Record ${envelopes.indexOf(members) + 1}, ${name}: ${detail}`);
    const items = edited.map((members) => {
      const schema = JSON.parse(members.get(`${name}_schema`)!) as { id?: unknown; message?: string } | null;
      const text: unknown = members.get(name) ?? JSON.parse(members.get(`${name}_text`) ?? "null");
      if (typeof schema?.id !== "number" || typeof text !== "string" || members.has(asBase64))
        throw wrong(members, `write "${name}_schema":{"id":7} beside "${name}", and no "${asBase64}"`);
      return { schema: String(schema.id), message: schema.message ?? null, text };
    });
    for (const [at, encoded] of (await encodeEdited(topic, items, signal)).entries()) {
      const members = edited[at]!;
      if ("fault" in encoded) throw wrong(members, encoded.fault);
      for (const member of [name, `${name}_text`, `${name}_schema`]) members.delete(member);
      changed.add(members.set(asBase64, JSON.stringify(encoded.base64)));
    }
  }
  return envelopes.map((members, at) => (changed.has(members) ? lineOf(members) : lines[at]!));
}

function lineOf(members: Members): string {
  return `{${Array.from(members, ([name, text]) => `${JSON.stringify(name)}:${text}`).join(",")}}`;
}
