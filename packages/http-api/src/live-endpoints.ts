import type { FastifyInstance } from "fastify";
import { registerLiveRoutes } from "./live-sse.ts";
import type { LiveSource } from "@vitrine/live";
import { ViewHub } from "@vitrine/live";
import type { HttpContext, HttpExtension } from "./options.ts";
import type { SessionTiming } from "./subscriptions/session.ts";
import { serveWebSocket } from "./ws.ts";

export interface LiveEndpointsOptions {
  /** Other gateways, as `ws://host:port/v1/ws`, told to clients when this one closes. */
  readonly alt?: () => readonly string[];
  /** Tests pass their own. */
  readonly timing?: Partial<SessionTiming>;
  readonly socketsMax?: number;
}

/** The WebSocket and the SSE twin over one source: `createHttpServer({ ..., live: liveEndpoints(cluster) })`. */
export function liveEndpoints(source: LiveSource, options: LiveEndpointsOptions = {}): HttpExtension {
  return (app: FastifyInstance, context: HttpContext) => {
    const hub = new ViewHub(source, { errors: context.errors });
    registerLiveRoutes(app, context, source, { hub });
    serveWebSocket(app, context, { source, hub, ...options });
    app.addHook("onClose", (_app, done) => {
      hub.close();
      done();
    });
  };
}
