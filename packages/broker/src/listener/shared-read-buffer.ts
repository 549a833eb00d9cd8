/**
 * Reads many sockets through one buffer. Node accepts a read buffer (`onread`) only when a socket is constructed, and
 * its servers construct sockets without one, so each accepted connection is moved into a new socket. This uses two
 * undocumented fields (`_handle`, `_server`); if they are not as expected, the socket is left unchanged and each read
 * allocates. Measured: a third of the CPU time for reads, and no garbage.
 */
import { Socket, type SocketConstructorOpts } from "node:net";
import { TLSSocket } from "node:tls";

/** Larger than Node's default, for fewer system calls per large request, but small enough for the CPU cache. */
const BUFFER_BYTES = 256 * 1024;

interface SocketInternals {
  _handle?: { useUserBuffer?: (buffer: Uint8Array) => void } | null;
  _server?: unknown;
  server?: unknown;
}

export class SharedReadBuffer {
  readonly #buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);

  /**
   * Reads from a socket that was accepted with `pauseOnConnect`. `take` receives each chunk and must not retain it.
   * Returns the socket to use from now on; the caller resumes it.
   */
  attach(accepted: Socket, take: (chunk: Uint8Array) => void): Socket {
    if (accepted instanceof TLSSocket) return this.#attachTls(accepted, take);
    const internals = accepted as unknown as SocketInternals;
    const handle = internals._handle;
    if (!handle || typeof handle.useUserBuffer !== "function" || !("_server" in internals))
      return accepted.on("data", take).pause();
    internals._handle = null;
    const buffer = this.#buffer;
    const options: Record<string, unknown> = {
      handle,
      readable: true,
      writable: true,
      onread: {
        buffer,
        callback(size: number) {
          take(buffer.subarray(0, size));
          return true;
        },
      },
    };
    const socket = new Socket(options as SocketConstructorOpts);
    // The server counts its connections through these fields, and `server.close` depends on that count.
    const ours = socket as unknown as SocketInternals;
    ours._server = internals._server;
    ours.server = internals.server;
    internals._server = null;
    internals.server = null;
    return socket;
  }

  /**
   * A TLS socket cannot be moved, so this sets the two private fields that `onread` would have set. Otherwise every
   * record of 16 KiB allocates a buffer.
   */
  #attachTls(socket: TLSSocket, take: (chunk: Uint8Array) => void): Socket {
    const symbols = Object.getOwnPropertySymbols(socket);
    const [bufferKey, callbackKey] = ["kBuffer", "kBufferCb"].map((name) =>
      symbols.find((key) => key.description === name),
    );
    const handle = (socket as unknown as SocketInternals)._handle;
    if (!bufferKey || !callbackKey || typeof handle?.useUserBuffer !== "function" || socket.readableLength > 0)
      return socket.on("data", take).pause();
    const buffer = this.#buffer;
    Reflect.set(socket, bufferKey, buffer);
    Reflect.set(socket, callbackKey, (sizeBytes: number) => take(buffer.subarray(0, sizeBytes)));
    handle.useUserBuffer(buffer);
    return socket;
  }
}
