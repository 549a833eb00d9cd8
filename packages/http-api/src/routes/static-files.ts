/** Sends the files of the console and the manual. */
import fastifyStatic from "@fastify/static";
import type { FastifyInstance, FastifyReply } from "fastify";

/** The build writes only such names. The plugin would reject others too, but not all of them with 404. */
const FILE_NAME = /^\w[\w.-]*$/;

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
