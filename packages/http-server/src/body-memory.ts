/**
 * The memory that request bodies and frames may use, shared by all servers of the process (BM1 to BM8).
 *
 * The producers' `BufferBudget` counts encoded bytes, which says little about the heap: `{"value":1}` is 31 bytes
 * there, and over 300 as objects. These charges cannot go into that budget, because a transaction waits for room in it
 * after its body was parsed, and would wait for itself.
 */
import type { IncomingMessage } from "node:http";
import { httpProblem, ProblemError } from "@vitrine/api";
import type { FastifyInstance } from "fastify";
import { processHeapBytes } from "./process-limits.ts";

const MIB = 2 ** 20;
/** The rest is for connections, caches, the garbage collector, and a broker in the same process. */
const HEAP_SHARE = 0.5;
/** A body that needs more is parsed alone. The estimates are generous, so this still leaves room. */
const LONE_HEAP_SHARE = 0.85;
/** Small requests never stop entirely, so they may use this much beside such a body. */
const IDLE_HEAP_SHARE = 0.02;
/** Small charges may use this much more, so that a large write that is stuck does not delay them. */
const SMALL_HEAP_SHARE = 0.1;
const SMALL_BYTES_MAX = MIB;
const UNPARSED_BYTES_MIN = 256 * MIB;
const WAIT_MS_MAX = 30_000;

/** What parsing a body will cost. */
export interface Expansion {
  /** Of the body itself. */
  readonly sizeBytes: number;
  /** An upper bound that needs no scan. */
  readonly heapBytesMax: number;
  /** Scans the body. `contents` is for the error message, such as "1390000 records". */
  measure(): { readonly heapBytes: number; readonly contents: string };
  /** How to send the same data with less memory. */
  readonly advice: string;
}

interface Waiter {
  readonly bytes: number;
  readonly grant: () => void;
}

export class BodyMemory {
  /** The size of the heap. Tests lower it. */
  heapBytes: number;
  #usedBytes = 0;
  /** The charge of a body that is parsed alone. */
  #loneBytes = 0;
  #unparsedBytes = 0;
  readonly #waiters = new Set<Waiter>();
  /** At most the smallest charge that is waiting, so that most releases need not visit the waiters. */
  #wantedBytesMin = Infinity;

  constructor(heapBytes: number) {
    this.heapBytes = heapBytes;
  }

  get bytesMax(): number {
    return this.heapBytes * HEAP_SHARE;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Charges a body before it is parsed, and returns the charge to release. Fails with 413 or 503 (BM1 to BM3). */
  admit(body: Expansion): number | Promise<number> {
    const { heapBytesMax: bound } = body;
    const isAmple = bound <= this.bytesMax / 16 && this.#usedBytes <= this.bytesMax / 4;
    if (isAmple) return this.charge(bound);
    const heapBytes = this.measureOrReject(body);
    return this.#fits(heapBytes) ? this.charge(heapBytes) : this.#waitAndCharge(heapBytes, body.sizeBytes);
  }

  /** Fails with 413 if the body would not fit even without other requests. */
  measureOrReject(body: Expansion): number {
    const { heapBytes, contents } = body.measure();
    const limitBytes = this.heapBytes * LONE_HEAP_SHARE;
    if (heapBytes > limitBytes)
      throw new ProblemError(
        httpProblem(
          "body-too-large",
          `parsing ${contents} needs about ${Math.ceil(heapBytes / MIB)} MiB of memory, but the limit is ` +
            `${Math.floor(limitBytes / MIB)} MiB, 85% of the server's heap`,
          { hint: `${body.advice}; or raise the server's heap limit with NODE_OPTIONS=--max-old-space-size=MIB` },
        ),
      );
    return heapBytes;
  }

  /** For the next chunk of a stream, which is never rejected (BM5). The other charges' timeouts bound the wait. */
  reserve(wantedBytes: number): number | Promise<number> {
    const bytes = Math.min(wantedBytes, this.bytesMax);
    if (this.#fits(bytes)) return this.charge(bytes);
    return new Promise((resolve) => this.#enqueue({ bytes, grant: () => resolve(bytes) }));
  }

  /** For objects that exist already. It may exceed the limit. */
  charge(bytes: number): number {
    this.#usedBytes += bytes;
    if (bytes > this.bytesMax) this.#loneBytes = bytes;
    return bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
    // A request can release further charges together with it.
    if (bytes >= this.#loneBytes || this.#usedBytes < this.#loneBytes) this.#loneBytes = 0;
    if (this.#waiters.size === 0 || !this.#fits(this.#wantedBytesMin)) return;
    this.#wantedBytesMin = Infinity;
    for (const waiter of this.#waiters) {
      if (!this.#fits(waiter.bytes)) {
        this.#wantedBytesMin = Math.min(this.#wantedBytesMin, waiter.bytes);
        continue;
      }
      this.#waiters.delete(waiter);
      this.charge(waiter.bytes);
      waiter.grant();
    }
  }

  /** Adds `bytes` to a body that now has `sizeBytes` and is not parsed yet. Fails with 503 beyond the limit (BM4). */
  holdUnparsed(bytes: number, sizeBytes: number): void {
    const bytesMax = Math.max(UNPARSED_BYTES_MIN, this.heapBytes);
    const isSmall = sizeBytes <= SMALL_BYTES_MAX / 16;
    if (!isSmall && this.#unparsedBytes + bytes > bytesMax)
      throw busy(
        `the bodies that are waiting to be parsed have reached the limit of ${Math.floor(bytesMax / MIB)} MiB`,
      );
    this.#unparsedBytes += bytes;
  }

  releaseUnparsed(bytes: number): void {
    this.#unparsedBytes -= bytes;
  }

  #fits(bytes: number): boolean {
    const idleBytes = this.heapBytes * IDLE_HEAP_SHARE;
    if (bytes > this.bytesMax) return this.#usedBytes <= idleBytes;
    if (this.#loneBytes > 0) return this.#usedBytes - this.#loneBytes + bytes <= idleBytes;
    const extraBytes = bytes <= SMALL_BYTES_MAX ? this.heapBytes * SMALL_HEAP_SHARE : 0;
    return this.#usedBytes + bytes <= this.bytesMax + extraBytes;
  }

  #enqueue(waiter: Waiter): void {
    this.#waiters.add(waiter);
    this.#wantedBytesMin = Math.min(this.#wantedBytesMin, waiter.bytes);
  }

  async #waitAndCharge(bytes: number, sizeBytes: number): Promise<number> {
    this.holdUnparsed(sizeBytes, sizeBytes);
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const waiter = { bytes, grant: () => resolve(bytes) };
    this.#enqueue(waiter);
    const timer = setTimeout(() => {
      this.#waiters.delete(waiter);
      const [needed, used, limit] = [bytes, this.#usedBytes, this.bytesMax].map((one) => Math.ceil(one / MIB));
      const detail =
        `parsing the body needs about ${needed} MiB of memory, but after ${WAIT_MS_MAX / 1000} s other requests ` +
        `still use ${used} of ${limit} MiB`;
      reject(busy(detail));
    }, WAIT_MS_MAX).unref();
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.releaseUnparsed(sizeBytes);
    }
  }
}

function busy(detail: string): ProblemError {
  const hint = "retry later, or send fewer large requests at once";
  return new ProblemError(httpProblem("memory-busy", detail, { hint }), { "retry-after": "1", connection: "close" });
}

export const bodyMemory = new BodyMemory(processHeapBytes());

const CHARGE = Symbol("charge");
type ChargedRequest = IncomingMessage & { [CHARGE]?: number };

/**
 * Call this before parsing a body. The charge lasts until the handler ends, not until the connection
 * closes, because a write continues without its client. Returns a promise only if the request must wait.
 */
export function chargeRequest(request: ChargedRequest, body: Expansion): Promise<void> | undefined {
  const admitted = bodyMemory.admit(body);
  if (typeof admitted !== "number") return admitted.then((bytes) => addCharge(request, bytes));
  addCharge(request, admitted);
  return undefined;
}

function addCharge(request: ChargedRequest, bytes: number): void {
  request[CHARGE] = (request[CHARGE] ?? 0) + bytes;
}

/** Ends the request's charge: now, or when work that outlives its handler has settled. */
export function releaseCharge(request: ChargedRequest, after?: readonly Promise<unknown>[]): void {
  const bytes = request[CHARGE];
  if (!bytes) return;
  request[CHARGE] = 0;
  if (after === undefined) bodyMemory.release(bytes);
  else void Promise.allSettled(after).then(() => bodyMemory.release(bytes));
}

/** For a service, before it adds routes. A request may be rejected before its handler, or stream its response. */
export function releaseChargesAtEnd(app: FastifyInstance): void {
  app.addHook("onSend", ({ raw }, _reply, payload, done) => {
    releaseCharge(raw);
    done(null, payload);
  });
  app.addHook("onRoute", (route) => {
    const { handler } = route;
    route.handler = function (request, reply) {
      const result: unknown = handler.call(this, request, reply);
      return result instanceof Promise ? result.finally(() => releaseCharge(request.raw)) : result;
    };
  });
}
