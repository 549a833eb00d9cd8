/** Lets any number of callers wait for a change, each with its own timeout. */
export class WakeUp {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next `all()`, after `timeoutMs`, which may be infinite, or when the signal fires. */
  wait(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", finish);
      this.#waiting.delete(finish);
      resolve();
    };
    const timer = timeoutMs === Infinity ? undefined : setTimeout(finish, Math.max(1, Math.ceil(timeoutMs)));
    signal?.addEventListener("abort", finish);
    this.#waiting.add(finish);
    return promise;
  }

  all(): void {
    for (const finish of this.#waiting) finish();
  }
}
