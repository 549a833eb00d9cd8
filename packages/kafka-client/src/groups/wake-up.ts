/** Lets any number of callers wait for a change, each with its own timeout. */
export class WakeUp {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next `all()`, or after `timeoutMs`. */
  wait(timeoutMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      clearTimeout(timer);
      this.#waiting.delete(finish);
      resolve();
    };
    const timer = setTimeout(finish, timeoutMs);
    this.#waiting.add(finish);
    return promise;
  }

  all(): void {
    for (const finish of this.#waiting) finish();
  }
}
