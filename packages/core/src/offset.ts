import type { Brand } from "./brand.ts";
import { InvariantViolation } from "./invariant.ts";

/**
 * A position in a log: an integer in [0, 2^53). Kafka's int64 is narrowed to this type at every boundary (wire,
 * database row, JSON). 2^53 offsets last 285 years at a million records per second.
 */
export type Offset = Brand<number, "Offset">;

/** Creates an Offset. Throws unless the value is an integer in [0, 2^53). */
export function Offset(value: number): Offset {
  if (!Number.isSafeInteger(value) || value < 0) throw new InvariantViolation(`not a valid offset: ${value}`);
  return value as Offset;
}

/** Whether an untrusted number is a valid offset. */
export function isOffset(value: number): value is Offset {
  return Number.isSafeInteger(value) && value >= 0;
}
