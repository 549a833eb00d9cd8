/** Creates the server of the HTTP API, with problem documents for input that cannot be parsed as a request. */
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";
import { httpProblem } from "@vitrine/api";
import { createServer } from "@vitrine/http-server";
import type { FastifyInstance } from "fastify";
import { afterReply, abortBody } from "./body/read-body.ts";
import { problemText, sendProblem } from "./errors/error-reply.ts";
import { toProblem } from "./errors/to-problem.ts";
import type { HttpApiOptions } from "./options.ts";
import { routedUrl } from "./http/client-url.ts";
import { httpApi } from "./plugin.ts";
import { parseQueryString } from "./http/query-string.ts";
import { requestId } from "./http/request-id.ts";
import { isUpgrade } from "./http/upgrade.ts";

/** Creates a server with the HTTP API registered. It is not listening yet. */
export async function createHttpServer(options: HttpApiOptions): Promise<FastifyInstance> {
  const { pathPrefix = "", security } = options;
  const app = createInstance(pathPrefix, security, (request, response) => passOn(request, response));
  closeSilentConnections(app);
  const passOn: RequestListener = await httpApi(app, () => createInstance(pathPrefix), options);
  return app;
}

function createInstance(pathPrefix: string, security?: HttpApiOptions["security"], defaultRoute?: RequestListener) {
  const app: FastifyInstance = createServer({
    rewriteUrl: ({ url = "/" }) => routedUrl(url, pathPrefix),
    security,
    genReqId: requestId,
    http: { shouldUpgradeCallback: (request) => isUpgrade(request, pathPrefix) },
    routerOptions: {
      maxParamLength: 2_048,
      querystringParser: parseQueryString,
      ...(defaultRoute && { defaultRoute }),
    },
    frameworkErrors: (error, request, reply) => {
      if (app.screenRequest(request, reply)) sendProblem(reply, toProblem(error));
    },
    clientErrorHandler: rejectSocket,
    // Fastify's own 503 has no CORS headers and closes an EventSource permanently, so `httpApi` sends the response.
    return503OnClosing: false,
    // No plugin waits for I/O, and a process may be frozen while it loads its routes.
    pluginTimeout: 0,
  });
  return app;
}

/**
 * Browsers and clients open connections in advance and send nothing on them. Node does not count those as idle, so a
 * closing server would wait for their header timeout.
 */
function closeSilentConnections(app: FastifyInstance): void {
  const open = new Set<Socket>();
  for (const event of ["connection", "secureConnection"])
    app.server.on(event, (socket: Socket) => {
      open.add(socket);
      socket.once("close", () => open.delete(socket));
    });
  app.addHook("preClose", (done) => {
    for (const socket of open) if (socket.bytesRead === 0) socket.destroy();
    done();
  });
}

/** How long a socket with a truncated body stays open for the response, which acknowledges the records received. */
const FINAL_OUTPUT_MS = 30_000;

/** After the response the client may still be sending. Its bytes are discarded for this long. */
const LINGER_MS = 2_000;
/** Every further chunk of a malformed message raises another error, but only the first gets a response. */
const rejected = new WeakSet<Socket>();

/** Responds to malformed HTTP or oversized headers with a problem document, and closes the connection. */
function rejectSocket(error: NodeJS.ErrnoException, socket: Socket): void {
  if (rejected.has(socket)) return;
  rejected.add(socket);
  // Within a body, the body's reader completes the response (receipts list the accepted records) before the close.
  if (socket.writable && abortBody(socket, "the connection closed before the body was complete")) {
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
  const hint = isAddress ? { hint: "curl can encode them: curl --url-query 'key=Zoë' URL" } : {};
  const body = problemText(httpProblem("bad-request", detail, { status, title, ...hint }));
  socket.end(
    `HTTP/1.1 ${status} ${title}\r\ncontent-type: application/problem+json\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`,
  );
  // Otherwise a client that never closes its side would keep the connection.
  setTimeout(() => socket.destroy(), LINGER_MS).unref();
}
