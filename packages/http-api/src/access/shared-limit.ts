/**
 * A process-wide limit on something that callers keep open. An authenticated caller gets only a share of it, so that
 * one user cannot lock out the others, and one visitor of a page cannot lock out the other visitors.
 */
import { httpProblem, type Problem, throwProblem } from "@vitrine/api";
import type { Principal } from "@vitrine/core";
import { CallerShares } from "@vitrine/security";

interface LimitText {
  readonly slug: string;
  readonly title: string;
  /** For the process-wide limit. */
  readonly detail: string;
}

export class SharedLimit {
  readonly #max: number;
  readonly #text: LimitText;
  readonly #shares = new CallerShares();

  constructor(max: number, text: LimitText) {
    this.#max = max;
    this.#text = text;
  }

  get open(): number {
    return this.#shares.open;
  }

  /** null if the principal may open one more. */
  problemFor(principal: Principal): Problem | null {
    const problem = (detail: string) => httpProblem({ ...this.#text, status: 503, detail, retriable: true });
    if (this.open >= this.#max) return problem(this.#text.detail);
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
