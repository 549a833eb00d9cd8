import { deadNodes, unavailableNodes } from "@vitrine/api";
import type { Principal } from "@vitrine/core";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { StateFile } from "@vitrine/monitoring";
import type { LiveSource } from "@vitrine/monitoring/live-state";
import { LiveCluster, LiveViews, ViewHub } from "@vitrine/monitoring/live-state";
import type { HttpExtension } from "../options.ts";
import { type LiveEndpointsOptions, serveSessions } from "./sessions.ts";
import { serveProblems } from "../problems/serve-problems.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The live views, events and charts that the request's principal may see. */
    readonly live: LiveViews;
  }
}

interface Options extends LiveEndpointsOptions {
  /** A principal's own source, if it has one. Its subscriptions must end when that source stops. */
  readonly sourceOf?: (principal: Principal) => LiveSource | undefined;
  /** When the first of a gateway's TLS certificates expires. Brokers report theirs in their rows. */
  readonly certificateExpiryMs?: () => number | null;
  readonly hasRejectedCertificate?: () => boolean;
  /** Where the problem list stores what it must remember across restarts. */
  readonly problemsFile?: StateFile | undefined;
}

/** The WebSocket and SSE endpoints for a source: `createHttpServer({ ..., live: liveEndpoints(cluster) })`. */
export function liveEndpoints(
  source: LiveSource,
  { sourceOf, certificateExpiryMs, hasRejectedCertificate, problemsFile, ...options }: Options = {},
): HttpExtension {
  return (app, context, gate) => {
    const hub = new ViewHub(source, { errors: context.errors });
    const hubs = new WeakMap([[source, hub]]);
    if (source instanceof LiveCluster) {
      // With a quorum, the controller fences a dead broker within seconds, and the metadata shows it.
      context.deadNodes.read = () => deadNodes(source.engine.hasQuorum() ? [] : source.tables.rows("nodes"));
      context.unavailableNodes.read = () => unavailableNodes(source.tables.rows("nodes"));
    }
    const monitor = serveProblems(app, context, {
      shared: source,
      sourceOf: ({ principal }) => sourceOf?.(principal) ?? source,
      certificateExpiryMs,
      hasRejectedCertificate,
      stateFile: problemsFile,
    });
    const sessions = serveSessions(app, context, gate, options);
    app.addHook("onClose", (_app, done) => {
      hub.close();
      done();
    });
    const decorate = (instance: FastifyInstance) =>
      instance.decorateRequest("live", {
        getter(this: FastifyRequest) {
          const { engine, principal } = this;
          const own = sourceOf?.(principal) ?? source;
          if (!hubs.has(own)) hubs.set(own, new ViewHub(own, { errors: context.errors }));
          monitor(this);
          return new LiveViews(own, hubs.get(own)!, () => engine.visibility);
        },
      });
    return {
      decorate,
      socketRoutes: async () => (await import("../routes/live/socket.ts")).socketRoutes(sessions),
      routes: async () => (await import("../routes/live/live-routes.ts")).liveRoutes({ source, monitor, sessions }),
    };
  };
}
