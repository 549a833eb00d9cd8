/** The three registry formats behind one interface. Their code is loaded when the first serde is created. */
import { createRequire } from "node:module";
import type * as Formats from "@vitrine/formats/codecs";
import { decodeUtf8, stringify } from "../text.ts";

let loaded: typeof Formats | undefined;

/** A bundler turns the first call into a lazy initializer. In an unbundled ES module, `require` does not exist. */
export function formats(): typeof Formats {
  return (loaded ??= (
    typeof require === "function"
      ? require("@vitrine/formats/codecs")
      : createRequire(import.meta.url)("@vitrine/formats/codecs")
  ) as typeof Formats);
}

export interface Decoded {
  readonly value: unknown;
  /** Protobuf: the full name of the message. */
  readonly name: string | null;
}

/** Its functions throw if a value or its bytes do not match. */
export interface Format {
  readonly type: Formats.SchemaType;
  readonly serde: string;
  /** `name` selects a Protobuf message; null is the first. */
  encoder(schema: Formats.ParsedSchema, name: string | null): (value: unknown) => Uint8Array;
  /** `reader` is `writer` if no resolution is needed. */
  decode(writer: Formats.ParsedSchema, reader: Formats.ParsedSchema, payload: Uint8Array): Decoded;
}

const rootOf = (schema: Formats.ParsedSchema) => (schema as Formats.AvroSchema).root;

export const AVRO: Format = {
  type: "AVRO",
  serde: "avro",
  encoder: (schema) => (value) => formats().encodeAvro(rootOf(schema), value as Formats.AvroInput, "native"),
  decode(writer, reader, payload) {
    const bytes = reader === writer ? payload : formats().resolveAvro(rootOf(reader), rootOf(writer), payload);
    return { value: formats().decodeAvro(rootOf(reader), bytes, "native"), name: null };
  },
};

export const PROTOBUF: Format = {
  type: "PROTOBUF",
  serde: "protobuf",
  encoder(parsed, name) {
    const schema = parsed as Formats.ProtobufSchema;
    const message = schema.message(name);
    if (message === null) throw new Error(`it has no message${name === null ? "" : ` with the full name ${name}`}`);
    return (value) => schema.encodeNative(value, message);
  },
  decode(writer, reader, payload) {
    const read = (writer as Formats.ProtobufSchema).decodeNative(payload, reader as Formats.ProtobufSchema);
    return { value: read.value, name: read.message.typeName };
  },
};

export const JSON_SCHEMA: Format = {
  type: "JSON",
  serde: "jsonSchema",
  encoder: (schema) => (value) => {
    const bytes = (schema as Formats.JsonSchemaText).encodeText(stringify(value));
    if ("detail" in bytes) throw new Error(bytes.detail);
    return bytes;
  },
  // As in Confluent's Java deserializer, values are validated only when they are written.
  decode: (_writer, _reader, payload) => ({ value: formats().parseJsonNatively(decodeUtf8(payload)), name: null }),
};
