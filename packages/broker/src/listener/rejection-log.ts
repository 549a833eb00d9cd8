/** Logs rejected connections. A peer that fails its handshake retries many times a second, so repeats are counted. */
import type { Logger } from "@vitrine/core";
import { hostOf } from "./connected-client.ts";

const INTERVAL_MS = 60_000;
const LINES_PER_INTERVAL_MAX = 100;

export class RejectionLog {
  readonly #listener: string;
  readonly #logger: Logger;
  /** The hosts and reasons that were logged in this interval. */
  readonly #logged = new Set<string>();
  #omitted = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(listener: string, logger: Logger) {
    this.#listener = listener;
    this.#logger = logger;
  }

  add(remote: string, reason: string): void {
    if (this.#logged.size === 0) this.#timer = setTimeout(() => this.flush(), INTERVAL_MS).unref();
    const key = `${hostOf(remote)} ${reason}`;
    if (this.#logged.has(key) || this.#logged.size >= LINES_PER_INTERVAL_MAX) this.#omitted += 1;
    else {
      this.#logged.add(key);
      this.#logger("warn", `the ${this.#listener} at ${remote} was disconnected: it ${reason}`);
    }
  }

  /** Ends the interval. */
  flush(): void {
    clearTimeout(this.#timer);
    if (this.#omitted > 0)
      this.#logger("warn", `further ${this.#listener} connections rejected in the last minute: ${this.#omitted}`);
    this.#omitted = 0;
    this.#logged.clear();
  }
}
