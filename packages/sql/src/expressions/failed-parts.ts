/** An element or argument that fails is NULL in its own place (XE28). */
import { ValueError } from "../language/errors.ts";
import { LimitError } from "../values/limit-error.ts";
import { reportWithoutFailing } from "../values/reporting.ts";
import type { Compiled } from "./compiled.ts";

export function nullOnFailure(part: Compiled): Compiled {
  if (part.constant !== undefined) return part;
  const { evaluate } = part;
  return {
    ...part,
    evaluate: (row) => {
      try {
        return evaluate(row);
      } catch (error) {
        if (!(error instanceof ValueError) || error instanceof LimitError || !reportWithoutFailing(error)) throw error;
        return null;
      }
    },
  };
}
