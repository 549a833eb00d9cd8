/**
 * Envelopes for editing several records at once. A key or value with a schema is shown as JSON next to `key_schema` or
 * `value_schema`, members that only the console understands, and is encoded again before it is sent.
 */
import { memberSlices } from "@vitrine/live-client";
import { decodeForEdit, encodeEdited, schemaHeaderName, schemaSelector } from "../../../rest/schemas.ts";
import { type Header, headersOfEnvelope, schemaHeaderOf, textAsBase64 } from "../record/stored-headers.ts";
import { lineOf } from "./edited-envelopes.ts";

type Members = Map<string, string>;

/** The members that hold a part's bytes in a downloaded envelope. */
const parts = [
  { name: "key", asText: "key", asBase64: "key_b64" },
  { name: "value", asText: "value_text", asBase64: "value_b64" },
] as const;

/**
 * Decodes only what encodes to the same bytes, so a line that is not edited is sent unchanged. Other binary data is
 * base64.
 */
export async function decodeEnvelopes(topic: string, lines: readonly string[], signal: AbortSignal): Promise<string[]> {
  const envelopes = lines.map((line) => memberSlices(line, 0));
  for (const { name, asText, asBase64 } of parts) {
    const stored = envelopes.map((members) => {
      const text = members.get(asText);
      const header = schemaHeaderOf(headersOfEnvelope(members), name);
      if (text === undefined) {
        // With its schema in a header, a value's bytes may happen to be JSON.
        const json = header === null || members.has("tombstone") ? null : (members.get(name) ?? null);
        return { base64: (JSON.parse(members.get(asBase64) ?? "null") as string | null) ?? textAsBase64(json), header };
      }
      const mayBeFramed = header !== null || /^"\\u000[01]/.test(text);
      return { base64: mayBeFramed ? textAsBase64(JSON.parse(text) as string) : null, header };
    });
    for (const [at, decoded] of (await decodeForEdit(topic, name, stored, signal)).entries()) {
      if (decoded === null) continue;
      const members = envelopes[at]!;
      for (const member of [name, asText, asBase64]) members.delete(member);
      if ("fault" in decoded || !decoded.exact) members.set(asBase64, JSON.stringify(stored[at]!.base64));
      else {
        const { schema, message, text } = decoded;
        const selector = schemaSelector(schema);
        const id = selector === String(schema.id) ? schema.id : selector;
        members.set(`${name}_schema`, JSON.stringify({ id, message: message ?? undefined }));
        // A JSON Schema value keeps its line breaks inside a string.
        if (/^\s|\s$|[\r\n]/.test(text)) members.set(`${name}_text`, JSON.stringify(text));
        else members.set(name, text);
      }
    }
  }
  return envelopes.map(lineOf);
}

/** The inverse of `decodeEnvelopes`. Rejects before anything is sent if a record does not match its schema. */
export async function encodeEnvelopes(
  topicOf: (line: string) => string,
  lines: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const envelopes = lines.map((line) => memberSlices(line, 0));
  const changed = new Set<Members>();
  const byTopic = [...Map.groupBy(envelopes, (_, at) => topicOf(lines[at]!))];
  const requests = byTopic.flatMap(([topic, own]) => parts.map((part) => ({ topic, own, ...part })));
  for (const { topic, own, name, asBase64 } of requests) {
    const edited = own.filter((members) => members.has(`${name}_schema`));
    const wrong = (members: Members, detail: string) =>
      new Error(`Record ${envelopes.indexOf(members) + 1}, ${name}: ${detail}`);
    const items = edited.map((members) => {
      const schema = JSON.parse(members.get(`${name}_schema`)!) as { id?: unknown; message?: string } | null;
      const text: unknown = members.get(name) ?? JSON.parse(members.get(`${name}_text`) ?? "null");
      const id = schema?.id;
      if ((typeof id !== "number" && typeof id !== "string") || typeof text !== "string" || members.has(asBase64))
        throw wrong(members, `put "${name}_schema":{"id":7} next to "${name}", and remove "${asBase64}"`);
      const isInHeader = headersOfEnvelope(members).some(([header]) => header === schemaHeaderName(name));
      return { schema: String(id), message: schema?.message ?? null, text, in_header: isInHeader };
    });
    for (const [at, encoded] of (await encodeEdited(topic, name, items, signal)).entries()) {
      const members = edited[at]!;
      if ("fault" in encoded) throw wrong(members, encoded.fault);
      for (const member of [name, `${name}_text`, `${name}_schema`]) members.delete(member);
      const { schema_header: header } = encoded;
      if (header !== undefined) {
        const replaced = (one: Header) => (one[0] === schemaHeaderName(name) ? [one[0], header, "base64"] : one);
        members.set("headers", JSON.stringify(headersOfEnvelope(members).map(replaced)));
      }
      changed.add(members.set(asBase64, JSON.stringify(encoded.base64)));
    }
  }
  return envelopes.map((members, at) => (changed.has(members) ? lineOf(members) : lines[at]!));
}
