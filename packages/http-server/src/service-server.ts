/** The server of a service with its own port and a Confluent-style JSON API: Schema Registry and Kafka Connect. */
import { type Problem, ProblemError } from "@vitrine/api";
import { errorCodes, type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import { guardBodies } from "./body-guard.ts";
import { chargeRequest, type Expansion, releaseChargesAtEnd } from "./body-memory.ts";
import { type GuardOptions, guardRequests } from "./guard.ts";
import { jsonExpansion } from "./json-expansion.ts";
import { discardRest, lingerBeforeClose } from "./linger.ts";
import { createServer, HEADER_BYTES_MAX, KEEP_ALIVE_MS } from "./server.ts";

/** A service's access rules and authentication. */
export type ServiceAccess = Pick<GuardOptions, "access" | "security">;

interface ServiceServerOptions extends ServiceAccess, Pick<GuardOptions, "rejectWrite"> {
  /** The `error_code` of the guard's rejections, by HTTP status. Default: the status. */
  readonly errorCodes?: ReadonlyMap<number, number>;
  readonly bodyBytesMax: number;
  /** What a body needs in memory. Default: one `JSON.parse`. */
  readonly expansionOf?: (body: string) => Expansion;
  /** The Content-Type of serialized responses. */
  readonly contentType: string;
  readonly serialize: (body: unknown) => string;
  /**
   * Maps the request's path to the path that is routed. The result must be valid percent-encoded UTF-8, because the
   * router rejects any other path before the guard has run.
   */
  readonly routedPath: (path: string) => string;
  /** May replace the `params` and the `body` of a request that has a route, or throw. */
  readonly parseRequest?: (request: FastifyRequest) => void;
  /** What `routedPath` has removed from the start of the request's path, for the requests that errors suggest. */
  readonly rootOf?: (request: FastifyRequest) => string;
}

/** In the order of the Allow header. */
const METHODS = ["GET", "POST", "PUT", "PATCH", "DELETE"] as const;

/** In its routes, `request.query` is a `URLSearchParams`, and `request.body` is text or undefined. */
export function createServiceServer(options: ServiceServerOptions): FastifyInstance {
  const app = createServer({
    bodyLimit: options.bodyBytesMax,
    connectionTimeout: KEEP_ALIVE_MS,
    rewriteUrl({ url = "/" }) {
      const { pathname, search } = parseTarget(url);
      return options.routedPath(pathname) + search;
    },
    security: options.security,
    routerOptions: {
      // Only the header size limits a name. `routedPath` may replace each character with an escape sequence.
      maxParamLength: 3 * HEADER_BYTES_MAX,
      querystringParser: (query) => new URLSearchParams(`?${query}`) as unknown as Record<string, unknown>,
    },
  });
  // Input that is not HTTP gets Node's empty response instead of an error in Fastify's format.
  app.server.removeAllListeners("clientError");
  guardRequests(app, { ...options, reject: (reply, problem) => reject(reply, problem, options.errorCodes) });
  readBodiesAsText(app);
  chargeBodies(app, options);
  const texts = new WeakMap<FastifyRequest, string>();
  app.addHook("preValidation", (request, _reply, done) => {
    if (typeof request.body === "string") texts.set(request, request.body);
    if (!request.is404) options.parseRequest?.(request);
    done();
  });
  guardBodies(app, {
    rootOf: options.rootOf,
    readText: (request) => texts.get(request) ?? null,
    reject: (reply, problem) => reject(reply, problem, options.errorCodes),
  });
  lingerBeforeClose(app);
  // If set earlier, Fastify would append a charset to the type, and not use the serializer for unknown paths.
  app.addHook("preSerialization", (_request, reply, body, done) => {
    reply.type(options.contentType).serializer(options.serialize);
    done(null, body);
  });
  return app;
}

/** The path as the client sent it, for error messages. */
export function requestPath(request: FastifyRequest): string {
  return parseTarget(request.originalUrl).pathname;
}

/** The methods that have a route for the request's path. If there are none, the path is unknown. */
export function allowedMethods({ server, url }: FastifyRequest): readonly string[] {
  return METHODS.filter((method) => server.findRoute({ method, url }) !== null);
}

export function isBodyTooLarge(error: unknown): boolean {
  return error instanceof errorCodes.FST_ERR_CTP_BODY_TOO_LARGE;
}

/**
 * A base URL with a trailing slash plus a path with a leading one gives `//subjects`, which must not be read as a host
 * name. A target that is not a URL is treated as a path, which matches no route.
 */
function parseTarget(target: string): URL {
  return URL.parse(target.replace(/^\/{2,}/, "/"), "http://service") ?? new URL(`http://service/${target}`);
}

function reject(reply: FastifyReply, { status, detail, hint }: Problem, codes?: ReadonlyMap<number, number>): void {
  const message = hint === undefined ? detail : `${detail}: ${hint}`;
  const body = `${JSON.stringify({ error_code: codes?.get(status) ?? status, message })}\n`;
  void reply.code(status).type("application/json").send(Buffer.from(body));
}

/** BM8. The guard has checked the route's permission by then. */
function chargeBodies(app: FastifyInstance, options: ServiceServerOptions): void {
  releaseChargesAtEnd(app);
  app.addHook("preValidation", (request, reply, done) => {
    const { body, raw, is404 } = request;
    if (typeof body !== "string" || is404) return done();
    const charge = async () => chargeRequest(raw, (options.expansionOf ?? jsonExpansion)(body));
    charge().then(
      () => done(),
      (error: Error) =>
        error instanceof ProblemError
          ? reject(reply.headers(error.headers), error.problem, options.errorCodes)
          : done(error),
    );
  });
}

/** A body is accepted with any method and any Content-Type, since curl's default type is not JSON. */
function readBodiesAsText(app: FastifyInstance): void {
  for (const method of ["GET", "HEAD"]) app.addHttpMethod(method, { hasBody: true, overrideExisting: true });
  app.addHook("onRequest", ({ raw }, _reply, done) => {
    // Fastify would reject a malformed type with 415.
    if (raw.headers["content-type"] !== undefined) raw.headers["content-type"] = undefined;
    done();
  });
  app.addContentTypeParser("*", { parseAs: "string" }, (_request, text, done) => done(null, text));
  // Fastify would close the connection after a 413, although the client may have further requests for it.
  app.addHook("onError", async (request, reply, error) => {
    const isDrained = isBodyTooLarge(error) && (await discardRest(request.raw));
    if (isDrained && reply.raw.shouldKeepAlive) reply.header("connection", "keep-alive");
  });
}
