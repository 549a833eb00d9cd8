/**
 * Serves HTTP/2 on the port of an HTTP/1.1 server. Its requests pass the same hooks and routes, including the guard.
 * A client chooses it with ALPN, or by sending HTTP/2's connection preface ("prior knowledge").
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Stream,
} from "node:http2";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { FastifyInstance } from "fastify";
import { HEADER_BYTES_MAX, KEEP_ALIVE_MS } from "./server.ts";
import { HANDSHAKE_MS } from "./tls-port.ts";

/** For the `http` option of `createServer`. */
export const HTTP2_ALPN = { ALPNProtocols: ["h2", "http/1.1"] };

/** No HTTP/1.1 method begins with these bytes. */
const PREFACE_START = "PRI";
const STREAMS_PER_CONNECTION_MAX = 256;
/** A connection whose unsent responses exceed this gets no new streams. */
const CONNECTION_MEMORY_MIB_MAX = 64;
/** Detects clients that vanished while a response had nothing to send. */
const TCP_KEEP_ALIVE_MS = 30_000;

export function acceptHttp2(app: FastifyInstance): void {
  const { server } = app;
  const event = "setSecureContext" in server ? "secureConnection" : "connection";
  const http1Listeners = server.listeners(event) as ((socket: Socket) => void)[];
  const sockets = new Set<Socket>();
  const serveHttp1 = (socket: Socket) => {
    for (const listener of http1Listeners) listener.call(server, socket);
    socket.resume();
  };
  server.removeAllListeners(event).on(event, (socket: Socket) => {
    // A socket that another process accepted lacks the server's options.
    socket.setNoDelay(true).setKeepAlive(true, TCP_KEEP_ALIVE_MS);
    sockets.add(socket);
    socket.on("error", () => socket.destroy()).once("close", () => sockets.delete(socket));
    const { alpnProtocol } = socket as Partial<TLSSocket>;
    if (alpnProtocol === "h2") serveHttp2(app, socket);
    else if (alpnProtocol === "http/1.1") serveHttp1(socket);
    else peek(socket, (start) => (start === PREFACE_START ? serveHttp2(app, socket) : serveHttp1(socket)));
  });
  // The HTTP/1.1 server cannot close connections that it does not know.
  app.addHook("preClose", (done) => {
    for (const socket of sockets) socket.destroy();
    done();
  });
}

/** Leaves the socket paused, with its first bytes unread. */
function peek(socket: Socket, onStart: (start: string) => void): void {
  const close = () => void socket.destroy();
  const timer = setTimeout(close, HANDSHAKE_MS).unref();
  let received = Buffer.alloc(0);
  const onData = (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    if (received.length < PREFACE_START.length) return;
    clearTimeout(timer);
    socket.off("data", onData).off("end", close).pause().unshift(received);
    onStart(received.toString("latin1", 0, PREFACE_START.length));
  };
  socket.on("data", onData).once("end", close).resume();
}

function serveHttp2(app: FastifyInstance, socket: Socket): void {
  // Node's HTTP server allows half-open sockets, but a session ends only when its socket closes.
  socket.allowHalfOpen = false;
  const session = performServerHandshake(socket, {
    maxSessionMemory: CONNECTION_MEMORY_MIB_MAX,
    settings: { maxConcurrentStreams: STREAMS_PER_CONNECTION_MAX, maxHeaderListSize: HEADER_BYTES_MAX },
  });
  let openStreams = 0;
  const idle = setTimeout(() => openStreams === 0 && session.destroy(), KEEP_ALIVE_MS).unref();
  session.on("error", () => socket.destroy()).once("close", () => clearTimeout(idle));
  session.on(
    "stream",
    (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _flags: number, rawHeaders: string[]) => {
      openStreams++;
      stream.once("close", () => {
        if (--openStreams === 0) idle.refresh();
      });
      // The guard checks the Host header, which HTTP/2 replaces with `:authority`.
      headers.host = headers[":authority"] ?? headers.host;
      const request = new Http2ServerRequest(stream, headers, {}, rawHeaders);
      const response = new Http2ServerResponse(stream);
      // CONNECT has no path to route.
      if (headers[":path"] === undefined) response.writeHead(405).end();
      else app.routing(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    },
  );
}
