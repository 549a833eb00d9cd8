/** A schema registry on top of a Kafka cluster, with Confluent's terms and record formats. */
export { SchemaRegistry } from "./schema-registry.ts";
export { SchemaValues } from "./schema-values.ts";
