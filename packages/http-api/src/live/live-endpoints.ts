import type { FastifyInstance, FastifyRequest } from "fastify";
import { registerLiveRoutes } from "./live-sse.ts";
import type { LiveSource } from "@vitrine/live";
import { LiveViews, ViewHub } from "@vitrine/live";
import type { HttpContext, HttpExtension } from "../options.ts";
import { type LiveEndpointsOptions, serveWebSocket } from "./ws.ts";
import { PastViews } from "../past/past-views.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The live views, events and charts that the request's principal may see. */
    readonly live: LiveViews;
  }
}

/** The WebSocket and the SSE twin over one source: `createHttpServer({ ..., live: liveEndpoints(cluster) })`. */
export function liveEndpoints(source: LiveSource, options: LiveEndpointsOptions = {}): HttpExtension {
  return (app: FastifyInstance, context: HttpContext) => {
    const hub = new ViewHub(source, { errors: context.errors });
    app.decorateRequest("live", {
      getter(this: FastifyRequest) {
        const { engine } = this;
        return new LiveViews(source, hub, () => engine.visibility);
      },
    });
    registerLiveRoutes(app, context, new PastViews(source));
    serveWebSocket(app, context, options);
    app.addHook("onClose", (_app, done) => {
      hub.close();
      done();
    });
  };
}
