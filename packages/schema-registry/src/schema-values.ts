/** Values of a topic with its schemas: written as serializers write them, and read back as JSON. */
import { parseExact } from "@vitrine/core";
import { formatExact } from "./value-json.ts";
import { FRAME_BYTES, framed, idIn } from "./frame.ts";
import { contextOf, DEFAULT_CONTEXT } from "./qualified-subject.ts";
import { Refusal, refusals } from "./refusal.ts";
import { type RegistryAccess, versionOf } from "./rest/exchange.ts";
import type { Registry } from "./state/registry.ts";
import type { SchemaVersion } from "./state/registry-state.ts";
import { type EditableValue, type ParsedSchema, ValueFault } from "./words.ts";

/** Which schema a value has, for people. */
export interface SchemaOfValue {
  readonly id: number;
  readonly type: string;
  readonly subject: string;
  readonly version: number;
  /** What the schema calls it; null: nothing. */
  readonly name: string | null;
}

/** It begins like a value with a schema, and is none that can be read. */
type Unreadable = { readonly fault: string };

export type ReadValue = { readonly schema: SchemaOfValue; readonly json: string } | Unreadable;

/** `exact`: encoding the text gives the same bytes. */
type EditValue = (EditableValue & { readonly schema: SchemaOfValue; readonly exact: boolean }) | Unreadable;

export type ReadsValue = (value: Uint8Array) => ReadValue | null;

export interface ValueWriter {
  /** From the text of a JSON value to framed bytes; or a sentence that says what does not fit. */
  encode(json: string): { readonly bytes: Uint8Array } | { readonly fault: string };
  /** The inverse of `decodeForEdit`. */
  encodeEdited(edited: EditableValue): ReturnType<ValueWriter["encode"]>;
}

export class SchemaValues {
  readonly #registry: RegistryAccess;

  constructor(registry: RegistryAccess) {
    this.#registry = registry;
  }

  /** `said`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. */
  async writerFor(topic: string, said: string): Promise<ValueWriter | Refusal> {
    const found = await this.#registry.read((registry) => {
      const row = choose(registry, subjectOf(topic), said);
      if (row instanceof Refusal) return row;
      const schema = registry.parsed(contextOf(row.subject), registry.contentOf(row));
      return typeof schema === "string" ? refusals.invalidSchema(schema) : { id: row.id, schema };
    });
    if (found instanceof Refusal) return found;
    const { id, schema } = found;
    return {
      encode: (json) => encode(id, json, (value) => schema.encode(value)),
      encodeEdited: (edited) => encodeEdited(id, schema, edited),
    };
  }

  /** Those that the subject never had. What is not known is looked up before it is told. */
  async unregistered(subject: string, ids: readonly number[]): Promise<readonly number[] | Refusal> {
    const missing = (registry: Registry) => {
      const known = new Set(registry.state.versions(registry.behindAlias(subject)).map(({ id }) => id));
      return ids.filter((id) => !known.has(id));
    };
    const found = missing(this.#registry.known);
    return found.length === 0 ? found : this.#registry.read(missing);
  }

  /** Makes sure that the schemas of these values are at hand, and gives what reads them: null for a value that names none. */
  reader(topic: string, values: readonly (Uint8Array | null)[]): Promise<ReadsValue> {
    return this.#decoder(topic, values, decode);
  }

  /** SR27. null for a value that names no schema. */
  async decodeForEdit(topic: string, values: readonly Uint8Array[]): Promise<(EditValue | null)[]> {
    return values.map(await this.#decoder(topic, values, decodeForEdit));
  }

  async #decoder<Read>(
    topic: string,
    values: readonly (Uint8Array | null)[],
    read: (schema: ParsedSchema, about: SchemaOfValue, value: Uint8Array) => Read,
  ): Promise<(value: Uint8Array) => Read | Unreadable | null> {
    const ids = values.map((value) => (value === null ? null : idIn(value)));
    const isKnown = (registry: Registry) =>
      ids.every((id) => id === null || registry.state.schema(DEFAULT_CONTEXT, id) !== undefined);
    if (!isKnown(this.#registry.known)) {
      const refusal = await this.#registry.read(() => null);
      if (refusal instanceof Refusal) return (value) => (idIn(value) === null ? null : { fault: refusal.message });
    }
    return (value) => {
      const id = idIn(value);
      if (id === null) return null;
      const found = schemaById(this.#registry.known, topic, id);
      return "fault" in found ? found : read(found.schema, found.about, value);
    };
  }
}

/** As serializers call it, unless they are told otherwise. */
function subjectOf(topic: string): string {
  return `${topic}-value`;
}

function choose(registry: Registry, own: string, said: string): SchemaVersion | Refusal {
  if (said === "latest") return versionOf(registry, registry.behindAlias(own), said, false);
  if (/^\d{1,10}$/.test(said)) {
    const schema = registry.state.schema(DEFAULT_CONTEXT, Number(said));
    return schema === undefined ? refusals.unknownSchema(`with the id ${said}`) : versionIn(schema.versions, own);
  }
  const colon = said.lastIndexOf(":");
  return versionOf(registry, registry.behindAlias(said.slice(0, colon)), said.slice(colon + 1), false);
}

/** Of the subject, if it is there. */
function versionIn(versions: Iterable<SchemaVersion>, subject: string): SchemaVersion {
  const rows = [...versions];
  return rows.find((row) => row.subject === subject) ?? rows[0]!;
}

function encode(id: number, json: string, toBytes: ParsedSchema["encode"]): ReturnType<ValueWriter["encode"]> {
  let value: unknown;
  try {
    value = parseExact(json);
  } catch {
    return { fault: "a value with a schema has to come as JSON" };
  }
  const bytes = toBytes(value);
  return bytes instanceof ValueFault ? { fault: bytes.detail } : { bytes: framed(id, bytes) };
}

function encodeEdited(id: number, schema: ParsedSchema, edited: EditableValue): ReturnType<ValueWriter["encode"]> {
  return encode(id, edited.text, (value) => schema.encodeEdited(value, edited));
}

function schemaById(
  registry: Registry,
  topic: string,
  id: number,
): { readonly schema: ParsedSchema; readonly about: SchemaOfValue } | Unreadable {
  const known = registry.state.schema(DEFAULT_CONTEXT, id);
  if (known === undefined)
    return { fault: `it begins like a value with the schema ${id}, which this cluster's registry does not have` };
  const schema = registry.parsed(DEFAULT_CONTEXT, known.content);
  if (typeof schema === "string") return { fault: `its schema ${id} cannot be read: ${schema}` };
  const { subject, version } = versionIn(known.versions, subjectOf(topic));
  return { schema, about: { id, type: schema.type, subject, version, name: schema.name } };
}

function decode(schema: ParsedSchema, about: SchemaOfValue, value: Uint8Array): ReadValue {
  const read = schema.decode(value.subarray(FRAME_BYTES));
  if (read instanceof ValueFault) return { fault: `it is no value of its schema ${about.id}: ${read.detail}` };
  return { schema: about, json: formatExact(read.value) };
}

function decodeForEdit(schema: ParsedSchema, about: SchemaOfValue, value: Uint8Array): EditValue {
  const read = schema.decodeForEdit(value.subarray(FRAME_BYTES));
  if (read instanceof ValueFault) return { fault: `it cannot be edited with schema ${about.id}: ${read.detail}` };
  const again = encodeEdited(about.id, schema, read);
  return { ...read, schema: about, exact: "bytes" in again && Buffer.compare(again.bytes, value) === 0 };
}
