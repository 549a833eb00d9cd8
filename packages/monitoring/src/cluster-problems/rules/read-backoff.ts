/** Spaces out the reads of a partition that fail, because each denied one is written to the authorizer log (PB12). */
const BACKOFF_MS = 1_000;
const BACKOFF_MAX_MS = 300_000;

export class ReadBackoff {
  readonly #failures = new Map<string, { readonly backoffMs: number; readonly dueMs: number }>();

  isDue(key: string, nowMs: number): boolean {
    return nowMs >= (this.#failures.get(key)?.dueMs ?? 0);
  }

  /** `results` has whether each read succeeded. */
  update(results: ReadonlyMap<string, boolean>, nowMs: number): void {
    for (const [key, { dueMs }] of this.#failures) if (nowMs - dueMs > BACKOFF_MAX_MS) this.#failures.delete(key);
    for (const [key, hasSucceeded] of results) {
      const last = this.#failures.get(key);
      const backoffMs = last ? Math.min(2 * last.backoffMs, BACKOFF_MAX_MS) : BACKOFF_MS;
      if (hasSucceeded) this.#failures.delete(key);
      else this.#failures.set(key, { backoffMs, dueMs: nowMs + backoffMs });
    }
  }
}
