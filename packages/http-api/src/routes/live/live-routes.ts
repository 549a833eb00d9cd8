/** The routes that exist only on a server with live views. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { ProblemMonitor } from "@vitrine/monitoring";
import type { LiveSource } from "@vitrine/monitoring/live-state";
import type { FastifyRequest } from "fastify";
import { PastViews } from "../../reading/past/past-views.ts";
import { problemRoutes } from "../problems.ts";
import { chartRoutes } from "../charts.ts";
import { flowRoutes } from "../flow.ts";
import { viewRoutes } from "./views.ts";
import { type SessionState, socketRoutes } from "./socket.ts";

interface LiveState {
  readonly source: LiveSource;
  readonly monitor: (request: FastifyRequest) => ProblemMonitor | undefined;
  readonly sessions: SessionState;
}

export function liveRoutes({ source, monitor, sessions }: LiveState): FastifyPluginAsyncTypebox {
  return async (app) => {
    app.register(problemRoutes, { monitorOf: monitor });
    app.register(chartRoutes);
    app.register(flowRoutes);
    app.register(viewRoutes, { past: new PastViews(source) });
    app.register(socketRoutes(sessions));
  };
}
