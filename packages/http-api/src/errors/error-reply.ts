/**
 * Sends every error as a problem document: rejected requests, Fastify's own errors, unknown paths (404) and unsupported
 * methods (405 with Allow).
 */
import { expectedProblem, ProblemError } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import type { ContainedErrors } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { releaseCharge, countRejection } from "@vitrine/http-server";
import { revocationProblem } from "../access/revocation.ts";
import { toProblem } from "./to-problem.ts";

/** The reconnection delay for EventSource clients. */
export const RETRY_MS = 2_000;
/** The event id of a tail that waits for its topic. As a cursor, it starts every partition at its first record. */
export const FIRST_RECORD_ID = "0:0";
const RETRY_AFTER = new Set([429, 503]);

export function sendProblem(
  reply: FastifyReply,
  problem: Problem,
  headers: Readonly<Record<string, string>> = {},
): FastifyReply {
  countRejection(reply.request, problem);
  if (isTransient(problem) && isEventSource(reply.request)) return sendErrorEvent(reply, problem);
  if (RETRY_AFTER.has(problem.status) && !reply.hasHeader("retry-after")) reply.header("retry-after", "1");
  if (problem.status === 401 && !reply.hasHeader("www-authenticate"))
    reply.header("www-authenticate", 'Bearer realm="vitrine"');
  return reply
    .code(problem.status)
    .headers(headers)
    .header("cache-control", "no-store")
    .header("content-type", "application/problem+json")
    // Sent as bytes, because Fastify would add a charset parameter to a string, and this media type has none.
    .send(Buffer.from(problemText(problem, reply.request.id)));
}

/** Serializes a problem with its `instance` and a trailing newline. */
export function problemText(problem: Problem, requestId?: string): string {
  const instance = requestId === undefined ? {} : { instance: `/v1/requests/${requestId}` };
  return `${JSON.stringify({ ...problem, ...instance })}\n`;
}

/** An unexpected error fails only its request, and is logged with the request id that the response includes. */
export function setErrorReplies(app: FastifyInstance, errors: ContainedErrors): void {
  const sendMissing = (request: FastifyRequest, reply: FastifyReply) =>
    void app.routeTable().then(
      (routes) => void sendProblem(reply, ...routes.missing(request)),
      (error: unknown) => sendError(error, request, reply),
    );
  const sendError = (error: unknown, request: FastifyRequest, reply: FastifyReply) => {
    const failure = withEmptyNameHint(toProblem(error), request);
    // A revocation interrupts the handler, which then fails for some other reason.
    const revoked = revocationProblem(reply);
    const problem = revoked === null ? failure : { ...revoked, side_effects: failure.side_effects };
    if (problem.status >= 500 && expectedProblem(error) === null) {
      const route = `${request.method} ${request.routeOptions.url ?? "an unknown path"}`;
      errors.take("answer", `the response to ${route}`, error, { request: request.id });
    }
    if (reply.sent) return;
    void sendProblem(reply, problem, error instanceof ProblemError ? error.headers : {});
  };
  // Fastify validates a QUERY request's content type even if no route matches.
  app.setErrorHandler((error, request, reply) =>
    request.is404 ? sendMissing(request, reply) : sendError(error, request, reply),
  );
  app.setNotFoundHandler(sendMissing);
}

/** The router reads `/topics/` as the topic with an empty name, which is rarely what the caller meant. */
function withEmptyNameHint(problem: Problem, { params }: FastifyRequest): Problem {
  const isEmpty =
    problem.status < 500 && Object.entries(params ?? {}).some(([name, value]) => name !== "*" && value === "");
  return isEmpty
    ? { ...problem, hint: "the path has an empty name; add the name, or remove the extra slash" }
    : problem;
}

/**
 * Detects an EventSource, which stops reconnecting after any status but 200 (HTML Standard, 9.2.3). Browsers send
 * `Cache-Control: no-cache` from the first request on. Other SSE clients are recognized by Last-Event-ID.
 */
export function isEventSource({ headers }: FastifyRequest): boolean {
  const isKnown = headers["cache-control"] === "no-cache" || Boolean(headers["last-event-id"]);
  return isKnown && headers.accept === "text/event-stream";
}

function isTransient(problem: Problem): boolean {
  return problem.retriable || isMissingTopic(problem) || (problem.status >= 500 && problem.status !== 501);
}

function isMissingTopic(problem: Problem): boolean {
  return problem.kafka_error === "UNKNOWN_TOPIC_OR_PARTITION" && !problem.retriable && !("partition" in problem);
}

/** Whether the start is relative to the end of the log, so that a later connection would start at a later record. */
function startsAtEnd({ headers, query }: FastifyRequest): boolean {
  const { offset = "latest", cursor, since, timestamp } = query as Readonly<Record<string, string | undefined>>;
  return !headers["last-event-id"] && (cursor ?? since ?? timestamp) === undefined && /^(latest|-)/.test(offset);
}

/** Sends a stream with only an error event, so that the client reconnects later from its last position. */
function sendErrorEvent(reply: FastifyReply, problem: Problem): FastifyReply {
  const data = problemText(problem, reply.request.id).trimEnd();
  const id = isMissingTopic(problem) && startsAtEnd(reply.request) ? `id: ${FIRST_RECORD_ID}\n` : "";
  return reply
    .code(200)
    .headers({ "cache-control": "no-store", "content-type": "text/event-stream" })
    .send(Buffer.from(`retry: ${RETRY_MS}\n${id}event: error\ndata: ${data}\n\n`));
}

/**
 * Fastify ignores handler errors once a stream has started, which would leave the client waiting. This destroys the
 * connection instead, so that the client sees an incomplete response. The end of a handler also releases the memory
 * charge of its body, here because a second wrapper would cost every request a promise.
 */
export function abortFailedStreams(app: FastifyInstance, errors: ContainedErrors): void {
  app.addHook("onRoute", (route) => {
    const { handler } = route;
    route.handler = function (request, reply) {
      const result: unknown = handler.call(this, request, reply);
      if (!(result instanceof Promise)) return result;
      const succeed = (value: unknown) => {
        releaseCharge(request.raw);
        return value;
      };
      return result.then(succeed, (error: unknown) => {
        releaseCharge(request.raw);
        if (!reply.sent) throw error;
        errors.take("answer", `the stream of ${route.url}`, error, { request: request.id });
        if (!reply.raw.writableEnded) reply.raw.destroy();
      });
    };
  });
}
