import { clientProblem, type Problem } from "@vitrine/api";
import type { Gap } from "./browser-types.ts";

/** A failed request. Its problem document gives the reason and whether a retry is safe. */
export class ProblemError extends Error {
  override readonly name = "ProblemError";
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.detail);
    this.problem = problem;
  }

  /** The same request may succeed later, and repeating it does no harm. */
  get retriable(): boolean {
    return this.problem.retriable && this.problem.side_effects === "none";
  }
}

/** Parses an error response. If the body is not a problem document, as from a proxy, it creates one. */
export function problemOf(status: number, text: string): Problem {
  try {
    const value = JSON.parse(text) as Readonly<Record<"status" | "message", unknown>>;
    if ("type" in value && "detail" in value && typeof value.status === "number") return value as unknown as Problem;
    // The error format of Schema Registry and Kafka Connect.
    if ("error_code" in value && typeof value.message === "string")
      return clientProblem("service-refusal", value.message, { status });
  } catch {
    // The body is not a JSON object, such as a proxy's error page.
  }
  return clientProblem(
    "unexpected-answer",
    `the server responded with status ${status} and no problem document; ` +
      (status === 413
        ? "raise the proxy's limit on request bodies"
        : "another service may be listening at this address"),
    { status, retriable: status === 502 || status === 503 || status === 504, sideEffects: "possible" },
  );
}

/** The problem for a request without a response, which may or may not have been applied. */
export function noResponse(method: string, what: string): Problem {
  const reads = method === "GET" || method === "HEAD";
  return clientProblem(
    "no-answer",
    `${method} ${what} got no response: the server is unreachable or the connection was closed`,
    { sideEffects: reads ? "none" : "possible" },
  );
}

export function framesBlocked(): Problem {
  const detail = "a condition or schema requires a WebSocket or POST /frames; allow one of them in the proxy";
  return clientProblem("not-supported", detail);
}

export function invalidOption(detail: string): ProblemError {
  return new ProblemError(clientProblem("invalid-option", detail));
}

export function userChanged(): Problem {
  const detail = "the user signed out or changed before the write was confirmed";
  return clientProblem("user-changed", detail);
}

/** The problem that ends a subscription whose handler threw. `after` states what happens to the batch. */
export function handlerFailed(error: unknown, after: string): Problem {
  const cause = error instanceof Error ? error.message : String(error);
  return clientProblem("handler-failed", `a batch could not be processed: ${cause}; ${after}`);
}

export function unhandledGap({ topic, partition, from, to, reason }: Gap): Problem {
  const detail = `${topic}-${partition} has a gap from offset ${from} to ${to} (${reason}); pass onGap to continue past it`;
  return clientProblem("unhandled-gap", detail);
}

/** The default `onError`. */
export function logProblem({ detail }: Pick<Problem, "detail">): void {
  console.error(`Vitrine: ${detail}`);
}
