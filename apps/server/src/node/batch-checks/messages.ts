import type {
  DeadLetterBatch,
  DeadLetterSpec,
  ProduceCheck,
  ProduceRules,
  SchemaIds,
} from "@vitrine/protocol/produce-check";

/** A batch to validate. Its bytes are read in place, from shared memory. */
export interface CheckRequest {
  readonly id: number;
  readonly memory: SharedArrayBuffer;
  readonly at: number;
  readonly length: number;
  readonly rules: ProduceRules;
}

export interface CheckResponse {
  readonly id: number;
  /** "unchanged": the batch is valid and was not rewritten. */
  readonly check: ProduceCheck | "unchanged";
  /** Present if the rules require schemas and the batch is otherwise valid. */
  readonly schemaIds?: SchemaIds;
}

/** Sent alone, whereas checks are sent in arrays. */
export interface DeadLetterRequest {
  readonly id: number;
  readonly source: Uint8Array;
  readonly spec: DeadLetterSpec;
}

export interface DeadLetterResponse {
  readonly id: number;
  /** The batch, or the error that prevented it. */
  readonly result: DeadLetterBatch | string;
}

/** The result for a batch that could not be validated and must be rejected. */
export function failedCheck(reason: string): ProduceCheck {
  const message = `the batch could not be validated and was not written: ${reason}`;
  return { ok: false, error: "UNKNOWN_SERVER_ERROR", message, recordErrors: [] };
}
