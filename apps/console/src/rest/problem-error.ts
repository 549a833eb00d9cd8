import type { Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { formatInteger, plural } from "../format/numbers.ts";

/** A problem as one message: its detail, field errors, hint and side effects. */
export function problemText(problem: Problem): string {
  const parts = [problem.detail];
  const errors = problem.errors ?? [];
  for (const error of errors.slice(0, 3))
    if (!problem.detail.includes(error.detail)) parts.push(`${error.pointer}: ${error.detail}`);
  if (errors.length > 3) parts.push(`and ${plural(errors.length - 3, "more error")}`);
  if (problem.hint !== undefined) parts.push(problem.hint);
  if (problem.side_effects === "possible") parts.push("The change may still have been applied");
  if (problem.side_effects === "applied") parts.push("The change was applied despite the error");
  return parts
    .map((part) => part.replace(/\.$/, ""))
    .join(". ")
    .concat(".");
}

/**
 * A problem's errors by the field of a form, which has the JSON Pointers `pointers`. Null unless each error has a
 * field. `ownField` takes a problem that names none.
 */
export function fieldErrors(
  problem: Problem,
  pointers: readonly string[],
  ownField: string | null,
): ReadonlyMap<string, string> | null {
  const { errors = [] } = problem;
  if (errors.length === 0) return ownField === null ? null : new Map([[ownField, plainMessage(problemText(problem))]]);
  const found = new Map<string, string>();
  for (const { pointer, detail } of errors) {
    const field = pointers.find((one) => pointer === one || pointer.startsWith(`${one}/`));
    if (field === undefined) return null;
    if (!found.has(field)) found.set(field, plainMessage(detail));
  }
  return found;
}

const COMPARISONS = new Map(Object.entries({ ">=": "at least", "<=": "at most", ">": "more than", "<": "less than" }));

/** Turns a validator's "must be >= 1000" into "Must be at least 1,000." */
function plainMessage(detail: string): string {
  return detail
    .replace(/be ([<>]=?) (-?\d+)$/, (_, sign: string, bound) => `be ${COMPARISONS.get(sign)} ${formatInteger(+bound)}`)
    .replace(/^must be integer$/, "must be an integer")
    .replace(/^must match pattern .*/, "has an invalid format")
    .replace(/^(must|has|is|the|a) /, (word) => word[0]!.toUpperCase() + word.slice(1))
    .replace(/\.?$/, ".");
}

/** Title and text of anything that was thrown. */
export function explain(error: unknown): { title: string; text: string } {
  if (error instanceof ProblemError) return { title: error.problem.title, text: problemText(error.problem) };
  return { title: "Request failed", text: error instanceof Error ? error.message : String(error) };
}
