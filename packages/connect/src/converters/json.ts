/** JSON, either plain or with each value's schema: `{"schema":{...},"payload":...}`. */
import { LruMap, TYPE_HEADERS } from "@vitrine/core";
import { exactDigits, keepDigits } from "../values/exact-digits.ts";
import { isMembers, jsonOf, parseJson, parseJsonData } from "../values/json-value.ts";
import { choiceOf, converterForms } from "../values/readable-text.ts";
import { dataJson, type JsonOptions } from "../values/typed-json.ts";
import { checked, type Defaults } from "../values/typed-value.ts";
import type { Converter, ConverterPlugin } from "../plugin/converter.ts";
import type { ConnectValue, Schema, SchemaAndValue } from "../plugin/schema.ts";
import { DEFAULTS } from "../plugin/setting.ts";
import { readSchema, schemaJson } from "./json-schema.ts";

/** Records of a topic share a few schemas. */
const CACHED_SCHEMAS_MAX = 1_000;

export const jsonConverter: ConverterPlugin = {
  type: "converter",
  name: "org.apache.kafka.connect.json.JsonConverter",
  aliases: ["JsonConverter", "Json"],
  version: "1.0",
  doc: "JSON. With schemas.enable=true, the default, each value carries its schema.",
  create(settings, of, { keepsZeros = false } = {}) {
    const nullsByDefault = settings.get(DEFAULTS) === "0.6" ? "true" : "false";
    const keepsNull = (choiceOf(settings, "replace.null.with.default", "true", "false") ?? nullsByDefault) === "false";
    const defaults = keepsNull ? "absent" : "null";
    if (choiceOf(settings, "schemas.enable", "true", "false") === "false")
      return schemaless({ ...converterForms(settings, of), defaults }, of, keepsZeros);
    const numericDecimals = choiceOf(settings, "decimal.format", "BASE64", "NUMERIC") === "NUMERIC";
    const content = settings.get("schema.content")?.trim() ?? "";
    return new WithSchemas({ defaults, numericDecimals }, keepsNull ? "none" : "null", content);
  },
};

const decoder = new TextDecoder("utf-8", { fatal: true });

function parse(topic: string, bytes: Uint8Array, keepsZeros = false): SchemaAndValue {
  try {
    return parseJsonData(decoder.decode(bytes), keepsZeros);
  } catch (error) {
    throw new Error(
      `a record of ${topic} is not valid JSON (${(error as Error).message}); choose a converter for its format, such as org.apache.kafka.connect.storage.StringConverter for text`,
      { cause: error },
    );
  }
}

function schemaless(options: JsonOptions, of: "key" | "value" | "header", keepsZeros: boolean): Converter {
  const typeHeader = of === "header" || options.plainDecimals !== true ? null : TYPE_HEADERS[of];
  return {
    toConnect(topic, bytes, headers = []) {
      if (bytes === null) return { schema: null, value: null };
      if (keepsZeros) return parse(topic, bytes, true);
      // The scale is part of a database's decimal, so its 12.50 must not become 12.5.
      const types = headers.findLast(({ key }) => key === typeHeader)?.value;
      const hasDecimals = types ? Buffer.from(types.buffer, types.byteOffset, types.length).includes("Decimal") : false;
      return parse(topic, bytes, hasDecimals);
    },
    fromConnect: (_topic, data) => (data.value === null ? null : Buffer.from(dataJson(data, options))),
  };
}

class WithSchemas implements Converter {
  readonly #options: JsonOptions;
  readonly #readDefaults: Defaults;
  /** From `schema.content`: records are read as plain JSON of this schema. */
  readonly #configured: Schema | null = null;
  readonly #written = new LruMap<Schema, string>(CACHED_SCHEMAS_MAX);
  readonly #read = new LruMap<string, Schema>(CACHED_SCHEMAS_MAX);

  constructor(options: JsonOptions, readDefaults: Defaults, schemaContent: string) {
    this.#options = options;
    this.#readDefaults = readDefaults;
    try {
      if (schemaContent !== "") this.#configured = readSchema(parseJson(schemaContent), readDefaults);
    } catch (error) {
      throw new Error(`schema.content is not a valid schema: ${(error as Error).message}`, { cause: error });
    }
  }

  toConnect(topic: string, bytes: Uint8Array | null): SchemaAndValue {
    if (bytes === null) return { schema: null, value: null };
    const data = parse(topic, bytes);
    const envelope = data.value;
    if (this.#configured !== null) return this.#typed(this.#configured, envelope, exactDigits(data, "value"));
    const names = isMembers(envelope) ? Object.keys(envelope) : [];
    if (!isMembers(envelope) || names.length !== 2 || !names.includes("schema") || !names.includes("payload"))
      throw new Error(
        `a record of ${topic} is not {"schema": ..., "payload": ...}; for plain JSON, set schemas.enable=false for the converter`,
      );
    return this.#typed(
      this.#schemaOf(envelope["schema"] ?? null),
      envelope["payload"] ?? null,
      exactDigits(envelope, "payload"),
    );
  }

  fromConnect(_topic: string, data: SchemaAndValue): Uint8Array | null {
    const { schema, value } = data;
    if (value === null && !schema) return null;
    return Buffer.from(
      `{"schema":${schema ? this.#textOf(schema) : "null"},"payload":${dataJson(data, this.#options)}}`,
    );
  }

  #typed(schema: Schema | null, payload: ConnectValue, digits: string | undefined): SchemaAndValue {
    const value = schema === null ? payload : checked(schema, payload, this.#readDefaults, digits);
    return keepDigits({ schema, value }, "value", schema === null || schema.type === "float64" ? digits : undefined);
  }

  #schemaOf(json: ConnectValue): Schema | null {
    if (json === null) return null;
    const text = jsonOf(json);
    return this.#read.get(text) ?? this.#read.put(text, readSchema(json, this.#readDefaults));
  }

  #textOf(schema: Schema): string {
    return this.#written.get(schema) ?? this.#written.put(schema, schemaJson(schema, this.#options));
  }
}
