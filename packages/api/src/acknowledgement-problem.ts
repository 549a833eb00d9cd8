import type { Problem } from "./problem.ts";
import type { AcknowledgementResult } from "./rest/queues.ts";

/**
 * The error of a bulk acknowledgement, with every result; null if all succeeded. It is that of a retriable failure if
 * there is one, because the same request is safe to repeat.
 */
export function acknowledgementProblem<Result extends Pick<AcknowledgementResult, "ok" | "problem">>(
  results: readonly Result[],
): (Problem & { readonly results: readonly Result[] }) | null {
  const problems = results.filter(({ ok }) => !ok).map(({ problem }) => problem as Problem);
  const cause = problems.find(({ retriable }) => retriable) ?? problems[0];
  if (cause === undefined) return null;
  const isUnknown = problems.some(({ side_effects }) => side_effects !== "none");
  return {
    ...cause,
    detail: `${problems.length} of ${results.length} acknowledgements failed: ${cause.detail}`,
    side_effects: isUnknown || problems.length < results.length ? "possible" : "none",
    results,
  };
}
