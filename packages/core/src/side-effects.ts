import type { ErrorName } from "./errors.ts";

/** Whether a failed request changed anything. A retry is safe when it is "none". */
export type SideEffects = "none" | "possible" | "applied";

const SIDE_EFFECTS: Partial<Record<ErrorName, SideEffects>> = {
  REQUEST_TIMED_OUT: "possible",
  NETWORK_EXCEPTION: "possible",
  KAFKA_STORAGE_ERROR: "possible",
  UNKNOWN_SERVER_ERROR: "possible",
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: "applied",
  DUPLICATE_SEQUENCE_NUMBER: "applied",
};

/** The side effects that an error implies, unless more is known about the request. */
export function sideEffectsOf(error: ErrorName): SideEffects {
  return SIDE_EFFECTS[error] ?? "none";
}
