/**
 * Limits concurrent long polls and tails, rejecting new ones with a retriable error, and detects client disconnects.
 */
import type { Principal } from "@vitrine/core";
import type { FastifyReply } from "fastify";
import { revocationOf } from "../access/revocation.ts";
import { SharedLimit } from "../access/shared-limit.ts";
import { processCapacity } from "../http/capacity.ts";

export class TailGate {
  readonly #limit: SharedLimit;
  readonly #closing: AbortSignal;

  constructor(max: number, closing: AbortSignal) {
    this.#limit = new SharedLimit(max, {
      slug: "too-many-tails",
      title: "Too many tails",
      detail: `the limit of ${max} open long polls and tails has been reached; retry later, or ${processCapacity().advice}`,
    });
    this.#closing = closing;
  }

  get open(): number {
    return this.#limit.open;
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

  /** Rejects the request with 503 at the limit. Call the returned function once, to release the slot. */
  take(principal: Principal): () => void {
    return this.#limit.take(principal);
  }

  /** Runs one tail. The reply is taken over by `run`. */
  async hold(reply: FastifyReply, run: () => Promise<void>): Promise<FastifyReply> {
    await this.count(reply, run);
    return reply;
  }

  async count<Result>({ request }: FastifyReply, run: () => Promise<Result>): Promise<Result> {
    const release = this.take(request.principal);
    try {
      return await run();
    } finally {
      release();
    }
  }
}
