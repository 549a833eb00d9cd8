/** A serde in Confluent's wire format: it chooses a value's schema, and identifies it in the bytes. */
import { LruMap, schemaIdHeader } from "@vitrine/core";
import {
  type Exchange,
  type FetchedSchema,
  fetchLatest,
  fetchSchema,
  isNotFound,
  resolveReferences,
  type SchemaBody,
  submitSchema,
} from "@vitrine/formats/registry-client";
import type { ParsedSchema, SchemaReference as StoredReference } from "@vitrine/formats/codecs";
import { StreamsError, TopologyError } from "../../api/errors.ts";
import type { ProtobufSerdeOptions, RegistrySerdeOptions, SchemaReference } from "../../api/registry.ts";
import type { Serde, SerdeContext } from "../../api/serde.ts";
import { stringify } from "../text.ts";
import { type Format, formats } from "./formats.ts";
import { RegistryClient } from "./registry-client.ts";
import { type SubjectOf, subjectStrategy } from "./subject-names.ts";

/** Entries of each cache. The records of a topic share a few schemas. */
const CACHED_MAX = 1_000;

interface Schema {
  readonly parsed: ParsedSchema;
  /** As it is registered. */
  readonly body: SchemaBody;
}

interface Writer {
  readonly id: number;
  readonly subject: string;
  readonly encode: (value: unknown) => Uint8Array;
}

/** What values are written as: a schema, or null for the subject's latest one, and for Protobuf a message. */
class ValueType {
  readonly schema: Schema | null;
  readonly message: string | null;
  /** By topic. */
  readonly keyWriters = new LruMap<string, Writer>(CACHED_MAX);
  readonly valueWriters = new LruMap<string, Writer>(CACHED_MAX);

  constructor(schema: Schema | null, message: string | null) {
    this.schema = schema;
    this.message = message;
  }
}

interface Reader {
  readonly writer: Schema;
  readonly reader: ParsedSchema;
  /** By message. */
  readonly types: LruMap<string | null, ValueType>;
}

type Options = RegistrySerdeOptions & Pick<ProtobufSerdeOptions, "message">;

export class RegistrySerde<T> implements Serde<T> {
  readonly #format: Format;
  readonly #options: Options;
  readonly #client: RegistryClient;
  readonly #subjectOf: SubjectOf;
  readonly #readers = new LruMap<number | string, Reader>(CACHED_MAX);
  /** Without a schema in the options, an object retains the type that it was read with, as a `GenericRecord` does. */
  readonly #origins = new WeakMap<object, ValueType>();
  #configured: ValueType | null = null;

  constructor(format: Format, options: Options) {
    this.#format = format;
    this.#options = options;
    this.#client = new RegistryClient(options);
    this.#subjectOf = subjectStrategy(options.subjectNameStrategy);
    // References need the registry, which building a topology must not.
    if ((options.references ?? []).length === 0) this.#configuredType();
  }

  serialize(value: NonNullable<T>, { topic, isKey }: SerdeContext): Uint8Array {
    const type = this.#origins.get(value) ?? this.#configuredType();
    const writers = isKey ? type.keyWriters : type.valueWriters;
    const writer = writers.get(topic) ?? writers.put(topic, this.#writer(type, topic, isKey));
    try {
      return formats().framed(writer.id, writer.encode(value));
    } catch (error) {
      throw explained(`the value does not match schema ${writer.id} of subject ${writer.subject}`, error);
    }
  }

  deserialize(bytes: Uint8Array, { isKey, headers }: SerdeContext): T {
    const frame = formats().frameOf(bytes, schemaIdHeader(headers, isKey ? "key" : "value"));
    if (frame === null)
      throw new TypeError(`serdes.${this.#format.serde}() found no schema id; use the serde of the topic's format`);
    const id = frame.schema;
    const { writer, reader, types } = this.#readers.get(id) ?? this.#readers.put(id, this.#reader(id));
    try {
      const { value, name } = this.#format.decode(writer.parsed, reader, frame.payload);
      const { schema, message } = this.#configuredType();
      if (message !== null && name !== message)
        throw new Error(`it is a ${name}, not a ${message}; to read any message, set neither schema nor message`);
      if (schema === null && typeof value === "object" && value !== null)
        this.#origins.set(value, types.get(name) ?? types.put(name, new ValueType(writer, name)));
      return value as T;
    } catch (error) {
      throw explained(`the data of schema ${id} cannot be read`, error);
    }
  }

  #configuredType(): ValueType {
    if (this.#configured !== null) return this.#configured;
    const { schema, references = [], message = null } = this.#options;
    if (schema === undefined) return (this.#configured = new ValueType(null, message));
    try {
      const body = this.#client.run(this.#bodyOf(schema, references));
      const resolved = this.#client.run(resolveReferences(body.references!));
      const parsed = this.#parse({ type: this.#format.type, text: body.schema, references: resolved });
      this.#format.encoder(parsed, message);
      const name = this.#format.type === "PROTOBUF" ? (message ?? parsed.name) : null;
      return (this.#configured = new ValueType({ parsed, body }, name));
    } catch (error) {
      throw explained(`the schema of serdes.${this.#format.serde}() cannot be used`, error, TopologyError);
    }
  }

  /** Registers the references that are given as text. */
  *#bodyOf(schema: string | object, given: readonly SchemaReference[]): Exchange<SchemaBody> {
    const references: StoredReference[] = [];
    for (const reference of given) {
      const { name, subject = name } = reference;
      if ("version" in reference) references.push({ name, subject, version: reference.version });
      else {
        const body = yield* this.#bodyOf(reference.schema, reference.references ?? []);
        yield* this.#submit(subject, body);
        references.push({ name, subject, version: (yield* this.#submit(subject, body, false)).version! });
      }
    }
    return {
      schemaType: this.#format.type,
      schema: typeof schema === "string" ? schema : stringify(schema),
      references,
    };
  }

  #submit(subject: string, body: SchemaBody, registers = this.#options.autoRegisterSchemas): Exchange<SchemaBody> {
    const normalizes = this.#options.normalizeSchemas ?? false;
    return submitSchema(subject, body, { registers: registers ?? true, normalizes });
  }

  /** Its errors affect every record of the topic, so no exception handler may skip them. */
  #writer({ schema, message }: ValueType, topic: string, isKey: boolean): Writer {
    const subject = this.#subjectOf(topic, isKey, message ?? schema?.parsed.name ?? null);
    const { useLatestVersion = false } = this.#options;
    try {
      const latest = useLatestVersion ? this.#latest(subject, topic, schema) : null;
      if (latest !== null)
        return { id: latest.id, subject, encode: this.#format.encoder(this.#parse(latest), message) };
      if (schema === null) throw new Error("the value has no schema; set the option schema or useLatestVersion");
      const { id } = this.#client.run(this.#submit(subject, schema.body));
      return { id: id!, subject, encode: this.#format.encoder(schema.parsed, message) };
    } catch (error) {
      const fix = isNotFound(error) ? "; register the schema, or set the options schema and autoRegisterSchemas" : "";
      throw explained(`serdes.${this.#format.serde}() cannot write to subject ${subject}`, error, StreamsError, fix);
    }
  }

  /** Null if an internal topic, for which users register nothing, has no subject and the value has a schema. */
  #latest(subject: string, topic: string, schema: Schema | null): FetchedSchema | null {
    try {
      return this.#client.run(fetchLatest(subject));
    } catch (error) {
      if (schema !== null && isNotFound(error) && /-(?:changelog|repartition)$/.test(topic)) return null;
      throw error;
    }
  }

  #reader(id: number | string): Reader {
    const own = this.#configuredType().schema?.parsed;
    try {
      const found = this.#client.run(fetchSchema(id));
      const parsed = this.#parse(found);
      const body = { schemaType: found.type, schema: found.text, references: found.directReferences };
      const isSame = own === undefined || (own.text === parsed.text && found.references.length === 0);
      return { writer: { parsed, body }, reader: isSame ? parsed : own, types: new LruMap(CACHED_MAX) };
    } catch (error) {
      const fix = isNotFound(error) ? "; check that the record was written with this registry" : "";
      throw explained(`serdes.${this.#format.serde}() cannot load schema ${id}`, error, Error, fix);
    }
  }

  #parse({ type, text, references }: Pick<FetchedSchema, "type" | "text" | "references">): ParsedSchema {
    if (type !== this.#format.type) throw new Error(`the schema's type is ${type}; use the serde of that format`);
    const parsed = formats().parseSchemaText(type, text, references);
    if (typeof parsed === "string") throw new Error(parsed);
    return parsed;
  }
}

/** A `StreamsError` retains its class, because that decides whether the task is retried. */
function explained(
  what: string,
  cause: unknown,
  Class: new (message: string, options: ErrorOptions) => Error = TypeError,
  fix = "",
): Error {
  if (cause instanceof StreamsError) return cause;
  return new Class(`${what}: ${formats().truncated((cause as Error).message)}${fix}`, { cause });
}
