/** Compresses large responses for clients that accept gzip. */
import { once } from "node:events";
import { pipeline, Readable } from "node:stream";
import { constants, createGzip, gzip } from "node:zlib";
import { acceptsGzip } from "@vitrine/http-server";
import type { onSendHookHandler } from "fastify";
import type { StreamReply } from "./stream-reply.ts";

/** A smaller body fits in TCP's initial window, so compression would save no round trip. */
export const COMPRESSED_BYTES_MIN = 14 * 1024;
/** Half of Node's thread pool, which files and password checks also need. Further responses are sent as they are. */
const RUNNING_MAX = 2;
/** Each chunk of output costs a turn of the event loop. */
const OPTIONS = { level: constants.Z_BEST_SPEED, chunkSize: 128 * 1024 };

let running = 0;

const onSend: onSendHookHandler = (request, reply, payload, done) => {
  const isLarge =
    (typeof payload === "string" || payload instanceof Uint8Array) && payload.length >= COMPRESSED_BYTES_MIN;
  if (!isLarge || !/^text\/|json/.test(String(reply.getHeader("content-type")))) return done(null, payload);
  reply.header("vary", "Accept, Accept-Encoding, Origin");
  if (running >= RUNNING_MAX || request.method === "HEAD" || !acceptsGzip(request)) return done(null, payload);
  running++;
  gzip(payload, OPTIONS, (error, compressed) => {
    running--;
    if (error !== null) return done(error);
    const etag = reply.getHeader("etag");
    // A strong tag promises identical bytes.
    if (typeof etag === "string" && !etag.startsWith("W/")) reply.header("etag", `W/${etag}`);
    reply.header("content-encoding", "gzip");
    done(null, compressed);
  });
};

/** Route options, for a complete response. Streams bypass Fastify's hooks. */
export const COMPRESSIBLE = { onSend };

/** A smaller file fits in one packet as it is. */
const COMPRESSED_FILE_BYTES_MIN = 1_000;

const onSendFile: onSendHookHandler = (request, reply, payload, done) => {
  const isText = /javascript|css|svg/.test(String(reply.getHeader("content-type")));
  const isLarge = Number(reply.getHeader("content-length")) >= COMPRESSED_FILE_BYTES_MIN;
  if (!(payload instanceof Readable && isText && isLarge && acceptsGzip(request))) return done(null, payload);
  reply.removeHeader("content-length").header("content-encoding", "gzip");
  reply.header("etag", String(reply.getHeader("etag")).replace(/"$/, '-gz"'));
  // A client's disconnect destroys both streams.
  const compressed = pipeline(payload, createGzip({ level: constants.Z_BEST_COMPRESSION }), () => {});
  done(null, compressed);
};

/**
 * Route options, for a file that a browser fetches only once. Compressing it then, at the highest level, is better than
 * adding 0.9 MB of compressed copies to the package.
 */
export const COMPRESSIBLE_FILE = { onSend: onSendFile };

/**
 * Writes a body that is too large to hold at once, compressed. Each part is awaited, so a response has only one task
 * in the thread pool at a time. It stops early if the response has ended.
 */
export async function writeCompressed(out: StreamReply, parts: AsyncIterable<string>): Promise<void> {
  const compressor = createGzip(OPTIONS).on("data", (chunk: Buffer) => out.write(chunk));
  try {
    for await (const part of parts) {
      await new Promise((resolve) => compressor.write(part, resolve));
      await out.drained();
      if (out.ended) return;
    }
    await once(compressor.end(), "end");
  } finally {
    compressor.destroy();
  }
}
