/**
 * The code that all registry converters share: choosing a value's schema, and identifying it in the serialized bytes.
 */
import {
  type ConnectValue,
  type Converter,
  type ConverterPlugin,
  exactDigits,
  type Schema,
  type SchemaAndValue,
} from "@vitrine/connect/plugin";
import { LruMap, schemaIdHeader } from "@vitrine/core";
import { RegistryRejection, type RegisteredSchema } from "@vitrine/formats/registry-client";
import type { ParsedSchema } from "@vitrine/formats/codecs";
import { RetriableError } from "../retriable-error.ts";
import { type ConverterSettings, readConverterSettings } from "./converter-settings.ts";
import { firstSchemaOf, grown, loosened } from "./grown-schema.ts";
import { RegistryClient, rejectionStatus } from "./registry-client.ts";
import type { ReadsValue, RegistryFormat, WritesValue } from "./registry-format.ts";
import { schemaError } from "./schema-error.ts";

/** Entries in each schema cache. The records of a topic share a few schemas. */
const CACHED_MAX = 1_000;
/** Inferred schemas that are cached per subject, for schemaless values that no single schema fits. */
const GROWN_MAX = 20;
const CAPTURED_NAME = /\.(?:Envelope|Key|Value)$/;

interface Loaded {
  readonly format: RegistryFormat;
  readonly formats: typeof import("@vitrine/formats/codecs");
}

interface Writer {
  readonly id: number;
  readonly write: WritesValue;
  /** On the clock of `performance.now()`; null: never. */
  readonly expiresMs: number | null;
}

interface GrownWriter {
  readonly schema: Schema;
  readonly writer: Writer;
}

export function registryConverter(
  options: Pick<ConverterPlugin, "name" | "aliases" | "doc"> & {
    /** Reads the format's own settings and throws if one is invalid. The format is loaded with the first record. */
    readonly configure: (settings: ReadonlyMap<string, string>) => () => Promise<RegistryFormat>;
  },
): ConverterPlugin {
  const { configure, ...plugin } = options;
  return {
    type: "converter",
    version: "1.0",
    ...plugin,
    create(settings, of) {
      if (of === "header") throw new Error(`${plugin.name} converts keys and values, not headers`);
      return new RegistryConverter(readConverterSettings(settings, of), of, configure(settings));
    },
  };
}

class RegistryConverter implements Converter {
  readonly #settings: ConverterSettings;
  readonly #part: "key" | "value";
  readonly #registry: RegistryClient;
  readonly #load: () => Promise<RegistryFormat>;
  #loaded: Loaded | null = null;
  readonly #readers = new LruMap<number | string, ReadsValue>(CACHED_MAX);
  readonly #writers = new LruMap<string, Writer>(CACHED_MAX);
  /** The inferred schemas of schemaless values, by subject, newest first. */
  readonly #grown = new LruMap<string, readonly GrownWriter[]>(CACHED_MAX);
  readonly #texts = new WeakMap<Schema, string>();

  constructor(settings: ConverterSettings, part: "key" | "value", load: () => Promise<RegistryFormat>) {
    this.#part = part;
    this.#settings = settings;
    this.#registry = new RegistryClient(settings.registry);
    this.#load = load;
  }

  toConnect(
    ...[topic, bytes, headers = []]: Parameters<Converter["toConnect"]>
  ): SchemaAndValue | Promise<SchemaAndValue> {
    if (bytes === null) return { schema: null, value: null };
    if (this.#loaded === null) return this.#loadFormat().then(() => this.toConnect(topic, bytes, headers));
    const header = this.#settings.readsHeader ? schemaIdHeader(headers, this.#part) : null;
    const { formats } = this.#loaded;
    const frame = formats.frameOf(bytes, header);
    if (frame === null)
      throw new Error(`a record of ${topic} does not begin with a schema id; choose the converter for its format`);
    const { schema: id, payload } = frame;
    const read = (reader: ReadsValue) => {
      try {
        return formats.bounded(() => reader(payload), unfinishedError);
      } catch (error) {
        throw explained(formats, `a record of ${topic} does not match its schema ${id}`, error);
      }
    };
    const reader = this.#readers.get(id);
    return reader === undefined ? this.#readerOf(this.#loaded, id).then(read) : read(reader);
  }

  fromConnect(topic: string, data: SchemaAndValue): Uint8Array | null | Promise<Uint8Array | null> {
    const { value } = data;
    if (value === null) return null;
    if (this.#loaded === null) return this.#loadFormat().then(() => this.fromConnect(topic, data));
    const { usesLatest, schemaId, subjectOf } = this.#settings;
    const isChosen = usesLatest || schemaId !== null;
    const { schema = null } = data;
    if (schema === null && !isChosen) return this.#fromPlain(this.#loaded, subjectOf(topic, null), data);
    const subject = subjectOf(topic, schema?.name ?? null);
    const text = isChosen || schema === null ? null : this.#textOf(this.#loaded.format, subject, schema);
    const key = `${subject}\0${text ?? ""}`;
    const writer = this.#writers.get(key);
    if (writer !== undefined && (writer.expiresMs === null || performance.now() < writer.expiresMs))
      return this.#write(writer, subject, schema, data);
    const finding =
      isChosen || schema === null
        ? this.#writerOf(this.#loaded, subject, null)
        : this.#evolvedWriter(this.#loaded, subject, schema);
    return finding.then(
      (found) => {
        this.#writers.set(key, found);
        return this.#write(found, subject, schema, data);
      },
      (error: unknown) => Promise.reject(schemaError(subject, error)),
    );
  }

  #fromPlain(loaded: Loaded, subject: string, data: SchemaAndValue): Uint8Array | Promise<Uint8Array> {
    const { value } = data;
    const fitting = this.#grown.get(subject)?.find(({ schema }) => grown(schema, value) === schema);
    if (fitting !== undefined) return this.#write(fitting.writer, subject, fitting.schema, data);
    return this.#grow(loaded, subject, value).then(({ schema, writer }) => this.#write(writer, subject, schema, data));
  }

  /** Extends the subject's latest schema, because other tasks register there too, and this one may have restarted. */
  async #grow(loaded: Loaded, subject: string, value: ConnectValue): Promise<GrownWriter> {
    const before = await this.#grownBefore(loaded, subject);
    const schema = (before && grown(before, value)) ?? firstSchemaOf(value);
    try {
      const writer = await this.#evolvedWriter(loaded, subject, schema);
      const found = { schema, writer };
      this.#grown.set(subject, [found, ...(this.#grown.get(subject) ?? [])].slice(0, GROWN_MAX));
      return found;
    } catch (error) {
      const status = rejectionStatus(error);
      // A value that the format cannot express is a bad record.
      if (status === null) throw error;
      if (status !== 409) throw schemaError(subject, error);
      const message =
        `${(error as Error).message}; the value has no schema, so this one was inferred from it: ` +
        "register a schema that fits all values, and set use.latest.version=true";
      throw schemaError(subject, new Error(message, { cause: error }));
    }
  }

  /** The subject's latest schema. Null if there is none, or if it was not inferred and so must not be extended. */
  async #grownBefore(loaded: Loaded, subject: string): Promise<Schema | null> {
    try {
      const latest = await this.#registry.latest(subject);
      // An inferred schema has no name, and accepts an empty object.
      const { schema = null } = prepared(loaded, latest, (parsed) =>
        loaded.format.reader(parsed)(loaded.format.writer(parsed)(null, {})),
      );
      return schema === null || schema.type !== "struct" || schema.name !== undefined ? null : loosened(schema);
    } catch (error) {
      if (error instanceof RegistryRejection ? error.status !== 404 : error instanceof RetriableError) throw error;
      return null;
    }
  }

  async #loadFormat(): Promise<void> {
    const [format, formats] = await Promise.all([this.#load(), import("@vitrine/formats/codecs")]);
    this.#loaded = { format, formats };
  }

  #textOf(format: RegistryFormat, subject: string, schema: Schema): string {
    let text = this.#texts.get(schema);
    try {
      if (text === undefined) this.#texts.set(schema, (text = format.textOf(schema)));
    } catch (error) {
      throw schemaError(subject, error);
    }
    return text;
  }

  #write({ id, write }: Writer, subject: string, schema: Schema | null, data: SchemaAndValue): Uint8Array {
    const { formats } = this.#loaded!;
    try {
      return formats.framed(
        id,
        formats.bounded(() => write(schema, data.value, exactDigits(data, "value")), unfinishedError),
      );
    } catch (error) {
      const failure = explained(formats, `the value does not fit the schema ${id} of ${subject}`, error);
      if (failure === error || !this.#isSelectionOutdated(data)) throw failure;
      const fix = this.#settings.schemaId === null ? "restart the task" : "set use.schema.id to its id";
      const message = `${failure.message}; register a version that fits the table's columns, and ${fix}`;
      throw schemaError(subject, new Error(message, { cause: error }));
    }
  }

  /** Whether a captured row fits its table's schema, so that the selected schema is at fault (IO100). */
  #isSelectionOutdated({ schema, value }: SchemaAndValue): boolean {
    const { usesLatest, schemaId } = this.#settings;
    if ((!usesLatest && schemaId === null) || !schema || !CAPTURED_NAME.test(schema.name ?? "")) return false;
    const { format } = this.#loaded!;
    try {
      const own = { id: 0, type: format.type, text: format.textOf(schema), references: [] };
      prepared(this.#loaded!, own, (parsed) => format.writer(parsed)(schema, value));
      return true;
    } catch (error) {
      if (error instanceof RetriableError) throw error;
      return false;
    }
  }

  /** Registers or finds the schema in the form that continues the subject's versions (IO103, IO104). */
  async #evolvedWriter(loaded: Loaded, subject: string, schema: Schema): Promise<Writer> {
    const { format } = loaded;
    const history = await this.#history(loaded, subject, format.historyDepth?.(schema) ?? 0);
    const text = format.textOf(schema, history);
    try {
      return await this.#writerOf(loaded, subject, text);
    } catch (error) {
      const status = rejectionStatus(error);
      // Without auto.register.schemas, any version may be the one that matches.
      for (const other of new Set(status === 404 ? history.map((version) => format.textOf(schema, [version])) : []))
        try {
          return await this.#writerOf(loaded, subject, other);
        } catch (next) {
          if (rejectionStatus(next) !== 404) throw next;
        }
      if (status !== 409 || format.widened === undefined) throw error;
      const [latest] = await this.#history(loaded, subject, 1);
      const wider = latest && loaded.formats.timed(() => format.widened!(schema, latest), unfinishedError);
      if (wider === undefined || wider.text === text) throw error;
      const writer = await this.#writerOf(loaded, subject, wider.text);
      return { ...writer, write: (_schema, value, digits) => writer.write(wider.writtenAs, value, digits) };
    }
  }

  async #history(loaded: Loaded, subject: string, depth: number): Promise<ParsedSchema[]> {
    return (await this.#registry.history(subject, depth))
      .filter(({ type }) => type === loaded.format.type)
      .map((version) => prepared(loaded, version, (parsed) => parsed));
  }

  /** `text` null: the schema that the settings select. */
  async #writerOf(loaded: Loaded, subject: string, text: string | null): Promise<Writer> {
    const { format } = loaded;
    if (text === null) {
      const { schemaId, latestTtlMs } = this.#settings;
      const found = await (schemaId === null ? this.#registry.latest(subject) : this.#registry.byId(schemaId));
      const expiresMs = schemaId === null && latestTtlMs !== Infinity ? performance.now() + latestTtlMs : null;
      return { id: found.id, write: prepared(loaded, found, (parsed) => format.writer(parsed)), expiresMs };
    }
    const own = { id: 0, type: format.type, text, references: [] };
    // Parsing first reports an invalid schema with its path, without a request to the registry.
    const write = prepared(loaded, own, (parsed) => format.writer(parsed));
    return { id: await this.#registry.idOf(subject, own, this.#settings), write, expiresMs: null };
  }

  async #readerOf(loaded: Loaded, id: number | string): Promise<ReadsValue> {
    const reader = prepared(loaded, await this.#registry.byId(id), (parsed) => loaded.format.reader(parsed));
    this.#readers.set(id, reader);
    return reader;
  }
}

/** Parses the schema and passes it to `prepare`, within the time budget (SR64). */
function prepared<Result>(
  { format, formats }: Loaded,
  { id, type, text, references }: RegisteredSchema,
  prepare: (parsed: ParsedSchema) => Result,
): Result {
  if (type !== format.type)
    throw new Error(
      `the schema ${id} is ${type}, but this converter is for ${format.type}; choose the converter for that format`,
    );
  return formats.timed(() => {
    const schema = formats.parseSchemaText(type, text, references);
    if (typeof schema === "string")
      throw new Error(`the schema cannot be used as ${type}: ${formats.truncated(schema)}`);
    return prepare(schema);
  }, unfinishedError);
}

class BudgetError extends Error {}

/** A busy machine must not send a record to the dead letter queue. */
function unfinishedError({ unfinished, message }: { readonly unfinished: string; readonly message: string }): Error {
  return unfinished === "busy" ? new RetriableError(message) : new BudgetError(message);
}

function explained(formats: Loaded["formats"], what: string, error: unknown): Error {
  if (error instanceof RetriableError || error instanceof BudgetError) return error;
  return new Error(`${what}: ${formats.truncated((error as Error).message)}`, { cause: error });
}
