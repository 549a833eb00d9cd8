/** Counts what each authenticated caller keeps open, so that no user or page visitor can use up a process's limit. */
import { ANONYMOUS, isNode, type Principal } from "@vitrine/core";

export interface Share {
  readonly holder: string;
  readonly max: number;
}

const USER_SHARE = 3 / 4;
/** Not smaller, because all visitors behind a proxy have the same address. */
const TOKEN_ADDRESS_SHARE = 1 / 4;

export class CallerShares {
  /** Has only the holders with something open, so the limit bounds it. */
  readonly #byHolder = new Map<string, number>();
  #open = 0;

  /** The total for all callers. */
  get open(): number {
    return this.#open;
  }

  /** The principal's share of `limit` that is used up, if there is one. */
  exhaustedShare(principal: Principal, limit: number): Share | undefined {
    return fractionsOf(principal)
      .map(([holder, fraction]) => ({ holder, max: Math.ceil(limit * fraction) }))
      .find(({ holder, max }) => (this.#byHolder.get(holder) ?? 0) >= max);
  }

  /** Call the returned function once, to release the slot. */
  add(principal: Principal): () => void {
    this.#count(principal, 1);
    return () => this.#count(principal, -1);
  }

  #count(principal: Principal, change: number): void {
    this.#open += change;
    for (const [holder] of fractionsOf(principal)) {
      const count = (this.#byHolder.get(holder) ?? 0) + change;
      if (count === 0) this.#byHolder.delete(holder);
      else this.#byHolder.set(holder, count);
    }
  }
}

function fractionsOf(principal: Principal): (readonly [holder: string, fraction: number])[] {
  const { name, host, scope, visitorId } = principal;
  if (name === ANONYMOUS.name || isNode(principal)) return [];
  const user = [`User:${name}`, USER_SHARE] as const;
  // Visitors with different keys have separate shares, even behind one proxy.
  const client = visitorId === undefined ? host : `${host} (visitor ${visitorId})`;
  return scope ? [[`the client ${client} with tokens of User:${name}`, TOKEN_ADDRESS_SHARE], user] : [user];
}
