/**
 * A process-wide limit on something that callers keep open. An authenticated caller gets only a share of it, so that
 * one user cannot lock out the others, and one visitor of a page cannot lock out the other visitors.
 */
import { httpProblem, type Problem } from "@vitrine/api";
import { ANONYMOUS, isNode, type Principal } from "@vitrine/core";
import { refuse } from "@vitrine/operations";

interface LimitText {
  readonly slug: string;
  readonly title: string;
  /** For the process-wide limit. */
  readonly detail: string;
}

interface Share {
  readonly holder: string;
  readonly max: number;
}

const USER_SHARE = 3 / 4;
/** Not smaller, because all visitors behind a proxy have the same address. */
const TOKEN_ADDRESS_SHARE = 1 / 4;

export class SharedLimit {
  readonly #max: number;
  readonly #text: LimitText;
  /** Has only the holders with something open, so the limit bounds it. */
  readonly #byHolder = new Map<string, number>();
  #open = 0;

  constructor(max: number, text: LimitText) {
    this.#max = max;
    this.#text = text;
  }

  get open(): number {
    return this.#open;
  }

  /** null if the principal may open one more. */
  problemFor(principal: Principal): Problem | null {
    const problem = (detail: string) => httpProblem({ ...this.#text, status: 503, detail, retriable: true });
    if (this.#open >= this.#max) return problem(this.#text.detail);
    const full = this.#sharesOf(principal).find(({ holder, max }) => (this.#byHolder.get(holder) ?? 0) >= max);
    return full ? problem(`${full.holder} already has ${full.max} open in this process; close some first`) : null;
  }

  /** Rejects the request with 503 at the limit. Call the returned function once, to release the slot. */
  take(principal: Principal): () => void {
    const problem = this.problemFor(principal);
    return problem === null ? this.add(principal) : refuse(problem);
  }

  /** Like `take`, for a caller that `problemFor` has already admitted. */
  add(principal: Principal): () => void {
    const shares = this.#sharesOf(principal);
    this.#count(shares, 1);
    return () => this.#count(shares, -1);
  }

  #count(shares: readonly Share[], change: number): void {
    this.#open += change;
    for (const { holder } of shares) {
      const count = (this.#byHolder.get(holder) ?? 0) + change;
      if (count === 0) this.#byHolder.delete(holder);
      else this.#byHolder.set(holder, count);
    }
  }

  #sharesOf(principal: Principal): Share[] {
    const { name, host, scope } = principal;
    if (name === ANONYMOUS.name || isNode(principal)) return [];
    const share = (holder: string, fraction: number) => ({ holder, max: Math.ceil(this.#max * fraction) });
    const user = share(`User:${name}`, USER_SHARE);
    return scope ? [share(`the client ${host} with tokens of User:${name}`, TOKEN_ADDRESS_SHARE), user] : [user];
  }
}
