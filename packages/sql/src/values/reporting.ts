/** Reports to the running query without failing (XE28, XE36). Evaluation is synchronous, so state is shared. */
import { ValueError } from "../language/errors.ts";

type Report = (error: ValueError) => void;

/** A value that was computed, but probably is not what the query's author expects. */
export class DoubtfulValue extends ValueError {
  readonly reason: "dates_as_text";

  constructor(reason: DoubtfulValue["reason"], message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Null where nothing can be reported, as in INSERT VALUES and while constants are folded. */
let current: Report | null = null;

export function evaluateReporting<Input, Result>(
  evaluate: (input: Input) => Result,
  input: Input,
  report: Report,
): Result {
  const outer = current;
  current = report;
  try {
    return evaluate(input);
  } finally {
    current = outer;
  }
}

/** Returns false if there is no query to report to. */
export function reportWithoutFailing(error: ValueError): boolean {
  current?.(error);
  return current !== null;
}
