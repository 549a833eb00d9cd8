/** An element or argument that fails is NULL in its own place (XE28). Evaluation is synchronous, so state is shared. */
import { ValueError } from "../language/errors.ts";
import { LimitError } from "../values/limit-error.ts";
import type { Row } from "../values/value.ts";
import type { Compiled } from "./compiled.ts";

type OnFailedPart = (error: ValueError) => void;

/** Null where a failure could not be reported, as in INSERT VALUES and while constants are folded. */
let onFailedPart: OnFailedPart | null = null;

export function evaluateReportingParts<Result>(evaluate: (row: Row) => Result, row: Row, report: OnFailedPart): Result {
  const outer = onFailedPart;
  onFailedPart = report;
  try {
    return evaluate(row);
  } finally {
    onFailedPart = outer;
  }
}

/** Returns false if there is no query to report to. */
export function reportWithoutFailing(error: ValueError): boolean {
  onFailedPart?.(error);
  return onFailedPart !== null;
}

export function nullOnFailure(part: Compiled): Compiled {
  if (part.constant !== undefined) return part;
  const { evaluate } = part;
  return {
    ...part,
    evaluate: (row) => {
      try {
        return evaluate(row);
      } catch (error) {
        if (onFailedPart === null || !(error instanceof ValueError) || error instanceof LimitError) throw error;
        onFailedPart(error);
        return null;
      }
    },
  };
}
