/** Ends HTTP requests and responses that are still open when their caller loses access. */
import { type Problem, ProblemError } from "@vitrine/api";
import { firstDenial, UNSECURED } from "@vitrine/http-server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { rejectBody } from "../body/read-body.ts";
import { watchAccess } from "./access-watch.ts";

/** How long a response may take to deliver the problem, before its connection is closed. */
const FINAL_OUTPUT_MS = 2_000;

const signals = new WeakMap<FastifyReply, AbortSignal>();

/**
 * Aborted with a `ProblemError` when the credentials or the route's permission are lost; null without security. Only
 * responses that stay open call this, so a request that revokes its own credentials still gets its response.
 */
export function revocationOf(reply: FastifyReply): AbortSignal | null {
  const { request, raw } = reply;
  if (request.identity === UNSECURED || raw.destroyed) return null;
  const known = signals.get(reply);
  if (known !== undefined) return known;
  const revoked = new AbortController();
  signals.set(reply, revoked.signal);
  let timer: NodeJS.Timeout | undefined;
  const stop = watchRoute(request, (problem) => {
    timer = setTimeout(() => raw.destroy(), FINAL_OUTPUT_MS).unref();
    revoked.abort(new ProblemError(problem));
  });
  raw.once("close", () => {
    stop();
    clearTimeout(timer);
  });
  return revoked.signal;
}

/** Why the response was interrupted; null if its caller still has access. */
export function revocationProblem(reply: FastifyReply): Problem | null {
  return (signals.get(reply)?.reason as ProblemError | undefined)?.problem ?? null;
}

/** For a long poll, whose empty result would hide why it ended. */
export function throwIfRevoked(reply: FastifyReply): void {
  signals.get(reply)?.throwIfAborted();
}

/** A body can be sent arbitrarily slowly, and must not take effect after its sender has lost access. */
export function watchUploads(app: FastifyInstance): void {
  app.addHook("preHandler", (request, reply, done) => {
    const { raw, headers, routeOptions } = request;
    const hasBody = headers["transfer-encoding"] !== undefined || Number(headers["content-length"]) > 0;
    if (hasBody && routeOptions.config.permission !== "public") {
      const stop = watchRoute(request, (problem) => rejectBody(raw, problem));
      reply.raw.once("close", stop);
    }
    done();
  });
}

function watchRoute(request: FastifyRequest, onRevoked: (problem: Problem) => void): () => void {
  const { permission } = request.routeOptions.config;
  const stop = watchAccess(request.identity, {
    onInvalid: onRevoked,
    onPermissionsChanged() {
      const problem = Array.isArray(permission) ? firstDenial(request, permission) : null;
      if (problem === null) return;
      stop();
      onRevoked(problem);
    },
  });
  return stop;
}
