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
  /** Set while somebody waits. */
  #wake: (() => void) | null = null;
  #timer: NodeJS.Timeout | null = null;
  #failure: Error | null = null;

  /** `onIdle` is called when nothing came for `idleMs` while somebody waited. */
  constructor(source: Readable, idleMs: number, onIdle: () => void) {
    this.#source = source;
    this.#idleMs = idleMs;
    this.#onIdle = onIdle;
  }

  /** What has come and is not taken yet; null when that is nothing. */
  take(): Buffer | null {
    return this.#source.destroyed ? null : (this.#source.read() as Buffer | null);
  }

  /** The next chunk; null at the end. Rejects when the stream breaks, or with what `fail` was given. */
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

  /** Nothing more will come, for this reason: who waits, now or later, is told. */
  fail(error: Error): void {
    this.#failure = error;
    this.#wake?.();
  }

  /** Nobody reads on. The stream stays as it is. */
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
