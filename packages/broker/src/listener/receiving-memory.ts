/**
 * Memory for incoming requests that span several reads. A request reserves its full size before reading continues, so
 * partly received requests never wait for each other. Requests without a reservation stay unread, and TCP applies
 * backpressure.
 *
 * A sender that holds memory and stalls is disconnected, but only while others are waiting.
 */
export interface Receiver {
  /** Bytes received so far; null while the broker itself is not reading. */
  readonly receivedBytes: number | null;
  /** Called when its memory is available. */
  resume(): void;
  /** Called when it has blocked others for too long; it must close its connection. */
  abort(): void;
}

interface Holder {
  readonly sizeBytes: number;
  seenBytes: number | null;
  quietTicks: number;
}

interface Waiting {
  readonly sizeBytes: number;
  /** The total size of the later requests that were served first. */
  passedBytes: number;
}

/** A sender that delivers fewer bytes in a tick counts as stalled. */
const PROGRESS_BYTES = 64 * 1024;
const QUIET_TICKS_MAX = 5;

export class ReceivingMemory {
  readonly #bytesMax: number;
  readonly #holders = new Map<Receiver, Holder>();
  /** In arrival order. */
  readonly #waiting = new Map<Receiver, Waiting>();
  #takenBytes = 0;

  /** A request larger than `bytesMax` is admitted once the pool is empty. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Reserves memory for the receiver's request until `release`. If it returns false, the receiver waits for `resume`.
   */
  take(receiver: Receiver, sizeBytes: number): boolean {
    if (this.#holders.has(receiver)) return true;
    if (!this.#waiting.has(receiver)) this.#waiting.set(receiver, { sizeBytes, passedBytes: 0 });
    this.#serve();
    return this.#holders.has(receiver);
  }

  /** Releases the receiver's reservation, or removes it from the queue. */
  release(receiver: Receiver): void {
    this.#takenBytes -= this.#holders.get(receiver)?.sizeBytes ?? 0;
    this.#holders.delete(receiver);
    this.#waiting.delete(receiver);
    for (const next of this.#serve()) next.resume();
  }

  /** Call every second while any receiver is waiting. */
  tick(): void {
    for (const [receiver, holder] of this.#holders) {
      const { receivedBytes } = receiver;
      const isQuiet =
        receivedBytes !== null && holder.seenBytes !== null && receivedBytes - holder.seenBytes < PROGRESS_BYTES;
      holder.seenBytes = receivedBytes;
      holder.quietTicks = isQuiet ? holder.quietTicks + 1 : 0;
      if (holder.quietTicks >= QUIET_TICKS_MAX) receiver.abort();
    }
  }

  /**
   * Grants the waiting reservations that fit. Smaller requests may overtake one that does not fit, up to the pool's
   * size in total, so that neither small nor large requests starve.
   */
  #serve(): Receiver[] {
    const served: Receiver[] = [];
    const passed: Waiting[] = [];
    for (const [receiver, waiting] of this.#waiting) {
      const { sizeBytes } = waiting;
      if (this.#takenBytes === 0 || this.#takenBytes + sizeBytes <= this.#bytesMax) {
        this.#takenBytes += sizeBytes;
        this.#waiting.delete(receiver);
        this.#holders.set(receiver, { sizeBytes, seenBytes: null, quietTicks: 0 });
        served.push(receiver);
        for (const earlier of passed) earlier.passedBytes += sizeBytes;
      } else {
        if (waiting.passedBytes >= this.#bytesMax) break;
        passed.push(waiting);
      }
    }
    return served;
  }
}
