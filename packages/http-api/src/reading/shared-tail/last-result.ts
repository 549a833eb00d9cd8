/**
 * Remembers the last result of a function. Caught-up readers are served one after another with the same event and
 * positions, so one entry lets them share a text, without retaining anything beyond the current turn.
 */
export class LastResult<Key, Result> {
  #key: Key | null = null;
  #variant = "";
  #result: Result | null = null;
  readonly #clear = () => void (this.#key = this.#result = null);

  /** `variant` must name everything besides the key that the result depends on. */
  of(key: Key, variant: string, compute: (key: Key) => Result): Result {
    if (key === this.#key && variant === this.#variant) return this.#result!;
    if (this.#key === null) queueMicrotask(this.#clear);
    this.#result = compute(key);
    this.#key = key;
    this.#variant = variant;
    return this.#result;
  }
}
