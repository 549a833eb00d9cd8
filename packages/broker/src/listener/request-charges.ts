/** Decodes one connection's requests within the listener's `RequestMemory`. */
import { type DecodedRequest, decodeRequest, REQUEST_ELEMENTS_MAX } from "@vitrine/protocol";
import { MEMORY_WAIT_MS_MAX, requestHeapBytes, type RequestMemory } from "./request-memory.ts";

/** A request continues without its client, but one that was waiting is then dropped without a response. */
const ABANDONED_MS = 5_000;

interface Charge {
  readonly bytes: number;
}

type Admission =
  | { readonly outcome: "admitted"; readonly request: DecodedRequest; readonly charge: Charge | null }
  | { readonly outcome: "waiting" }
  | { readonly outcome: "rejected"; readonly reason: string };

const BUSY =
  `sent a request with long lists, for which other requests left no memory within ${MEMORY_WAIT_MS_MAX / 1000} s; ` +
  "send fewer at once, or raise the heap limit with NODE_OPTIONS=--max-old-space-size=MIB";

export class RequestCharges {
  readonly #memory: RequestMemory;
  readonly #charges = new Set<Charge>();
  /** The request waits as bytes, and is decoded again when it fits. */
  #waiting: { readonly bytes: number; readonly untilMs: number } | null = null;

  constructor(memory: RequestMemory) {
    this.#memory = memory;
  }

  get isWaiting(): boolean {
    return this.#waiting !== null;
  }

  /** After "waiting", the next call must have the same frame. Throws ProtocolError. */
  admit(frame: Uint8Array, apiKey: number): Admission {
    const memory = this.#memory;
    if (this.#waiting !== null && !memory.fits(this.#waiting.bytes))
      return performance.now() < this.#waiting.untilMs ? { outcome: "waiting" } : { outcome: "rejected", reason: BUSY };
    this.#waiting = null;
    const elementsMax = Math.min(memory.elementsMax, REQUEST_ELEMENTS_MAX);
    const budget = { elementsLeft: elementsMax };
    let request: DecodedRequest;
    try {
      request = decodeRequest(frame, budget);
    } catch (error) {
      if (budget.elementsLeft >= 0 || elementsMax === REQUEST_ELEMENTS_MAX) throw error;
      return { outcome: "rejected", reason: memory.tooLarge };
    }
    const bytes = requestHeapBytes(apiKey, request.body, elementsMax - budget.elementsLeft);
    if (bytes === 0) return { outcome: "admitted", request, charge: null };
    if (bytes > memory.bytesMax) return { outcome: "rejected", reason: memory.tooLarge };
    if (!memory.fits(bytes)) {
      this.#waiting = { bytes, untilMs: performance.now() + MEMORY_WAIT_MS_MAX };
      return { outcome: "waiting" };
    }
    const charge = { bytes };
    memory.charge(bytes);
    this.#charges.add(charge);
    return { outcome: "admitted", request, charge };
  }

  release(charge: Charge): void {
    if (this.#charges.delete(charge)) this.#memory.release(charge.bytes);
  }

  onClosed(): void {
    if (this.#charges.size > 0)
      setTimeout(() => this.#charges.forEach((one) => this.release(one)), ABANDONED_MS).unref();
  }
}
