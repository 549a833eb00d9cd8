/** A minimal entry point for threads that only validate and copy batches. */
export {
  buildDeadLetterBatch,
  deadLetterGroups,
  type DeadLetterBatch,
  type DeadLetterSpec,
} from "./records/dead-letter-batch.ts";
export type { SchemaIds, SchemaRules } from "./records/schema-ids.ts";
export { type ProduceCheck, type ProduceRules, validateProduceBatch } from "./records/validate.ts";
