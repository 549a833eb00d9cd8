/**
 * Limits concurrent long polls and tails, rejecting new ones with a retriable error, and detects client disconnects.
 */
import type { Principal } from "@vitrine/core";
import type { FastifyReply } from "fastify";
import { revocationOf } from "../access/revocation.ts";
import { SharedLimit } from "../access/shared-limit.ts";
import { processCapacity } from "./capacity.ts";

/** Shared, because the stack trace of a new error would retain the response. */
const ENDED = new DOMException("This operation was aborted", "AbortError");

export class TailGate {
  /** The responses that `count` is running. */
  readonly replies = new Set<FastifyReply>();
  readonly #limit: SharedLimit;
  readonly #closing: AbortSignal;
  /** One for each open response. */
  readonly #controllers = new Set<AbortController>();

  constructor(max: number, closing: AbortSignal) {
    this.#limit = new SharedLimit(
      max,
      "too-many-tails",
      `the limit of ${max} open long polls and tails has been reached; retry later, or ${processCapacity().advice}`,
    );
    this.#closing = closing;
    closing.addEventListener("abort", () => {
      for (const controller of this.#controllers) controller.abort(closing.reason);
    });
  }

  get open(): number {
    return this.#limit.open;
  }

  /**
   * Aborted when the caller went away or lost access, or the server closes. It avoids `AbortSignal.any`, whose weak
   * references keep every finished request in memory until a major garbage collection.
   */
  signalOf(reply: FastifyReply): AbortSignal {
    if (reply.raw.destroyed || this.#closing.aborted) return AbortSignal.abort(ENDED);
    const revocation = revocationOf(reply);
    if (revocation?.aborted === true) return revocation;
    const controller = new AbortController();
    this.#controllers.add(controller);
    revocation?.addEventListener("abort", () => controller.abort(revocation.reason));
    reply.raw.once("close", () => {
      this.#controllers.delete(controller);
      controller.abort(ENDED);
    });
    return controller.signal;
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

  async count<Result>(reply: FastifyReply, run: () => Promise<Result>): Promise<Result> {
    const release = this.take(reply.request.principal);
    this.replies.add(reply);
    try {
      return await run();
    } finally {
      this.replies.delete(reply);
      release();
    }
  }
}
