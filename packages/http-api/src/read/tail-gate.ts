/**
 * Limits concurrent long polls and tails, rejecting new ones with a retriable error, and detects client disconnects.
 */
import { rejectRequest } from "@vitrine/operations";
import type { FastifyReply } from "fastify";
import { revocationOf } from "../access/revocation.ts";

export class TailGate {
  readonly #max: number;
  readonly #closing: AbortSignal;
  #open = 0;

  constructor(max: number, closing: AbortSignal) {
    this.#max = max;
    this.#closing = closing;
  }

  get open(): number {
    return this.#open;
  }

  /** Aborted when the caller went away or lost access, or the server closes. */
  signalOf(reply: FastifyReply): AbortSignal {
    const gone = new AbortController();
    if (reply.raw.destroyed) gone.abort();
    else reply.raw.once("close", () => gone.abort());
    const revocation = revocationOf(reply);
    if (revocation !== null) return AbortSignal.any([gone.signal, this.#closing, revocation]);
    return AbortSignal.any([gone.signal, this.#closing]);
  }

  /** Runs one tail. The reply is taken over by `run`. */
  async hold(reply: FastifyReply, run: () => Promise<void>): Promise<FastifyReply> {
    await this.count(run);
    return reply;
  }

  async count<Result>(run: () => Promise<Result>): Promise<Result> {
    if (this.#open >= this.#max)
      rejectRequest({
        status: 503,
        slug: "too-many-tails",
        title: "Too many tails",
        detail: `the limit of ${this.#max} open long polls and tails has been reached`,
        retriable: true,
      });
    this.#open += 1;
    try {
      return await run();
    } finally {
      this.#open -= 1;
    }
  }
}
