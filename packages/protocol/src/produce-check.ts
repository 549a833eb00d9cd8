/** A minimal entry point for threads that only validate batches. */
export type { SchemaIds, SchemaRules } from "./records/schema-ids.ts";
export { type ProduceCheck, type ProduceRules, validateProduceBatch } from "./records/validate.ts";
