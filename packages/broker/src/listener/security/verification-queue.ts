/**
 * Runs a few slow verifications at a time. The login limit counts an attempt while it runs, so without the queue many
 * correct logins at once would exceed it. It also leaves threads of Node's pool for other work.
 */
const RUNNING_MAX = 2;
const WAITING_MAX = 2_000;

export class VerificationQueue {
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  /** null if the queue is full, or if the work was cancelled while it waited. */
  async run<Result>(work: () => Promise<Result>, isCancelled: () => boolean): Promise<Result | null> {
    if (this.#running < RUNNING_MAX) this.#running += 1;
    else if (this.#waiting.length >= WAITING_MAX) return null;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return isCancelled() ? null : await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running -= 1;
      else next();
    }
  }
}
