import type { ProduceCheck, ProduceRules, SchemaIds } from "@vitrine/protocol/produce-check";

/** A batch to be checked: its bytes are read where they lie, in shared memory. */
export interface AskedCheck {
  readonly id: number;
  readonly memory: SharedArrayBuffer;
  readonly at: number;
  readonly length: number;
  readonly rules: ProduceRules;
}

export interface AnsweredCheck {
  readonly id: number;
  /** "kept": the batch passes as the bytes that were sent. */
  readonly check: ProduceCheck | "kept";
  /** Where the rules ask for schemas, and nothing else is wrong. */
  readonly schemaIds?: SchemaIds;
}

/** Of a batch about which nothing is known, so that it must not be taken. */
export function unchecked(why: string): ProduceCheck {
  const message = `the batch could not be validated and was not written: ${why}`;
  return { ok: false, error: "UNKNOWN_SERVER_ERROR", message, recordErrors: [] };
}
