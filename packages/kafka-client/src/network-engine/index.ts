/** The engine for an external Apache Kafka cluster, or any other server that speaks the Kafka protocol. */
export { awaitKafkaEngine, closedKafkaEngine, openKafkaEngine, type KafkaEngine } from "./kafka-engine.ts";
export type { KafkaAddress, KafkaEngineOptions } from "./engine-options.ts";
export { type ClientProperties, clientPropertiesOf, parseServers } from "./client-properties.ts";
export { describeConnectionError } from "./connection-errors.ts";
export { unverifiedClaims } from "./token-sources.ts";
