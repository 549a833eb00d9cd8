import type { ContainedErrors } from "@vitrine/core";

/** A set of event listeners. If one throws, the error is recorded and the others are still notified (B57). */
export class EventListeners<Event> {
  readonly #subject: string;
  readonly #errors: ContainedErrors;
  readonly #listeners = new Set<(event: Event) => void>();

  /** `subject` names the events in error messages. */
  constructor(subject: string, errors: ContainedErrors) {
    this.#subject = subject;
    this.#errors = errors;
  }

  /** Returns an unsubscribe function. */
  listen(listener: (event: Event) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  emit(event: Event): void {
    for (const listener of this.#listeners)
      this.#errors.run("news", `a ${this.#subject} listener`, () => listener(event));
  }
}
