/**
 * Limits the bytes that wait in all WebSockets and HTTP responses of a server, at the expense of the clients that hold
 * them (TL16, TL21).
 */

const LIMITS = {
  /** Above it, a socket gets a message only when it has sent everything, and stalled sockets are closed. */
  totalBytes: 64 * 1024 * 1024,
  /** How long a socket may go without completing a write before it counts as stalled. */
  stalledMs: 10_000,
};
/** The largest message once the sockets hold twice the limit, because each of thousands may stall with one. */
const SMALL_MESSAGE_BYTES = 16 * 1024;
/** The size of a page at that point. The operating system usually takes so little at once. */
const SMALL_PAGE_BYTES = 64 * 1024;
/** Replaces `stalledMs` for responses at four times the limit, which those that are not pages can reach. */
const URGENT_STALLED_MS = 1_000;
const RECOUNT_MS = 50;

/** A WebSocket's stream, or an HTTP response. */
export interface Holder {
  readonly destroyed: boolean;
  readonly writableLength: number;
  readonly isResponse?: true;
  destroy(): unknown;
}

interface Backlog {
  /** The bytes that would be unsent if the socket had sent nothing since the last recount. */
  bytes: number;
  progressMs: number;
}

/** Sockets that keep up cost nothing. */
export class UnsentBytes {
  /** Sockets that were closed to free their memory. */
  closedCount = 0;
  /** The same for HTTP responses. */
  closedResponseCount = 0;
  readonly #limits: typeof LIMITS;
  readonly #backlogs = new Map<Holder, Backlog>();
  #total = 0;
  /** The part of the total that responses hold. */
  #responseBytes = 0;
  /** For the pages that are being read. */
  #reservedBytes = 0;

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
    // A few large downloads must not keep records from every subscriber.
    return this.#total - this.#responseBytes <= 2 * totalBytes ? Infinity : SMALL_MESSAGE_BYTES;
  }

  /**
   * Runs `read` with the size that its page may have. A short page is still correct, because its cursor leads to the
   * rest. Readers therefore never wait for memory that stalled ones hold. A read that may wait for records reserves
   * nothing, because thousands of idle long polls would use up the budget.
   */
  async readPage<Page>(
    wanted: { readonly bytes: number; readonly waitMs: number },
    read: (bytes: number) => Promise<Page>,
  ) {
    const freeBytes = 2 * this.#limits.totalBytes - this.#total - this.#reservedBytes;
    const bytes = Math.min(wanted.bytes, Math.max(SMALL_PAGE_BYTES, freeBytes));
    const reservedBytes = wanted.waitMs > 0 ? 0 : bytes;
    this.#reservedBytes += reservedBytes;
    try {
      return await read(bytes);
    } finally {
      this.#reservedBytes -= reservedBytes;
    }
  }

  /** For a holder whose `writableLength` does not decrease as it sends. */
  noteProgress(stream: Holder): void {
    const backlog = this.#backlogs.get(stream);
    if (backlog !== undefined) backlog.progressMs = performance.now();
  }

  add(stream: Holder, bytes: number): void {
    if (this.#backlogs.size === 0) this.#recountLater();
    const backlog = this.#backlogs.get(stream);
    if (backlog === undefined) this.#backlogs.set(stream, { bytes, progressMs: performance.now() });
    else backlog.bytes += bytes;
    this.#count(stream, bytes);
  }

  #count({ isResponse }: Holder, bytes: number): void {
    this.#total += bytes;
    if (isResponse) this.#responseBytes += bytes;
  }

  #recountLater(): void {
    setTimeout(() => this.#recount(), RECOUNT_MS).unref();
  }

  #recount(): void {
    const nowMs = performance.now();
    this.#total = this.#responseBytes = 0;
    for (const [stream, backlog] of this.#backlogs) {
      const bytes = stream.destroyed ? 0 : stream.writableLength;
      if (bytes < backlog.bytes) backlog.progressMs = nowMs;
      backlog.bytes = bytes;
      this.#count(stream, bytes);
      if (bytes === 0) this.#backlogs.delete(stream);
    }
    for (const [stream, { bytes, progressMs }] of this.#backlogs) {
      if (this.#total <= this.#limits.totalBytes) break;
      const isUrgent = stream.isResponse && this.#total > 4 * this.#limits.totalBytes;
      if (nowMs - progressMs < (isUrgent ? URGENT_STALLED_MS : this.#limits.stalledMs)) continue;
      // A close frame would wait behind the unsent data. The client reconnects and resumes from its cursor.
      stream.destroy();
      if (stream.isResponse) this.closedResponseCount++;
      else this.closedCount++;
      this.#count(stream, -bytes);
    }
    if (this.#backlogs.size > 0) this.#recountLater();
  }
}
