import type { FastifyReply } from "fastify";
import { revocationOf } from "../access/revocation.ts";

/**
 * Ends HTTP receives early. Unlike a tail's signal, this one does not fire after the response, which would slow every
 * receive.
 */
export class ReceiveSignals {
  readonly #closing: AbortSignal;
  readonly #aborts = new Set<() => void>();

  constructor(closing: AbortSignal) {
    this.#closing = closing;
    closing.addEventListener("abort", () => this.#aborts.forEach((abort) => abort()));
  }

  /** The signal fires if the caller disconnects or loses access, or the server closes. */
  async during<Result>(reply: FastifyReply, run: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const ended = new AbortController();
    const abort = () => ended.abort();
    const revocation = revocationOf(reply);
    if (reply.raw.destroyed || this.#closing.aborted || revocation?.aborted === true) abort();
    this.#aborts.add(abort);
    reply.raw.on("close", abort);
    revocation?.addEventListener("abort", abort);
    try {
      return await run(ended.signal);
    } finally {
      this.#aborts.delete(abort);
      reply.raw.off("close", abort);
      revocation?.removeEventListener("abort", abort);
    }
  }
}
