/** Each route is registered once, and serves its path both with and without `/v1`, which routing removes. */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { withoutPrefix } from "./path-prefix.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** Like `url`, but with the `/v1` that the client sent. Use it for links and messages. */
    readonly clientUrl: string;
    readonly isVersioned: boolean;
  }
}

/** The URL that is routed: `/kafka/v1/topics` becomes `/topics`. */
export function routedUrl(url: string, pathPrefix: string): string {
  const rest = withoutPrefix(url, pathPrefix);
  return rest.startsWith("/v1/") ? rest.slice("/v1".length) : rest;
}

export function exposeClientUrl(app: FastifyInstance, pathPrefix: string): void {
  app.decorateRequest("clientUrl", {
    getter(this: FastifyRequest) {
      return withoutPrefix(this.originalUrl, pathPrefix);
    },
  });
  app.decorateRequest("isVersioned", {
    getter(this: FastifyRequest) {
      return this.clientUrl.startsWith("/v1/");
    },
  });
}
