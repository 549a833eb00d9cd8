/** Keeps a connection's frames below the server's rate limit (PC3). */
import type { ClientFrame } from "@vitrine/api";
import type { Transport } from "./transport.ts";

const WINDOW_MS = 1_000;

export class FramePacer {
  readonly #transport: Transport;
  readonly #perWindow: number;
  #waiting: ClientFrame[] = [];
  #sentCount = 0;
  #windowEndMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(transport: Transport, perWindow: number) {
    this.#transport = transport;
    this.#perWindow = perWindow;
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  add(frame: ClientFrame): void {
    // The server does not count these, and they do not depend on an earlier frame.
    if (frame.t === "produce" || frame.t === "pong" || frame.t === "cancel") return this.#transport.send(frame);
    // A subscription that ends before it was sent costs the server nothing.
    if (frame.t === "unsub" && this.#waiting.some((other) => other.t === "sub" && other.id === frame.id))
      this.#waiting = this.#waiting.filter((other) => !("id" in other) || other.id !== frame.id);
    else this.#waiting.push(frame);
    this.#flush();
  }

  #flush(): void {
    const nowMs = performance.now();
    if (nowMs >= this.#windowEndMs) [this.#windowEndMs, this.#sentCount] = [nowMs + WINDOW_MS, 0];
    while (this.#waiting.length > 0 && this.#sentCount < this.#perWindow) {
      const frame = this.#waiting.shift()!;
      if (frame.t !== "credit") this.#sentCount++;
      this.#transport.send(frame);
    }
    if (this.#waiting.length === 0) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#flush();
    }, this.#windowEndMs - nowMs);
  }
}
