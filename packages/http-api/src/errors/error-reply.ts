/**
 * Sends every error as a problem document: rejected requests, Fastify's own errors, unknown paths (404) and unsupported
 * methods (405 with Allow).
 */
import { expectedProblem, httpProblem, ProblemError } from "@vitrine/api";
import type { Problem } from "@vitrine/api";
import { closest, type ContainedErrors } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { releaseCharge, countRejection } from "@vitrine/http-server";
import { revocationProblem } from "../access/revocation.ts";
import { pathHint } from "./path-hint.ts";
import { toProblem } from "./to-problem.ts";

/** The reconnection delay for EventSource clients. */
export const RETRY_MS = 2_000;
/** The event id of a tail that waits for its topic. As a cursor, it starts every partition at its first record. */
export const FIRST_RECORD_ID = "0:0";
const RETRY_AFTER = new Set([429, 503]);
/** The routes of these paths pass the request for a missing file on to the not-found handler. */
const FILE_PATH = /^\/(?:assets|docs)\//;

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
export function setErrorReplies(app: FastifyInstance, table: () => Promise<RouteTable>, errors: ContainedErrors): void {
  const sendMissing = (request: FastifyRequest, reply: FastifyReply) =>
    void table().then(
      (routes) => void sendProblem(reply, ...routes.missing(request)),
      (error: unknown) => sendError(error, request, reply),
    );
  const sendError = (error: unknown, request: FastifyRequest, reply: FastifyReply) => {
    const failure = toProblem(error);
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

/** Tracks the registered paths, so that a wrong method gets 405 with Allow and a misspelled path gets a hint. */
export class RouteTable {
  readonly #routes: { readonly segments: readonly string[]; readonly method: string }[] = [];
  readonly #leadingSegments = new Set<string>();

  /** `url` is in router syntax, where `::` is a literal colon. */
  add(url: string, methods: readonly string[]): void {
    const segments = url
      .split("/")
      .slice(1)
      .map((segment) => segment.replaceAll("::", ":"));
    for (const word of segments.slice(0, 2)) if (/^[a-z]/.test(word)) this.#leadingSegments.add(word);
    for (const method of methods) this.#routes.push({ segments, method });
  }

  /** Whether this is the first or second segment of a registered path. */
  hasSegment(word: string): boolean {
    return this.#leadingSegments.has(word);
  }

  /** The methods that the path supports. */
  methodsOf(path: string): string[] {
    const segments = path.split("/").slice(1);
    const methods = this.#routes.filter((route) => matches(route.segments, segments)).map((route) => route.method);
    return [...new Set(methods)].sort();
  }

  /** Explains common mistakes with curl, where -T implies PUT and -d implies POST. */
  #methodHint(path: string, method: string, allow: readonly string[]): string | null {
    if (method === "PUT" && allow.includes("POST")) return "curl -T sends a PUT: add -X POST";
    if (method === "POST" && this.methodsOf(`${path}/records`).includes("POST"))
      return `produce records to ${path}/records or ${path}/values`;
    if (method === "POST" && /^(\/v1)?\/queues\/[^/]+(\/jobs)?$/.test(path))
      return "to add a job, produce a record to the queue's topic: POST /topics/TOPIC/values";
    if (method === "POST" && this.methodsOf(`${path}/NAME`).includes("PUT")) return `PUT ${path}/NAME creates one`;
    return null;
  }

  missing(request: FastifyRequest): [Problem, Record<string, string>] {
    const path = request.url.split("?")[0]!;
    const allow = this.methodsOf(path);
    if (allow.includes(request.method) && FILE_PATH.test(path)) {
      const detail = `the file ${JSON.stringify(path.slice(0, 200))} is not part of this build; reload the page`;
      return [httpProblem({ status: 404, slug: "unknown-file", title: "Unknown file", detail }), {}];
    }
    if (allow.length > 0) {
      const list = allow.join(", ");
      const detail = `${path} does not support ${request.method}; use ${list}`;
      const hint = keyDeletionHint(request.method, path) ?? this.#methodHint(path, request.method, allow);
      const problem = { status: 405, slug: "method-not-allowed", title: "Method not allowed", detail };
      return [httpProblem(hint === null ? problem : { ...problem, hint }), { allow: list }];
    }
    const word = path.split("/").find((part) => part !== "" && part !== "v1") ?? "";
    const near = closest(word, this.#leadingSegments);
    const first = near === undefined || near === word ? "GET / lists the endpoints" : `did you mean /${near}?`;
    const patterns = this.#routes.map(({ segments }) => segments);
    return [
      httpProblem({
        status: 404,
        slug: "unknown-path",
        title: "Unknown path",
        detail: `no endpoint exists at ${JSON.stringify(path.slice(0, 200))}`,
        hint: keyDeletionHint(request.method, path) ?? pathHint(path, patterns) ?? first,
      }),
      {},
    ];
  }
}

/** For guesses such as `DELETE /topics/seats/records/A1`. The nearest route would delete all records. */
function keyDeletionHint(method: string, path: string): string | null {
  const topicPath = /^((?:\/v1)?\/topics\/[\w.-]+)\/(?:values|latest|keys?|records)(?:\/|$)/.exec(path)?.[1];
  if (method !== "DELETE" || topicPath === undefined) return null;
  return `to delete a key, write a tombstone: POST {"key":KEY,"tombstone":true} to ${topicPath}/records`;
}

function matches(pattern: readonly string[], path: readonly string[]): boolean {
  for (let i = 0; i < pattern.length; i++) {
    if (pattern[i] === "*") return true;
    if (i >= path.length || (!pattern[i]!.startsWith(":") && pattern[i] !== path[i])) return false;
    if (pattern[i]!.startsWith(":") && path[i] === "") return false;
  }
  return pattern.length === path.length;
}
