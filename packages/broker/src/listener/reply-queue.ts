import type { MemoryHolds } from "@vitrine/core";

/** One request's position in the response order. */
export interface Slot {
  readonly frameBytes: number;
  readonly isFetch: boolean;
  done: boolean;
  /** The response's buffers; empty if there is no response. */
  frame: readonly Uint8Array[];
  /** Released once the buffers are written. */
  holds: MemoryHolds | undefined;
  /** Close the connection at this point. */
  close: boolean;
}

const NO_FRAME: readonly Uint8Array[] = [];

/** Requests are handled concurrently, but responses are sent in request order, as Kafka clients require. */
export class ReplyQueue {
  readonly #slots: Slot[] = [];
  /** The total size of requests without a response. */
  frameBytes = 0;
  fetches = 0;

  get length(): number {
    return this.#slots.length;
  }

  open(frameBytes: number, isFetch: boolean): Slot {
    const slot: Slot = { frameBytes, isFetch, done: false, frame: NO_FRAME, holds: undefined, close: false };
    this.#slots.push(slot);
    this.frameBytes += frameBytes;
    if (isFetch) this.fetches += 1;
    return slot;
  }

  /** The next response in order, if it is complete. */
  take(): Slot | null {
    const slot = this.#slots[0];
    if (slot === undefined || !slot.done) return null;
    this.#slots.shift();
    this.frameBytes -= slot.frameBytes;
    if (slot.isFetch) this.fetches -= 1;
    return slot;
  }
}
