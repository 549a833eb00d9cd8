/** A schema registry on top of a Kafka cluster, with Confluent's terms and record formats. It has no HTTP code. */
export { answerRegistry } from "./rest/answer.ts";
export type { RegistryReply, RegistryRequest } from "./rest/exchange.ts";
export { SchemaRegistry } from "./schema-registry.ts";
export { SchemaValues } from "./schema-values.ts";
