/**
 * Reads a stream chunk by chunk. Buffered data is returned without a promise, timer or listener; those are created only
 * to wait for more data.
 */
import type { Readable } from "node:stream";

export class ChunkReader {
  readonly #source: Readable;
  readonly #idleMs: number;
  readonly #onIdle: () => void;
  readonly #onEvent = () => this.#wake?.();
  /** Set while `next` is waiting. */
  #wake: (() => void) | null = null;
  #timer: NodeJS.Timeout | null = null;
  #failure: Error | null = null;

  /** `onIdle` is called when `next` has waited `idleMs` without data. */
  constructor(source: Readable, idleMs: number, onIdle: () => void) {
    this.#source = source;
    this.#idleMs = idleMs;
    this.#onIdle = onIdle;
  }

  /** Returns the buffered data, or null if there is none. */
  take(): Buffer | null {
    return this.#source.destroyed ? null : (this.#source.read() as Buffer | null);
  }

  /** Returns the next chunk, or null at the end. Rejects with the stream's error, or the one passed to `fail`. */
  async next(): Promise<Buffer | null> {
    for (;;) {
      const chunk = this.take();
      if (chunk !== null) return chunk;
      if (this.#failure !== null) throw this.#failure;
      if (this.#source.readableEnded) return null;
      if (this.#source.destroyed) throw this.#source.errored ?? new Error("the stream closed prematurely");
      await this.#event();
    }
  }

  /** Makes pending and future calls to `next` reject once the buffer is empty. */
  fail(error: Error): void {
    this.#failure = error;
    this.#wake?.();
  }

  /** Removes the timer and listeners, without closing the stream. */
  stop(): void {
    if (this.#timer === null) return;
    clearTimeout(this.#timer);
    for (const name of EVENTS) this.#source.off(name, this.#onEvent);
  }

  async #event(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    if (this.#timer === null) {
      for (const name of EVENTS) this.#source.on(name, this.#onEvent);
      this.#timer = setTimeout(() => {
        if (this.#wake !== null) this.#onIdle();
      }, this.#idleMs).unref();
    } else this.#timer.refresh();
    await promise;
    this.#wake = null;
  }
}

const EVENTS = ["readable", "end", "error", "close"] as const;
