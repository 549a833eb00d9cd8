import type { Outcome } from "../src/outcome.ts";

/** Throws the message of a failure. */
export function valueOf<Value>(outcome: Outcome<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.message);
  return outcome.value;
}
