/** Ends a loop's current wait, or its next one if it is not waiting. */
export class WakeSignal {
  #controller = new AbortController();

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  readonly wake = (): void => {
    // With a reason, no exception and stack trace are created.
    if (!this.#controller.signal.aborted) this.#controller.abort(null);
  };

  /** Call it before looking at the conditions that `wake` announces. */
  reset(): void {
    if (this.#controller.signal.aborted) this.#controller = new AbortController();
  }
}
