/** The Avro, JSON Schema and Protobuf codecs. */
import { parseAvroSchema } from "./avro/avro-schema.ts";
import { parseJsonSchema } from "./json-schema/json-schema.ts";
import { parseProtobufSchema } from "./protobuf/protobuf-schema.ts";
import type { ParsedSchema, ResolvedReference, SchemaType } from "./schema.ts";

export { AvroSchema } from "./avro/avro-schema.ts";
export { parseBoundedDecimal } from "./avro/decimal.ts";
export { decodeAvro } from "./avro/decode-value.ts";
export { invalidDefault } from "./avro/default-value.ts";
export { encodeAvro } from "./avro/encode-value.ts";
export { type AvroInput, Numeral, ScaledBytes } from "./avro/input.ts";
export { resolveAvro } from "./avro/resolve.ts";
export type * from "./avro/types.ts";
export { branchName, shortName } from "./avro/types.ts";
export type { Documents, JsonSchema, Located } from "./json-schema/documents.ts";
export { isJsonObject, parseJsonExactly, parseJsonNatively } from "./json-schema/json-text.ts";
export { doubleOf, isNumber, type JsonNumber } from "./json/exact-number.ts";
export type { JsonSchemaText } from "./json-schema/json-schema.ts";
export type { ProtobufSchema } from "./protobuf/protobuf-schema.ts";
export { hasPresence } from "./protobuf/values/fields.ts";
export { formatEditable } from "./json/stringify.ts";
export { type DescEnum, type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
export { truncated } from "./budget/error-size.ts";
export { bounded, timed } from "./budget/bounded.ts";
export { framed, frameOf } from "./frame.ts";
export {
  type ParsedSchema,
  type ResolvedReference,
  type SchemaReference,
  type SchemaType,
  InvalidValue,
} from "./schema.ts";

type Parse = (text: string, references: readonly ResolvedReference[]) => ParsedSchema | string;

const PARSERS: Readonly<Record<SchemaType, Parse>> = {
  AVRO: parseAvroSchema,
  JSON: parseJsonSchema,
  PROTOBUF: parseProtobufSchema,
};

/** Returns the schema, or an error message. */
export function parseSchemaText(
  type: SchemaType,
  text: string,
  references: readonly ResolvedReference[],
): ParsedSchema | string {
  return PARSERS[type](text, references);
}
