const MIN_MS = 500;
const MAX_MS = 30_000;
const QUIET_MS = 60_000;

/** The delay before a restart. It doubles with each crash, and is reset once the process has run for a minute. */
export class RestartBackoff {
  #nextMs = MIN_MS;

  delayMs(uptimeMs: number): number {
    const delayMs = uptimeMs > QUIET_MS ? MIN_MS : this.#nextMs;
    this.#nextMs = Math.min(2 * delayMs, MAX_MS);
    return delayMs;
  }
}
