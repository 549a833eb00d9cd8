/** Streaming SQL: ksqlDB's language and REST API on `vitrine/streams`. */
export * from "./language/index.ts";
