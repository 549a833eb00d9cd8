/**
 * A streamed response (receipts, SSE, NDJSON) that sends its headers immediately and exposes the socket's backpressure.
 * It takes the reply over from Fastify, keeping the headers already set (security, ids).
 */
import type { Problem } from "@vitrine/api";
import type { FastifyReply, FastifyRequest } from "fastify";
import { revocationOf, revocationProblem } from "../access/revocation.ts";
import { Latch } from "../latch.ts";
import { HeldResponse } from "./response-memory.ts";

export class StreamReply {
  readonly #reply: FastifyReply;
  /** Aborted when the client disconnects or the response ends. */
  readonly gone: AbortSignal;
  readonly #gone = new AbortController();
  /** `writeAhead` calls whose data has not been flushed. */
  #pendingWrites = 0;
  readonly #flushed = new Latch();
  readonly #held: HeldResponse;
  /** Called if the caller loses access. By default the connection is closed, because bare data has no error format. */
  onRevoked: (problem: Problem) => void = () => this.abort();

  constructor(
    request: FastifyRequest,
    reply: FastifyReply,
    type: string,
    headers: Readonly<Record<string, string>> = {},
  ) {
    this.#reply = reply;
    this.#held = new HeldResponse(reply);
    this.gone = this.#gone.signal;
    reply.headers({
      "content-type": type,
      // Compressing middleware would otherwise hold the stream back until its buffer is full.
      "cache-control": "no-store, no-transform",
      // Disables response buffering in nginx.
      "x-accel-buffering": "no",
      ...headers,
    });
    reply.hijack();
    const { raw } = reply;
    const onGone = () => {
      this.#gone.abort();
      this.#flushed.open();
    };
    // If the client has already disconnected, no close event follows. The microtask lets the caller add its listeners
    // first.
    if (raw.destroyed) queueMicrotask(onGone);
    else raw.on("close", onGone);
    const revocation = revocationOf(reply);
    const onRevoked = () => this.onRevoked(revocationProblem(reply)!);
    if (revocation?.aborted === true) queueMicrotask(onRevoked);
    else revocation?.addEventListener("abort", onRevoked);
    raw.writeHead(reply.statusCode, reply.getHeaders() as Record<string, string>);
    raw.flushHeaders();
    request.raw.socket.setNoDelay(true);
    if (request.method === "HEAD") raw.end();
  }

  get ended(): boolean {
    return this.gone.aborted || this.#reply.raw.writableEnded;
  }

  get bufferedBytes(): number {
    return this.#reply.raw.writableLength;
  }

  /** Returns false under backpressure. The caller should then wait for `drained`. */
  write(data: string | Uint8Array): boolean {
    if (this.ended) return true;
    const hasRoom = this.#reply.raw.write(data);
    this.#charge(data);
    return hasRoom;
  }

  /** A response that keeps up costs nothing. */
  #charge(data: string | Uint8Array): void {
    if (this.#reply.raw.writableNeedDrain) this.#reply.server.unsent.add(this.#held, data.length);
  }

  /**
   * Resolves when all earlier writes are flushed or the socket closes, so that the next write is prepared while this
   * one is in flight.
   */
  async writeAhead(data: string | Uint8Array): Promise<void> {
    if (this.ended) return;
    this.#pendingWrites += 1;
    this.#reply.raw.write(data, () => {
      this.#pendingWrites -= 1;
      this.#flushed.open();
    });
    this.#charge(data);
    while (this.#pendingWrites > 1 && !this.gone.aborted) await this.#flushed.wait();
  }

  /** Resolves when the socket has drained or closed. */
  drained(): Promise<void> {
    const { raw } = this.#reply;
    if (this.ended || !raw.writableNeedDrain) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    const finish = () => {
      raw.off("drain", finish);
      this.gone.removeEventListener("abort", finish);
      resolve();
    };
    raw.once("drain", finish);
    this.gone.addEventListener("abort", finish, { once: true });
    return promise;
  }

  end(): void {
    if (!this.ended) this.#reply.raw.end();
  }

  /** If the caller loses access, the response ends with this text. */
  endIfRevoked(format: (problem: Problem) => string): void {
    this.onRevoked = (problem) => {
      this.write(format(problem));
      this.end();
    };
  }

  /** Flushes and closes the connection without ending the response, so that the client sees it as incomplete. */
  abort(): void {
    const { socket } = this.#reply.raw;
    // Node passes this turn's writes to the socket only afterwards, and they would be lost.
    setImmediate(() => socket?.end());
    this.#gone.abort();
    this.#flushed.open();
  }
}

/** The last line of an NDJSON stream that fails. */
export function errorLine(problem: Problem): string {
  return `${JSON.stringify({ error: problem })}\n`;
}
