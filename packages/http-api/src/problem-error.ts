/** Rejects a request with a problem document from any call depth, over HTTP, SSE or WebSocket. */
import { STATUS_CODES } from "node:http";
import { httpProblem } from "@vitrine/api";
import type { SideEffects } from "@vitrine/core";
import type { Problem } from "@vitrine/api";
import { KafkaError } from "@vitrine/kafka-client";
import { problemOf } from "./failure-problems.ts";

/** Thrown by handlers at any depth; the plugin's error handler responds with the problem document. */
export class ProblemError extends Error {
  override readonly name = "ProblemError";
  readonly problem: Problem;
  readonly headers: Readonly<Record<string, string>>;

  constructor(problem: Problem, headers: Readonly<Record<string, string>> = {}) {
    super(problem.detail);
    this.problem = problem;
    this.headers = headers;
  }
}

/** Shorthand: fails the request with a problem. */
export function refuse(problem: Problem, headers?: Readonly<Record<string, string>>): never {
  throw new ProblemError(problem, headers);
}

/** The document of a refusal that somebody foresaw; null for every other error. */
export function foreseenProblem(error: unknown): Problem | null {
  if (error instanceof ProblemError) return error.problem;
  return error instanceof KafkaError ? problemOf(error.failure) : null;
}

/** Awaits a step of a request whose other steps have `sideEffects`, so that its failure does not report "none". */
export async function withSideEffects<Result>(sideEffects: SideEffects, step: Promise<Result>): Promise<Result> {
  try {
    return await step;
  } catch (error) {
    const problem = foreseenProblem(error);
    if (problem?.side_effects !== "none" || sideEffects === "none") throw error;
    const others = `other steps of the request ${sideEffects === "applied" ? "were" : "may have been"} applied`;
    return refuse({ ...problem, detail: `${problem.detail.replace(/\.$/, "")}; ${others}`, side_effects: sideEffects });
  }
}

/** Turns whatever was thrown into a problem. What nobody foresaw is 500 and says nothing of its inside. */
export function toProblem(error: unknown): Problem {
  const foreseen = foreseenProblem(error);
  if (foreseen !== null) return foreseen;
  const known = error as { readonly statusCode?: number; readonly code?: string; readonly message?: string };
  const status = known.statusCode ?? 500;
  if (status >= 400 && status < 500 && typeof known.code === "string" && known.code.startsWith("FST_"))
    return httpProblem({
      status,
      slug: known.code.slice(4).toLowerCase().replaceAll("_", "-"),
      title: STATUS_CODES[status] ?? "Bad request",
      detail: known.message ?? "the request is malformed",
    });
  return httpProblem({
    status: 500,
    slug: "internal-error",
    title: "Internal error",
    detail: "the server failed while processing the request; search its log for this instance id",
    sideEffects: "possible",
  });
}
