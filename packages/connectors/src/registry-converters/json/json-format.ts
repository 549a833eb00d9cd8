/** JSON Schema as a format of the registry converter. The value is plain JSON after the schema id. */
import type { Schema } from "@vitrine/connect/plugin";
import { type JsonSchemaText, type ParsedSchema, InvalidValue } from "@vitrine/formats/codecs";
import type { RegistryFormat } from "../registry-format.ts";
import { widenedSchema, withoutDroppedFields } from "../widened-schema.ts";
import { jsonSchemaTextOf } from "./connect-to-json.ts";
import type { JsonOptions } from "./json-options.ts";
import { connectSchemaOf } from "./json-to-connect.ts";
import { readValue } from "./read-value.ts";
import { writeValue } from "./write-value.ts";

export function jsonFormat(options: JsonOptions): RegistryFormat {
  // No property can be added to an open object, so a table's new subject is closed. An open one cannot be closed.
  const mayClose = ({ name = "" }: Schema) => options.closesTables && /\.(?:Envelope|Value)$/.test(name);
  const optionsFor = (schema: Schema, latest: ParsedSchema | undefined): JsonOptions =>
    mayClose(schema) && (latest === undefined || /"additionalProperties":\s*false/.test(latest.text))
      ? { ...options, allowsAdditionalProperties: false }
      : options;
  return {
    type: "JSON",
    textOf: (schema, [latest] = []) => jsonSchemaTextOf(schema, optionsFor(schema, latest)),
    historyDepth: (schema) => (mayClose(schema) ? 1 : 0),
    widened(schema, latest) {
      const own = optionsFor(schema, latest);
      const previous = connectSchemaOf((latest as JsonSchemaText).documents) ?? schema;
      const wider = widenedSchema(schema, previous, !own.allowsAdditionalProperties);
      return { text: jsonSchemaTextOf(wider, own), writtenAs: schema };
    },
    writer: (registered) => (schema, value, digits) => {
      const target = registered as JsonSchemaText;
      const bytes = target.encodeText(writeValue(schema, value, options, digits));
      if (!(bytes instanceof InvalidValue)) return bytes;
      // A struct has null for an absent property, and a schema may allow only its absence.
      const sparse = target.encodeText(writeValue(schema, value, { ...options, omitsNulls: true }, digits));
      if (sparse instanceof InvalidValue) throw new Error(sparse.detail);
      return sparse;
    },
    reader(registered) {
      const source = registered as JsonSchemaText;
      const declared = connectSchemaOf(source.documents);
      const schema = declared && withoutDroppedFields(declared);
      return (bytes) => {
        const read = source.decodeExact(bytes, options.validatesReads);
        if (read instanceof InvalidValue) throw new Error(read.detail);
        return readValue(schema, read.value, options.replacesNull);
      };
    },
  };
}
