/** Converts any thrown value to a problem document. */
import { STATUS_CODES } from "node:http";
import { expectedProblem, httpProblem, type Problem } from "@vitrine/api";

/** An unexpected error becomes a 500 that reveals no internals. */
export function toProblem(error: unknown): Problem {
  const expected = expectedProblem(error);
  if (expected !== null) return expected;
  const known = error as { readonly statusCode?: number; readonly code?: string; readonly message?: string };
  const status = known.statusCode ?? 500;
  if (status >= 400 && status < 500 && typeof known.code === "string" && known.code.startsWith("FST_"))
    return httpProblem("bad-request", known.message ?? "the request is malformed", {
      status,
      title: STATUS_CODES[status] ?? "Bad request",
    });
  return httpProblem(
    "internal-error",
    "the server failed while processing the request; search its log for this instance id",
    { sideEffects: "possible" },
  );
}
