import type { Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { plural } from "../format/numbers.ts";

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

/** Title and text of anything that was thrown. */
export function explain(error: unknown): { title: string; text: string } {
  if (error instanceof ProblemError) return { title: error.problem.title, text: problemText(error.problem) };
  return { title: "Request failed", text: error instanceof Error ? error.message : String(error) };
}
