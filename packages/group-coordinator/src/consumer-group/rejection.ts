import type { ErrorName } from "@vitrine/core";

/** The error code and message of a rejected request. */
export interface Refusal {
  readonly error: ErrorName;
  readonly message: string | null;
}

export function rejection(error: ErrorName, message: string | null = null): Refusal {
  return { error, message };
}

export function isRejection(value: object): value is Refusal {
  return "error" in value;
}
