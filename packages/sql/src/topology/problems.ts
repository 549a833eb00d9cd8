/** Bad records and values, which a query reports and then skips (XT3). */
import { errorMessageOf } from "@vitrine/core";
import { type ProcessingConfig, type RecordMetadata, StreamsError } from "@vitrine/streams";
import { withoutDeadLetters } from "@vitrine/streams/embedding";
import { DoubtfulValue, evaluateReporting } from "../values/reporting.ts";
import type { Row } from "../values/value.ts";

export interface Problem {
  readonly reason: "unreadable" | "invalid_timestamp" | "error" | DoubtfulValue["reason"];
  /** It may quote the record. */
  readonly message: string;
  /** The input record, if it is known. */
  readonly at: RecordMetadata | null;
  /** An aggregate of a whole group is NULL, although no record was skipped. */
  readonly isAggregate?: true;
}

export type OnProblem = (problem: Problem) => void;

/** A `StreamsError`, such as an unavailable Schema Registry, is not the record's fault and is thrown again. */
export function reportError(onProblem: OnProblem, effect: string, error: unknown): void {
  if (error instanceof StreamsError) throw error;
  onProblem({ reason: "error", message: `${effect}: ${errorMessageOf(error)}`, at: null });
}

/** For `evaluateReporting`. */
export function reporterFor(onProblem: OnProblem): (error: unknown) => void {
  return (error) => {
    if (error instanceof DoubtfulValue) onProblem({ reason: error.reason, message: error.message, at: null });
    else reportError(onProblem, "an element or argument was set to NULL", error);
  };
}

/** Returns NULL instead of throwing. `effect` tells the user what that NULL causes. */
export function guarded<Result>(
  evaluate: (row: Row) => Result,
  onProblem: OnProblem,
  effect: string,
): (row: Row) => Result | null {
  const report = reporterFor(onProblem);
  return (row) => {
    try {
      return evaluateReporting(evaluate, row, report);
    } catch (error) {
      reportError(onProblem, effect, error);
      return null;
    }
  };
}

/** The settings with which a query's topology must run: a record that cannot be read or written is skipped. */
export function exceptionHandlers(onProblem: OnProblem): ProcessingConfig {
  const handler = withoutDeadLetters(({ stage, topic, partition, offset, cause }) => {
    const at = topic === null ? null : { topic, partition: partition!, offset: offset! };
    const message = errorMessageOf(cause);
    if (stage === "deserialization") onProblem({ reason: "unreadable", message, at });
    else {
      const effect = stage === "production" ? "a result was not written" : "a record was skipped";
      onProblem({ reason: "error", message: `${effect}: ${message}`, at });
    }
    return "skip";
  });
  return {
    deserializationExceptionHandler: handler,
    processingExceptionHandler: handler,
    productionExceptionHandler: handler,
  };
}
