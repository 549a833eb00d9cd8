/**
 * A process-wide limit on something that callers keep open. An authenticated caller gets only a share of it, so that
 * one user cannot lock out the others, and one visitor of a page cannot lock out the other visitors.
 */
import { httpProblem, type Problem, type ProblemSlug, throwProblem } from "@vitrine/api";
import type { Principal } from "@vitrine/core";
import { CallerShares } from "@vitrine/security";

export class SharedLimit {
  readonly #max: number;
  readonly #slug: ProblemSlug;
  readonly #detail: string;
  readonly #shares = new CallerShares();

  /** `detail` describes the process-wide limit. */
  constructor(max: number, slug: ProblemSlug, detail: string) {
    this.#max = max;
    this.#slug = slug;
    this.#detail = detail;
  }

  get open(): number {
    return this.#shares.open;
  }

  /** null if the principal may open one more. */
  problemFor(principal: Principal): Problem | null {
    const problem = (detail: string) => httpProblem(this.#slug, detail);
    if (this.open >= this.#max) return problem(this.#detail);
    const full = this.#shares.exhaustedShare(principal, this.#max);
    return full ? problem(`${full.holder} already has ${full.max} open in this process; close some first`) : null;
  }

  /** Rejects the request with 503 at the limit. Call the returned function once, to release the slot. */
  take(principal: Principal): () => void {
    const problem = this.problemFor(principal);
    return problem === null ? this.add(principal) : throwProblem(problem);
  }

  /** Like `take`, for a caller that `problemFor` has already admitted. */
  add(principal: Principal): () => void {
    return this.#shares.add(principal);
  }
}
