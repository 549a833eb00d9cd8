/** Limits the bytes that wait in all sockets of a server, at the expense of the sockets that hold them (TL16). */
import type { Writable } from "node:stream";

const LIMITS = {
  /** Above it, a socket gets a message only when it has sent everything, and stalled sockets are closed. */
  totalBytes: 64 * 1024 * 1024,
  /** How long a socket may go without completing a write before it counts as stalled. */
  stalledMs: 10_000,
};
/** The largest message once the sockets hold twice the limit, because each of thousands may stall with one. */
const SMALL_MESSAGE_BYTES = 16 * 1024;
const RECOUNT_MS = 50;

interface Backlog {
  /** The bytes that would be unsent if the socket had sent nothing since the last recount. */
  bytes: number;
  progressMs: number;
}

/** Sockets that keep up cost nothing. */
export class UnsentBytes {
  /** Sockets that were closed to free their memory. */
  closedCount = 0;
  readonly #limits: typeof LIMITS;
  readonly #backlogs = new Map<Writable, Backlog>();
  #total = 0;

  constructor(limits: Partial<typeof LIMITS> = {}) {
    this.#limits = { ...LIMITS, ...limits };
  }

  /** Increases immediately, and decreases at the next recount. */
  get total(): number {
    return this.#total;
  }

  /** The size of the message that a socket with this backlog may be given now. */
  roomBytes(unsentBytes: number): number {
    const { totalBytes } = this.#limits;
    if (this.#total <= totalBytes) return Infinity;
    if (unsentBytes > 0) return 0;
    return this.#total <= 2 * totalBytes ? Infinity : SMALL_MESSAGE_BYTES;
  }

  add(stream: Writable, bytes: number): void {
    if (this.#backlogs.size === 0) this.#recountLater();
    const backlog = this.#backlogs.get(stream);
    if (backlog === undefined) this.#backlogs.set(stream, { bytes, progressMs: performance.now() });
    else backlog.bytes += bytes;
    this.#total += bytes;
  }

  #recountLater(): void {
    setTimeout(() => this.#recount(), RECOUNT_MS).unref();
  }

  #recount(): void {
    const nowMs = performance.now();
    this.#total = 0;
    for (const [stream, backlog] of this.#backlogs) {
      const bytes = stream.destroyed ? 0 : stream.writableLength;
      if (bytes < backlog.bytes) backlog.progressMs = nowMs;
      backlog.bytes = bytes;
      this.#total += bytes;
      if (bytes === 0) this.#backlogs.delete(stream);
    }
    for (const [stream, { bytes, progressMs }] of this.#backlogs) {
      if (this.#total <= this.#limits.totalBytes) break;
      if (nowMs - progressMs < this.#limits.stalledMs) continue;
      // A close frame would wait behind the unsent data. The client reconnects and resumes from its cursor.
      stream.destroy();
      this.closedCount++;
      this.#total -= bytes;
    }
    if (this.#backlogs.size > 0) this.#recountLater();
  }
}
