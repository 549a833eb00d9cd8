/**
 * `isCurrent` returns false once the queue has been restarted or closed, so that a task can detect that it is stale.
 */
export type Work = (isCurrent: () => boolean) => void | Promise<void>;

/**
 * Processes a subscription's frames sequentially in arrival order, so that a truncation notice cannot overtake the
 * records before it. The subscription's credit window bounds the queue.
 */
export class WorkQueue {
  readonly #onFailed: (error: unknown) => void;
  #tail: Promise<void> = Promise.resolve();
  /** Incremented by `restart`. Tasks from an earlier run are skipped. */
  #run = 0;
  #isClosed = false;

  /** `onFailed` is called if a task throws or rejects. */
  constructor(onFailed: (error: unknown) => void) {
    this.#onFailed = onFailed;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  add(work: Work): void {
    const run = this.#run;
    const isCurrent = () => !this.#isClosed && run === this.#run;
    this.#tail = this.#tail.then(() => (isCurrent() ? work(isCurrent) : undefined)).catch(this.#onFailed);
  }

  /** Discards the queued tasks, after a reconnect. */
  restart(): void {
    this.#run++;
  }

  close(): void {
    this.#isClosed = true;
  }
}
