/**
 * Explains read-only mode to HTTP and WebSocket clients with a 403 problem. The engine enforces the mode; rejecting
 * here only replaces its generic failure with a clear one, before a request body is read.
 */
import { httpProblem, type Problem } from "@vitrine/api";
import type { FastifyReply, FastifyRequest } from "fastify";
import { sendProblem } from "../errors/error-reply.ts";

export function rejectWrite({ method, url }: FastifyRequest, reply: FastifyReply): void {
  void sendProblem(reply, readOnlyProblem(`${method} ${url.split("?")[0]!.slice(0, 200)}`));
}

/** `action` is the subject of the message, such as `DELETE /topics/orders`. */
export function readOnlyProblem(
  action: string,
  hint = "restart Vitrine without --read-only to allow changes",
): Problem {
  return httpProblem("read-only", `${action} is not allowed: this cluster is attached with --read-only`, { hint });
}
