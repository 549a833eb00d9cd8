/** Combines concurrent calls with the same key into one request. A call never waits for a batch to fill. */

interface Call<Item, Result> extends Pick<PromiseWithResolvers<Result>, "resolve" | "reject"> {
  readonly item: Item;
}

interface Pending<Item, Result> {
  readonly calls: Call<Item, Result>[];
  inFlight: number;
}

/** Calls until `flush` runs count as concurrent. */
export type Defer = (flush: () => void) => void;

interface BatchOptions {
  readonly defer?: Defer;
  /** Per key. Calls that arrive while this many requests are in flight form the next batch. */
  readonly inFlightMax?: number;
}

export class Batcher<Item, Result> {
  readonly #itemsMax: number;
  readonly #send: (items: readonly Item[]) => Promise<readonly Result[]>;
  readonly #defer: Defer;
  readonly #inFlightMax: number;
  readonly #pending = new Map<string, Pending<Item, Result>>();

  /** `send` gets at least one item, and returns one result for each. */
  constructor(
    itemsMax: number,
    send: (items: readonly Item[]) => Promise<readonly Result[]>,
    { defer = queueMicrotask, inFlightMax = 2 }: BatchOptions = {},
  ) {
    this.#defer = defer;
    this.#inFlightMax = inFlightMax;
    this.#itemsMax = itemsMax;
    this.#send = send;
  }

  submit(key: string, item: Item): Promise<Result> {
    const pending = this.#pending.getOrInsertComputed(key, () => ({ calls: [], inFlight: 0 }));
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    if (pending.calls.push({ item, resolve, reject }) === 1) this.#defer(() => this.#flush(key, pending));
    return promise;
  }

  /** Removes up to one batch of calls that were not sent yet. The caller must settle them. */
  take(key: string, isWanted: (item: Item) => boolean): Call<Item, Result>[] {
    const calls = this.#pending.get(key)?.calls ?? [];
    const taken: Call<Item, Result>[] = [];
    for (const call of calls.splice(0))
      (taken.length < this.#itemsMax && isWanted(call.item) ? taken : calls).push(call);
    return taken;
  }

  #flush(key: string, pending: Pending<Item, Result>): void {
    while (pending.calls.length > 0 && pending.inFlight < this.#inFlightMax)
      void this.#run(key, pending, pending.calls.splice(0, this.#itemsMax));
    if (pending.inFlight === 0 && this.#pending.get(key) === pending) this.#pending.delete(key);
  }

  async #run(key: string, pending: Pending<Item, Result>, calls: readonly Call<Item, Result>[]): Promise<void> {
    pending.inFlight++;
    try {
      const results = await this.#send(calls.map(({ item }) => item));
      for (const [index, { resolve }] of calls.entries()) resolve(results[index]!);
    } catch (error) {
      for (const { reject } of calls) reject(error);
    }
    pending.inFlight--;
    // Below the limit, the waiting calls already have their flush scheduled.
    if (pending.calls.length === 0 || pending.inFlight + 1 === this.#inFlightMax) this.#flush(key, pending);
  }
}
