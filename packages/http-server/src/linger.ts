/**
 * Lingering close: reads and discards the rest of an unwanted request body before closing the connection. Closing a
 * socket with unread bytes resets it, which can destroy the response before the client reads it (RFC 9112 9.6). Bytes,
 * idle time and total time are limited; a client that exceeds a limit is disconnected.
 */
import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import type { FastifyInstance } from "fastify";

const BYTES_MAX = 256 * 1024 * 1024;
const IDLE_MS = 2_000;
const TOTAL_MS = 15_000;

/** Resolves with true when the body has ended, or with false if it will not be read any further. Never rejects. */
export function discardRest(request: IncomingMessage): Promise<boolean> {
  if (request.readableEnded) return Promise.resolve(true);
  if (request.destroyed) return Promise.resolve(false);
  const { promise, resolve } = Promise.withResolvers<boolean>();
  let left = BYTES_MAX;
  const stop = () => resolve(false);
  const idle = setTimeout(stop, IDLE_MS).unref();
  const total = setTimeout(stop, TOTAL_MS).unref();
  const read = () => {
    idle.refresh();
    for (let chunk = nextChunk(request); chunk !== null && left >= 0; chunk = nextChunk(request)) left -= chunk.length;
    if (left < 0) stop();
  };
  request.unpipe();
  request.on("readable", read);
  request.once("end", () => resolve(true));
  request.on("error", stop);
  request.once("close", stop);
  // If an earlier reader left a listener, no event is emitted for data that is already buffered.
  read();
  return promise.finally(() => {
    clearTimeout(idle);
    clearTimeout(total);
    request.off("readable", read);
  });
}

function nextChunk(request: IncomingMessage): Buffer | null {
  return request.read() as Buffer | null;
}

/**
 * A response that closes the connection while the body is still arriving is sent at once. The connection closes after
 * the rest of the body was discarded.
 */
export function lingerBeforeClose(app: FastifyInstance): void {
  app.addHook<Buffer | string>("onSend", (request, reply, payload, done) => {
    const { raw, headers } = request;
    const isArriving =
      !raw.complete && (headers["transfer-encoding"] !== undefined || Number(headers["content-length"]) > 0);
    const closes = reply.getHeader("connection") === "close" || !reply.raw.shouldKeepAlive;
    if (!isArriving || !closes || !(typeof payload === "string" || Buffer.isBuffer(payload))) {
      done(null, payload);
      return;
    }
    const bytes = Buffer.from(payload);
    reply.header("content-length", bytes.length);
    done(null, Readable.from(respondThenDiscard(bytes, raw)));
  });
}

async function* respondThenDiscard(response: Buffer, request: IncomingMessage): AsyncGenerator<Buffer> {
  yield response;
  await discardRest(request);
}
