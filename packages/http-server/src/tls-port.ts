/** Handles connections to an HTTPS port that never complete a TLS handshake. */
import type { Socket } from "node:net";
import type { Server } from "node:tls";

/** For the first byte, and then for each step of the handshake. */
export const HANDSHAKE_MS = 10_000;
/** For the client to read the response to a plain HTTP request. */
const LINGER_MS = 2_000;
const PLAIN_REQUEST = /^[A-Z]/;
const EXPLANATION = "This port uses TLS: replace http:// with https:// in the URL.\n";

/** Closes silent connections and failed handshakes, and explains the mistake to a client that sends plain HTTP. */
export function guardTlsPort(server: Server): void {
  // Node leaves the socket to a `clientError` listener, whose HTTP response would wait for the handshake forever.
  server.prependListener("tlsClientError", (_error, socket) => socket.destroy());
  const startTls = server.listeners("connection") as ((this: Server, socket: Socket) => void)[];
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const close = () => void socket.destroy();
    const timer = setTimeout(close, HANDSHAKE_MS).unref();
    socket.on("error", close).once("close", () => clearTimeout(timer));
    socket.once("readable", () => {
      clearTimeout(timer);
      const first = socket.read() as Buffer | null;
      if (first === null) return close();
      if (PLAIN_REQUEST.test(first.toString("latin1", 0, 1))) {
        setTimeout(close, LINGER_MS).unref();
        return void socket.resume().end(plainResponse(first.toString("latin1")));
      }
      socket.unshift(first);
      for (const listener of startTls) listener.call(server, socket);
    });
  });
}

/**
 * Only browsers are redirected. A program that followed the redirect would keep sending its credentials unencrypted.
 */
function plainResponse(request: string): string {
  const path = /^GET (\/[!-~]*) /.exec(request)?.[1];
  const host = /\r\nhost: *([\w.:[\]-]+)\r\n/i.exec(request)?.[1];
  const isBrowser = /\r\naccept: *text\/html/i.test(request) && !/\r\nauthorization:|[?&]access_token=/i.test(request);
  const status =
    isBrowser && path && host ? `307 Temporary Redirect\r\nlocation: https://${host}${path}` : "400 Bad Request";
  const headers = `content-type: text/plain\r\ncontent-length: ${EXPLANATION.length}\r\nconnection: close`;
  return `HTTP/1.1 ${status}\r\n${headers}\r\n\r\n${EXPLANATION}`;
}
