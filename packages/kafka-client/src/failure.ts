/** Creates and throws the client's failures. The caller decides how to handle them. */
import { apiName } from "@vitrine/protocol";
import {
  type ErrorName,
  errorInfo,
  type Failure,
  type FailureContext,
  type FailureReason,
  KafkaError,
  type SideEffects,
  sideEffectsOf,
} from "@vitrine/core";

export { type Failure, type FailureContext, type FailureReason, KafkaError };

/** A failure's context, and overrides of its Kafka error's defaults. */
export interface FailureDetails extends FailureContext {
  readonly retriable?: boolean;
  readonly sideEffects?: SideEffects;
  readonly reason?: FailureReason;
}

export function failureOf(error: ErrorName, message: string, details: FailureDetails = {}): Failure {
  return { error, message, retriable: errorInfo(error).retriable, sideEffects: sideEffectsOf(error), ...details };
}

/** The failure for an API that an attached Apache Kafka cluster does not support. */
export function unserved(apiKey: number): Failure {
  return failureOf(
    "UNSUPPORTED_VERSION",
    `the brokers do not support ${apiName(apiKey)} because they run an older release`,
  );
}

export function fail(failure: Failure): never {
  throw new KafkaError(failure);
}

export const WITHDRAWN = failureOf("REQUEST_TIMED_OUT", "the caller gave up while the partition was unavailable", {
  sideEffects: "none",
  reason: { kind: "withdrawn" },
});
