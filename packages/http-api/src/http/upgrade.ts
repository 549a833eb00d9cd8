/**
 * Decides which requests are upgraded: only WebSocket requests at the WebSocket path. Other upgrade offers may be
 * ignored (RFC 9110, 7.8), such as `Upgrade: h2c` from Java's HttpClient and `curl --http2`. Those requests are served
 * as ordinary HTTP/1.1, including their body.
 */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import websocket from "@fastify/websocket";
import { CLOSE, httpProblem, type Problem, WS_LIMITS, WS_SUBPROTOCOL } from "@vitrine/api";
import type { FastifyInstance, FastifyReply } from "fastify";
import { WebSocket } from "ws";
import { withoutCluster } from "../clusters/cluster-path.ts";
import { withoutPrefix } from "./path-prefix.ts";

export const WS_PATHS = ["/v1/ws", "/ws"] as const;

interface RequestLine {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
}

/** Whether the request offers a WebSocket upgrade, on any path. */
export function offersWebSocket({ method, headers }: RequestLine): boolean {
  return method === "GET" && headers.upgrade?.toLowerCase() === "websocket";
}

/** Whether Node should treat the request as an upgrade. Its URL still includes the path prefix and cluster name. */
export function isUpgrade(request: IncomingMessage, pathPrefix: string): boolean {
  const { method, headers, url = "" } = request;
  const line = { method, headers, url: withoutCluster(withoutPrefix(url, pathPrefix)) };
  return offersWebSocket(line) && isWebSocketPath(line);
}

/** The problem for a WebSocket upgrade on the wrong path, or null. */
export function misplacedWebSocket(request: RequestLine): Problem | null {
  if (!offersWebSocket(request) || isWebSocketPath(request)) return null;
  const detail = `no WebSocket endpoint exists at ${JSON.stringify(pathOf(request).slice(0, 100))}; use ${WS_PATHS[0]}`;
  return httpProblem("unknown-path", detail);
}

function isWebSocketPath(request: RequestLine): boolean {
  const path = pathOf(request);
  return WS_PATHS.some((known) => known === path);
}

function pathOf({ url = "" }: RequestLine): string {
  return url.split("?")[0]!;
}

/** Reports an oversized frame with the protocol's own close code. */
class ServerSocket extends WebSocket {
  override close(code?: number, reason?: string | Buffer): void {
    super.close(code === 1009 ? CLOSE.frameTooLarge : code, reason);
  }
}

/** An accepted upgrade never uses its HTTP response, which the socket would retain together with the request. */
export function releaseResponse({ raw, request }: FastifyReply): void {
  raw.detachSocket(request.socket);
  raw.emit("close");
}

/** Replaces the plugin's error listener, which retains the request. `ws` closes the socket after each error. */
export function releaseRequest(socket: WebSocket): void {
  socket.removeAllListeners("error").on("error", ignore);
}

function ignore(): void {}

/**
 * Upgrades pass through the usual hooks and routes. A rejected one gets an HTTP error response, and its socket is
 * closed.
 */
export async function acceptWebSockets(app: FastifyInstance): Promise<void> {
  await app.register(websocket, {
    options: {
      // The plugin uses the CommonJS types of `ws`, whose class also has the module's exports.
      WebSocket: ServerSocket as never,
      clientTracking: false,
      // Compression would cost each connection a zlib context, and each delivery its own encoding.
      perMessageDeflate: false,
      maxPayload: WS_LIMITS.frame,
      handleProtocols: () => WS_SUBPROTOCOL,
    },
    errorHandler(error, socket, request) {
      // After a protocol error, `ws` has already closed the socket. After a handler error, it is still open.
      if (socket.readyState !== WebSocket.OPEN) return;
      request.log.error({ err: error }, "WebSocket error");
      socket.terminate();
    },
  });
}
