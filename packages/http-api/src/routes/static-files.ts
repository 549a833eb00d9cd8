/** Sends the files of the console and the manual. */
import { pipeline, Readable } from "node:stream";
import { constants, createGzip } from "node:zlib";
import fastifyStatic from "@fastify/static";
import { acceptsGzip } from "@vitrine/http-server";
import type { FastifyInstance, FastifyReply, onSendHookHandler } from "fastify";

/** The build writes only such names. The plugin would reject others too, but not all of them with 404. */
const FILE_NAME = /^\w[\w.-]*$/;

/** A smaller file fits in one packet as it is. */
const COMPRESSED_BYTES_MIN = 1_000;

/** A browser fetches each asset once, so compressing it then is better than adding 0.9 MB of copies to the package. */
export const compressAsset: onSendHookHandler = (request, reply, payload, done) => {
  const isText = /javascript|css|svg/.test(String(reply.getHeader("content-type")));
  const isLarge = Number(reply.getHeader("content-length")) >= COMPRESSED_BYTES_MIN;
  if (!(payload instanceof Readable && isText && isLarge && acceptsGzip(request))) return done(null, payload);
  reply.removeHeader("content-length").header("content-encoding", "gzip");
  reply.header("etag", String(reply.getHeader("etag")).replace(/"$/, '-gz"'));
  // A client's disconnect destroys both streams.
  done(
    null,
    pipeline(payload, createGzip({ level: constants.Z_BEST_COMPRESSION }), () => {}),
  );
};

/** Prepares the instance for `sendFile`. */
export async function registerStaticFiles(app: FastifyInstance): Promise<void> {
  await app.register(fastifyStatic, {
    serve: false,
    index: false,
    acceptRanges: false,
    cacheControl: false,
    lastModified: false,
  });
}

/** `RouteTable.missing` explains a file that does not exist. */
export function sendFile(reply: FastifyReply, dir: string, name: string, cacheControl = "no-cache"): FastifyReply {
  if (FILE_NAME.test(name))
    return reply.headers({ "cache-control": cacheControl, vary: "Accept-Encoding, Origin" }).sendFile(name, dir);
  reply.callNotFound();
  return reply;
}
