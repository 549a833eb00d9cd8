/** Converters whose schemas are in a schema registry. Formats are loaded with the first record. */
import type { ConverterPlugin } from "@vitrine/connect/plugin";
import { readAvroOptions } from "./avro/avro-options.ts";
import { readJsonOptions } from "./json/json-options.ts";
import { readProtobufOptions } from "./protobuf/protobuf-options.ts";
import { registryConverter } from "./registry-converter.ts";

const converters: readonly ConverterPlugin[] = [
  registryConverter({
    name: "io.confluent.connect.avro.AvroConverter",
    aliases: ["AvroConverter", "Avro"],
    doc: "Avro, with the schema in a schema registry.",
    configure(settings) {
      const options = readAvroOptions(settings);
      return async () => (await import("./avro/avro-format.ts")).avroFormat(options);
    },
  }),
  registryConverter({
    name: "io.confluent.connect.json.JsonSchemaConverter",
    aliases: ["JsonSchemaConverter", "JsonSchema"],
    doc: "JSON, with the schema in a schema registry.",
    configure(settings) {
      const options = readJsonOptions(settings);
      return async () => (await import("./json/json-format.ts")).jsonFormat(options);
    },
  }),
  registryConverter({
    name: "io.confluent.connect.protobuf.ProtobufConverter",
    aliases: ["ProtobufConverter", "Protobuf"],
    doc: "Protobuf, with the schema in a schema registry.",
    configure(settings) {
      const options = readProtobufOptions(settings);
      return async () => (await import("./protobuf/protobuf-format.ts")).protobufFormat(options);
    },
  }),
];
export default converters;
