/**
 * TLS for connections that arrive while their service starts, because clients allow less time for a handshake than for
 * a response. A TLS session cannot move to another process, so this one relays such a connection until it closes.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { createServer as createTlsServer, type TlsOptions, type TLSSocket } from "node:tls";
import { INTERNAL_SERVER_NAME } from "@vitrine/core";
import { guardTlsPort, HANDSHAKE_MS } from "@vitrine/http-server/tls-port";

const LOOPBACK = "127.0.0.1";

/** null if the handshake fails. `ofNode` is the certificate for the cluster's own processes. */
export function acceptTls(connection: Socket, options: TlsOptions, ofNode?: TlsOptions): Promise<TLSSocket | null> {
  return new Promise((resolve) => {
    if (connection.destroyed) return resolve(null);
    const server = createTlsServer({ ...options, handshakeTimeout: HANDSHAKE_MS }, (socket) =>
      resolve(socket.on("error", () => socket.destroy())),
    );
    if (ofNode !== undefined) server.addContext(INTERNAL_SERVER_NAME, ofNode);
    guardTlsPort(server);
    connection.once("close", () => resolve(null));
    server.emit("connection", connection);
  });
}

/** Returns a paused socket with the decrypted bytes, which can be passed to a process. Node has no `socketpair`. */
export async function relay(client: TLSSocket): Promise<Socket> {
  const server = createServer({ pauseOnConnect: true, noDelay: true });
  const signal = AbortSignal.timeout(HANDSHAKE_MS);
  const accepted: Socket[] = [];
  server.on("connection", (socket) => accepted.push(socket.on("error", () => socket.destroy())));
  let far: Socket | undefined;
  try {
    await once(server.listen(0, LOOPBACK), "listening", { signal });
    const near = connect({ host: LOOPBACK, port: (server.address() as AddressInfo).port, noDelay: true });
    client.setNoDelay(true).once("close", () => near.destroySoon());
    client.pipe(near);
    pipeline(near, client, () => client.destroySoon());
    await once(near, "connect", { signal });
    // Another local process could connect first.
    const isOwn = ({ remoteAddress, remotePort }: Socket) =>
      remoteAddress === near.localAddress && remotePort === near.localPort;
    while ((far = accepted.find(isOwn)) === undefined) await once(server, "connection", { signal });
    return far;
  } finally {
    server.close();
    for (const socket of accepted) if (socket !== far) socket.destroy();
  }
}
