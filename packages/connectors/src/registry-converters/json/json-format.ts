/** JSON Schema as a format of the registry converter. The value is plain JSON after the schema id. */
import { type JsonSchemaText, ValueFault } from "@vitrine/schema-registry/formats";
import type { RegistryFormat } from "../registry-format.ts";
import { jsonSchemaTextOf } from "./connect-to-json.ts";
import type { JsonOptions } from "./json-options.ts";
import { connectSchemaOf } from "./json-to-connect.ts";
import { readValue } from "./read-value.ts";
import { writeValue } from "./write-value.ts";

export function jsonFormat(options: JsonOptions): RegistryFormat {
  return {
    type: "JSON",
    textOf: (schema) => jsonSchemaTextOf(schema, options),
    writer: (registered) => (schema, value, digits) => {
      const target = registered as JsonSchemaText;
      const bytes = target.encodeText(writeValue(schema, value, options, digits));
      if (!(bytes instanceof ValueFault)) return bytes;
      // A struct has null for an absent property, and a schema may allow only its absence.
      const sparse = target.encodeText(writeValue(schema, value, { ...options, omitsNulls: true }, digits));
      if (sparse instanceof ValueFault) throw new Error(sparse.detail);
      return sparse;
    },
    reader(registered) {
      const source = registered as JsonSchemaText;
      const schema = connectSchemaOf(source.documents);
      return (bytes) => {
        const read = source.decodeExact(bytes, options.validatesReads);
        if (read instanceof ValueFault) throw new Error(read.detail);
        return readValue(schema, read.value, options.replacesNull);
      };
    },
  };
}
