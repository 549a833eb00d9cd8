import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { Uuid } from "@vitrine/core";
import Type from "typebox";
import { onCluster } from "../access/permissions.ts";
import { ReplicaLogsQuery, reportQueryOf } from "../replica-logs/report-query.ts";

/**
 * The report that another process requests from this broker. It names the topic by its id, which a recreated topic does
 * not share, and needs no metadata, so a starting or isolated broker responds at once.
 */
export const replicaReportRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { ownReplicas } = app.apiOptions;
  if (ownReplicas === undefined) return;
  app.get("/replica-reports/:id", {
    schema: {
      hide: true,
      params: Type.Object({ id: Type.String() }),
      querystring: ReplicaLogsQuery,
    },
    config: { permission: onCluster("CLUSTER_ACTION") },
    async handler({ context, params, query }) {
      const { ownReport } = await import("../replica-logs/own-report.ts");
      const partitions = query.partitions?.split(",").map(Number) ?? [];
      return ownReport(context, ownReplicas, params.id as Uuid, reportQueryOf(partitions, query));
    },
  });
};
