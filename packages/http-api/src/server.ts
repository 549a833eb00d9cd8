/**
 * Creates the Fastify instance, with socket, header and path limits, and problem documents for input that cannot be
 * parsed as a request.
 */
import type { Server } from "node:http";
import type { Socket } from "node:net";
import Fastify from "fastify";
import type { FastifyHttpOptions, FastifyInstance } from "fastify";
import { httpProblem } from "@vitrine/api";
import { afterReply, cutBody } from "./body/read-body.ts";
import { problemText, sendProblem } from "./error-reply.ts";
import { toProblem } from "./problem-error.ts";
import { DEFAULT_LIMITS } from "./options.ts";
import type { HttpApiOptions } from "./options.ts";
import { withoutPrefix } from "./path-prefix.ts";
import { httpApi } from "./plugin.ts";
import { parseQueryString } from "./query-string.ts";
import { requestId } from "./request-id.ts";
import { isUpgrade } from "./upgrade.ts";

type Compilers = NonNullable<NonNullable<FastifyHttpOptions<Server>["schemaController"]>["compilersFactory"]>;

/** The plugin brings its own. Without these Fastify loads Ajv and a compiler of serializers at every start, which nobody would call. */
const NO_COMPILERS = {
  buildValidator: () => () => () => true,
  buildSerializer: () => () => JSON.stringify,
} as unknown as Compilers;

/** Options that `httpApi` relies on; pass them to Fastify when the instance is made elsewhere. `pathPrefix`: the same as the plugin's. */
export function httpServerOptions(pathPrefix = ""): FastifyHttpOptions<Server> {
  return {
    logger: false,
    rewriteUrl: ({ url = "/" }) => withoutPrefix(url, pathPrefix),
    genReqId: requestId,
    // Bodies are read by us, with our own limits; this one guards routes of others.
    bodyLimit: 1024 * 1024,
    // `tail -f | curl -T -` may run for days; idle bodies are bounded by our own timer.
    requestTimeout: 0,
    connectionTimeout: 0,
    // Longer than a load balancer's usual 60 s, so that it and not we close idle connections.
    keepAliveTimeout: 75_000,
    forceCloseConnections: "idle",
    http: {
      headersTimeout: 10_000,
      maxHeaderSize: 16 * 1024,
      shouldUpgradeCallback: (request) => isUpgrade(request, pathPrefix),
    },
    routerOptions: { maxParamLength: 2_048, querystringParser: parseQueryString },
    schemaController: { compilersFactory: NO_COMPILERS },
    frameworkErrors(error, _request, reply) {
      void sendProblem(reply, toProblem(error));
    },
    clientErrorHandler(error, socket) {
      refuseSocket(error, socket);
    },
  };
}

/** Creates a server with the HTTP API registered. It is not listening yet. */
export async function createHttpServer(options: HttpApiOptions): Promise<FastifyInstance> {
  const app = Fastify(httpServerOptions(options.pathPrefix));
  app.server.maxConnections = options.limits?.connectionsMax ?? DEFAULT_LIMITS.connectionsMax;
  closeSilentConnections(app);
  await app.register(httpApi, options);
  return app;
}

/**
 * Browsers and clients open connections ahead, and send nothing on them. Node does not count those as idle, so that a server that closes would wait for them
 * until their headers are overdue.
 */
function closeSilentConnections(app: FastifyInstance): void {
  const open = new Set<Socket>();
  app.server.on("connection", (socket: Socket) => {
    open.add(socket);
    socket.once("close", () => open.delete(socket));
  });
  app.addHook("preClose", (done) => {
    for (const socket of open) if (socket.bytesRead === 0) socket.destroy();
    done();
  });
}

/** A broken socket stays this long for the reply; the records it brought are confirmed within it, or nobody is there to be told. */
const FINAL_OUTPUT_MS = 30_000;

/** After the last word the peer may still be sending; bytes of a broken message are thrown away for so long. */
const LINGER_MS = 2_000;
/** Each further piece of a broken message is an error of its own; one answer is enough. */
const refused = new WeakSet<Socket>();

/** Bytes that are not HTTP, or headers over the limit: one problem document and the end of the connection. */
function refuseSocket(error: NodeJS.ErrnoException, socket: Socket): void {
  if (refused.has(socket)) return;
  refused.add(socket);
  // In the middle of a body: its reader finishes the reply that has begun (receipts say what was taken), then the socket ends.
  if (socket.writable && cutBody(socket, "the connection closed before the body was complete")) {
    afterReply(socket, () => {
      socket.end();
      setTimeout(() => socket.destroy(), LINGER_MS).unref();
    });
    setTimeout(() => socket.destroy(), FINAL_OUTPUT_MS).unref();
    return;
  }
  if (error.code === "ECONNRESET" || !socket.writable) {
    socket.destroy();
    return;
  }
  const overflow = error.code === "HPE_HEADER_OVERFLOW";
  const timeout = error.code === "ERR_HTTP_REQUEST_TIMEOUT";
  const [status, title] = overflow
    ? ([431, "Request Header Fields Too Large"] as const)
    : timeout
      ? ([408, "Request Timeout"] as const)
      : ([400, "Bad Request"] as const);
  const isAddress = error.code === "HPE_INVALID_URL";
  const detail = overflow
    ? "the request's headers are larger than 16 KiB"
    : timeout
      ? "the request's headers did not arrive within 10 s"
      : isAddress
        ? "the URL contains characters that must be percent-encoded: ë, for example, is %C3%AB"
        : "the bytes received are not an HTTP/1.1 request";
  const hint = isAddress ? { hint: "curl can encode them: curl -G --data-urlencode 'key=Zoë' URL" } : {};
  const body = problemText(httpProblem({ status, slug: "bad-request", title, detail, ...hint }));
  socket.end(
    `HTTP/1.1 ${status} ${title}\r\ncontent-type: application/problem+json\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`,
  );
}
