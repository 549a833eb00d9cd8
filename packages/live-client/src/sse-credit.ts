/** Below the silence limit of an idle connection, and above that of one with views, which must still expire. */
const KEEP_ALIVE_MS = 30_000;

/**
 * Flow control for one SSE record stream. The stream is not read while it is paused or has no byte credit, so TCP holds
 * the server back. The server chooses the batches, and the last one may exceed the credit.
 */
export class SseCredit extends AbortController {
  #bytes = 0;
  #isPaused = false;
  #wake?: () => void;

  update(addedBytes = 0, isPaused = this.#isPaused): void {
    this.#bytes += addedBytes;
    this.#isPaused = isPaused;
    this.#wake?.();
  }

  override abort(): void {
    super.abort();
    this.update();
  }

  /** Waits for credit or an abort. `keepAlive` is called meanwhile, because this silence is not the server's. */
  async take(bytes: number, keepAlive: () => void): Promise<void> {
    while ((this.#isPaused || this.#bytes <= 0) && !this.signal.aborted) {
      const timer = setInterval(keepAlive, KEEP_ALIVE_MS);
      await new Promise<void>((resolve) => (this.#wake = resolve));
      clearInterval(timer);
    }
    this.#bytes -= bytes;
  }
}
