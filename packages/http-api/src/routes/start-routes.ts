import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { healthRoutes } from "./health.ts";
import { produceRoutes } from "./produce.ts";
import { replicaReportRoutes } from "./replica-reports.ts";
import { unversioned, whenReady } from "./scopes.ts";

interface Options {
  readonly socketRoutes: (() => Promise<FastifyPluginAsyncTypebox>) | undefined;
}

/**
 * The routes that a start itself uses, and the writes. Many processes never get another request, and loading all routes
 * would make a start about a third slower. `all-routes.ts` has these too.
 */
export const startRoutes: FastifyPluginAsyncTypebox<Options> = async (app, { socketRoutes }) => {
  app.register(healthRoutes);
  app.register(whenReady(produceRoutes));
  // A broker that takes a second to report counts as silent, and loading all routes can take that long under load.
  app.register(unversioned(replicaReportRoutes));
  // A gateway creates the declared topics through its own API, and follows each broker's views over a WebSocket.
  if (app.context.role === "gateway") app.register(whenReady((await import("./topics.ts")).topicRoutes));
  else if (socketRoutes !== undefined) app.register(await socketRoutes());
};
