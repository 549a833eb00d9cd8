/**
 * `state`: the member's current state waits for the response. `heartbeat` and `rediscovery` are a classic member's
 * background requests.
 */
export type RequestPurpose = "state" | "heartbeat" | "rediscovery";

/** The requests whose responses still matter: one per purpose. A new request supersedes the previous one (GM13). */
export class InFlightRequests {
  #last = 0;
  readonly #calls = new Map<RequestPurpose, number>();

  /** Returns the number of a new request. With a null purpose, its response is ignored. */
  add(purpose: RequestPurpose | null): number {
    this.#last += 1;
    if (purpose !== null) this.#calls.set(purpose, this.#last);
    return this.#last;
  }

  has(purpose: RequestPurpose): boolean {
    return this.#calls.has(purpose);
  }

  /** Returns the purpose of a request that completed or failed, or null if it is no longer awaited. */
  complete(call: number): RequestPurpose | null {
    for (const [purpose, awaited] of this.#calls) {
      if (awaited !== call) continue;
      this.#calls.delete(purpose);
      return purpose;
    }
    return null;
  }

  abandon(purpose: RequestPurpose): void {
    this.#calls.delete(purpose);
  }
}
