/** Converts any thrown value to a problem document. */
import { STATUS_CODES } from "node:http";
import { expectedProblem, httpProblem, type Problem } from "@vitrine/api";

/** Fastify's messages for these errors do not say how to correct the request. */
const HINTS: ReadonlyMap<string, string> = new Map([
  ["FST_ERR_BAD_URL", "percent-encode each name in the path as UTF-8; a literal % is %25"],
  ["FST_ERR_CTP_INVALID_MEDIA_TYPE", "the Content-Type must be one type and subtype, such as application/json"],
]);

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
      hint: HINTS.get(known.code),
    });
  return httpProblem(
    "internal-error",
    "the server failed while processing the request; search its log for this instance id",
    { sideEffects: "possible" },
  );
}
