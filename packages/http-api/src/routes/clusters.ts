/** GET /clusters: the clusters that this server serves, with their state and path. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectRequest, ServedClusterList } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import { mayDescribeCluster } from "../access/permissions.ts";
import { readClusterPath } from "../clusters/cluster-path.ts";
import { querySchema } from "../http/query.ts";
import { ListQuery, page } from "./page.ts";
import { replies } from "./schemas.ts";
import { servedCluster } from "../clusters/served-cluster.ts";

const ClustersQuery = querySchema(ListQuery.properties);

export const clusterListRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, apiOptions: options } = app;
  const { pathPrefix } = context;
  const rows = (engine: Engine) =>
    options.clusters?.rows() ?? [
      servedCluster(engine, { name: engine.kind === "attached" ? "attached" : "local", path: `${pathPrefix}/` }),
    ];
  app.get("/clusters", {
    schema: {
      tags: ["cluster"],
      operationId: "listClusters",
      summary: "List the clusters on this server, each under its own path; the first is at the root",
      querystring: ClustersQuery,
      response: replies({ 200: ServedClusterList }, [422]),
    },
    config: {
      permission: {
        checkedBy: "shows names, states and broker counts; the reason for an outage needs DESCRIBE on the cluster",
      },
    },
    handler(request, reply) {
      // A reason can name broker addresses and the user that the server connects as.
      const hidden = mayDescribeCluster(request.identity) ? {} : { reason: null };
      const visible = rows(request.engine).map((row) => ({ ...row, ...hidden }));
      return page(request, reply, visible, ({ path }) => path);
    },
  });
  app.get(
    "/clusters/*",
    {
      config: { permission: { checkedBy: "always responds with 404" } },
      schema: { hide: true, querystring: Type.Object({}, { additionalProperties: true }) },
    },
    (request) =>
      rejectRequest(
        "unknown-cluster",
        `this server has no cluster named ${JSON.stringify(readClusterPath(request.url)?.name.slice(0, 100) ?? "")}`,
        { hint: "GET /clusters lists the available clusters" },
      ),
  );
};
