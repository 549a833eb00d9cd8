/**
 * A streamed response (receipts, SSE, NDJSON) that sends its headers immediately and exposes the socket's backpressure.
 * It takes the reply over from Fastify, keeping the headers already set (security, ids).
 */
import type { Problem } from "@vitrine/api";
import type { FastifyReply, FastifyRequest } from "fastify";
import { revocationOf, revocationProblem } from "../access/revocation.ts";
import { Latch } from "../latch.ts";

export class StreamReply {
  readonly #reply: FastifyReply;
  /** Aborted when the peer is gone or the reply has ended. */
  readonly gone: AbortSignal;
  readonly #gone = new AbortController();
  /** Pieces of `writeAhead` that the socket has not taken. */
  #onTheirWay = 0;
  readonly #taken = new Latch();
  /** Called if the caller loses access. By default the connection is closed, because bare data has no error format. */
  onRevoked: (problem: Problem) => void = () => this.breakOff();

  constructor(
    request: FastifyRequest,
    reply: FastifyReply,
    type: string,
    headers: Readonly<Record<string, string>> = {},
  ) {
    this.#reply = reply;
    this.gone = this.#gone.signal;
    reply.headers({
      "content-type": type,
      "cache-control": "no-store",
      // nginx would collect the stream into blocks.
      "x-accel-buffering": "no",
      ...headers,
    });
    reply.hijack();
    const { raw } = reply;
    const onGone = () => {
      this.#gone.abort();
      this.#taken.open();
    };
    // Who left while the reply was being prepared does not leave again; whoever waits for it begins to in this turn.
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

  /** Bytes that the socket has not taken. */
  get bufferedBytes(): number {
    return this.#reply.raw.writableLength;
  }

  /** Writes; false when the reader is slower than the writer: wait for `drained`. */
  write(data: string | Uint8Array): boolean {
    return this.ended ? true : this.#reply.raw.write(data);
  }

  /** Writes, and resolves when the socket has taken all before it, or is gone: one piece is on its way while the next is made. */
  async writeAhead(data: string | Uint8Array): Promise<void> {
    if (this.ended) return;
    this.#onTheirWay += 1;
    this.#reply.raw.write(data, () => {
      this.#onTheirWay -= 1;
      this.#taken.open();
    });
    while (this.#onTheirWay > 1 && !this.gone.aborted) await this.#taken.wait();
  }

  /** Resolves when the socket has taken what was written, or is gone. */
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

  /** Whether the connection goes on after the reply. */
  get staysOpen(): boolean {
    return this.#reply.raw.shouldKeepAlive;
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

  /** Closes the connection behind what was written and without the end of the reply, so that nobody takes it for whole. */
  breakOff(): void {
    this.#reply.raw.socket?.end();
    this.#gone.abort();
    this.#taken.open();
  }
}

/** The last line of an NDJSON stream that fails. */
export function errorLine(problem: Problem): string {
  return `${JSON.stringify({ error: problem })}\n`;
}
