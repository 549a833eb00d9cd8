/** Avro as a format of the registry converter. */
import { checked, jsonOf, type Schema } from "@vitrine/connect/plugin";
import { type AvroSchema, decodeAvro, encodeAvro } from "@vitrine/formats/codecs";
import type { RegistryFormat } from "../registry-format.ts";
import { widenedSchema } from "../widened-schema.ts";
import type { AvroOptions } from "./avro-options.ts";
import { ConnectReader } from "./avro-to-connect.ts";
import { avroSchemaOf } from "./connect-to-avro.ts";
import { checkTimeUnits } from "./time-units.ts";
import { avroValue } from "./value-to-avro.ts";

export function avroFormat(options: AvroOptions): RegistryFormat {
  return {
    type: "AVRO",
    textOf: (schema) => jsonOf(avroSchemaOf(schema, options)),
    widened(schema, latest) {
      const wider = widenedSchema(schema, new ConnectReader(options).schema((latest as AvroSchema).root), false);
      return { text: jsonOf(avroSchemaOf(wider, options)), writtenAs: wider };
    },
    writer(registered) {
      const { root } = registered as AvroSchema;
      const accepted = new WeakSet<Schema>();
      const defaults = options.keepsNulls ? "absent" : "null";
      return (schema, value) => {
        if (schema === null) return encodeAvro(root, avroValue(null, value, options), "named");
        if (!accepted.has(schema)) {
          checkTimeUnits(schema, root);
          accepted.add(schema);
        }
        return encodeAvro(root, avroValue(schema, checked(schema, value, defaults), options), "named");
      };
    },
    reader(registered) {
      const { root } = registered as AvroSchema;
      const reader = new ConnectReader(options);
      const schema = reader.schema(root);
      return (bytes) => ({ schema, value: reader.value(root, decodeAvro(root, bytes, "raw")) });
    },
  };
}
