/** Rejects a request with a problem document from any call depth, over HTTP, SSE or WebSocket. */
import { KafkaError, type SideEffects } from "@vitrine/core";
import { problemOf } from "./failure-problems.ts";
import { httpProblem, kafkaProblem, type Problem } from "./problem.ts";

/** Thrown at any depth; the server responds with the problem document. */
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
export function throwProblem(problem: Problem, headers?: Readonly<Record<string, string>>): never {
  throw new ProblemError(problem, headers);
}

/** Fails the request with a problem that has no Kafka error code. */
export function rejectRequest(...problem: Parameters<typeof httpProblem>): never {
  throwProblem(httpProblem(...problem));
}

/** Fails the request with a Kafka error. */
export function rejectAs(...problem: Parameters<typeof kafkaProblem>): never {
  throwProblem(kafkaProblem(...problem));
}

/** The problem document of an expected error; null for any other error. */
export function expectedProblem(error: unknown): Problem | null {
  if (error instanceof ProblemError) return error.problem;
  return error instanceof KafkaError ? problemOf(error.failure) : null;
}

/** Wraps a step of a request whose other steps have `sideEffects`, so that its failure does not report "none". */
export function withSideEffects<Result>(sideEffects: SideEffects, step: Promise<Result>): Promise<Result> {
  return step.catch((error: unknown) => {
    const problem = expectedProblem(error);
    if (problem?.side_effects !== "none" || sideEffects === "none") throw error;
    const others = `other steps of the request ${sideEffects === "applied" ? "were" : "may have been"} applied`;
    return throwProblem({
      ...problem,
      detail: `${problem.detail.replace(/\.$/, "")}; ${others}`,
      side_effects: sideEffects,
    });
  });
}
