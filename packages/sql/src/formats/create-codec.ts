import type { Format } from "../catalog/definitions.ts";
import type { Field } from "../language/types.ts";
import type { Row } from "../values/value.ts";
import { checkFormat } from "./check-format.ts";
import type { RowCodec } from "./codec.ts";
import { delimitedCodec } from "./delimited.ts";
import { jsonCodec } from "./json.ts";
import { KAFKA_CODECS } from "./kafka.ts";
import type { RegistryAccess } from "./registry/connection.ts";
import { protobufCodec } from "./registry/protobuf.ts";
import { registryCodec } from "./registry/registry-codec.ts";
import { wrappingOf } from "./wrapping.ts";

export { checkFormat };

export interface CodecOptions {
  readonly format: Format;
  readonly columns: readonly Field[];
  /** A registry format writes with a schema of the subject TOPIC-key or TOPIC-value. */
  readonly topic: string;
  readonly isKey: boolean;
  readonly registry: RegistryAccess;
  /** A column that is not wanted may be left NULL, and its errors unreported. */
  readonly wanted?: readonly boolean[] | undefined;
}

const NO_COLUMNS: Row = [];
const NO_KEY: RowCodec = { decode: () => NO_COLUMNS, encode: () => null };
/** Null would be a tombstone. */
const EMPTY_VALUE: RowCodec = { decode: () => NO_COLUMNS, encode: () => new Uint8Array() };

/** It does no I/O: a registry format looks its schemas up when it first needs them. */
export function createCodec({ format, columns, topic, isKey, registry, wanted }: CodecOptions): RowCodec {
  if (format.name === "NONE" || (isKey && columns.length === 0)) return NO_KEY;
  const wrapping = wrappingOf(format, columns, wanted);
  switch (format.name) {
    case "JSON":
      return jsonCodec(wrapping, format.readsTypeHeader);
    case "DELIMITED":
      return columns.length === 0 ? EMPTY_VALUE : delimitedCodec(columns, format.delimiter, wanted);
    case "KAFKA":
      checkFormat(format, columns, isKey);
      return columns.length === 0 ? EMPTY_VALUE : KAFKA_CODECS.get(columns[0]!.type.kind)!;
    case "PROTOBUF_NOSR":
      return protobufCodec(wrapping, format);
    case "AVRO":
    case "JSON_SR":
    case "PROTOBUF":
      return registryCodec(registry, { topic, isKey, format }, wrapping);
  }
}
