/** Counts the calls in progress. A flush waits for those that began before it. */
export class PendingCalls {
  count = 0;
  flushCount = 0;
  /** The calls that began since the last flush did. */
  #generation = newGeneration();
  #earlier: Promise<unknown> = Promise.resolve();

  /** Returns the function that ends the call. */
  begin(): () => void {
    const generation = this.#generation;
    this.count++;
    generation.count++;
    return () => {
      this.count--;
      if (--generation.count === 0) generation.onEmpty?.();
    };
  }

  async track<Result>(call: () => Promise<Result>): Promise<Result> {
    const end = this.begin();
    try {
      return await call();
    } finally {
      end();
    }
  }

  async flush(): Promise<void> {
    const generation = this.#generation;
    this.#generation = newGeneration();
    const isEmpty = generation.count === 0 ? undefined : new Promise<void>((resolve) => (generation.onEmpty = resolve));
    this.#earlier = this.#earlier.then(() => isEmpty);
    this.flushCount++;
    await this.#earlier;
    this.flushCount--;
  }
}

function newGeneration(): { count: number; onEmpty?: () => void } {
  return { count: 0 };
}
