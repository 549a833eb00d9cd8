import { ReceivingMemory, type Receiver } from "./receiving-memory.ts";
import type { ListenerLimits } from "./types.ts";

/** Larger requests use a separate pool. */
const ORDINARY_BYTES_MAX = 1024 * 1024;
const UNAUTHENTICATED_BYTES_MAX = 16 * 1024 * 1024;
const TICK_MS = 1_000;

/**
 * Memory for a listener's incoming requests. Large requests and unauthenticated connections have their own pools, so
 * they never delay ordinary requests.
 */
export class IncomingRequests {
  readonly #ordinary: ReceivingMemory;
  readonly #large: ReceivingMemory;
  readonly #unauthenticated = new ReceivingMemory(UNAUTHENTICATED_BYTES_MAX);
  #timer: NodeJS.Timeout | null = null;

  constructor(limits: Pick<ListenerLimits, "receivingBytesMax" | "receivingLargeBytesMax">) {
    this.#ordinary = new ReceivingMemory(limits.receivingBytesMax);
    this.#large = new ReceivingMemory(limits.receivingLargeBytesMax);
  }

  /** Whether the receiver may read a request of this size. If not, it waits for `resume`. */
  take(receiver: Receiver, sizeBytes: number, isAuthenticated: boolean): boolean {
    const bySize = sizeBytes > ORDINARY_BYTES_MAX ? this.#large : this.#ordinary;
    const memory = isAuthenticated ? bySize : this.#unauthenticated;
    const isTaken = memory.take(receiver, sizeBytes);
    if (!isTaken) this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
    return isTaken;
  }

  /** Releases the receiver's reservation, after its request is dispatched or its connection has closed. */
  release(receiver: Receiver): void {
    this.#ordinary.release(receiver);
    this.#large.release(receiver);
    this.#unauthenticated.release(receiver);
  }

  #tick(): void {
    let hasWaiting = false;
    for (const memory of [this.#ordinary, this.#large, this.#unauthenticated]) {
      if (!memory.hasWaiting) continue;
      hasWaiting = true;
      memory.tick();
    }
    if (hasWaiting || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
