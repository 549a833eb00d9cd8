import type { ContainedErrors } from "@vitrine/core";

/** A set of event listeners. If one throws, the error is recorded and the others are still notified (B57). */
export class News<Told> {
  readonly #what: string;
  readonly #errors: ContainedErrors;
  readonly #listeners = new Set<(told: Told) => void>();

  /** `what` they listen to, in words. */
  constructor(what: string, errors: ContainedErrors) {
    this.#what = what;
    this.#errors = errors;
  }

  /** Returns the way to stop. */
  listen(listener: (told: Told) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  tell(told: Told): void {
    for (const listener of this.#listeners) this.#errors.run("news", `a ${this.#what} listener`, () => listener(told));
  }
}
