/** PATCH /cluster: sets the cluster's display name and colour. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ClusterReply, httpProblem, LabelClusterBody, throwProblem } from "@vitrine/api";
import { requireCapability } from "../access/attached.ts";
import { onCluster } from "../access/permissions.ts";
import { clusterReply } from "./brokers.ts";
import { replies } from "./schemas.ts";

function notConfirmed() {
  return httpProblem(
    "not-kept",
    "the settings were sent, but this process has not yet seen them applied; check GET /cluster shortly",
    { status: 504, title: "Change not confirmed", sideEffects: "applied" },
  );
}

export const clusterLabelRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.patch("/cluster", {
    schema: {
      tags: ["cluster"],
      operationId: "labelCluster",
      summary: "Set the cluster's display name and colour for all users; null clears a value",
      description: "Stored as the cluster-wide broker settings `vitrine.cluster.name` and `vitrine.cluster.colour`.",
      body: LabelClusterBody,
      response: replies({ 200: ClusterReply }, [400, 415, 422, 501, 503, 504]),
    },
    config: { permission: onCluster("ALTER_CONFIGS"), audit: "detailed", skipsMetadataReload: true },
    async handler(request, reply) {
      const { engine, admin } = request;
      requireCapability(
        engine.extensions.has("cluster-label"),
        "the name and colour are stored as Vitrine broker settings",
      );
      const { body } = request;
      const wanted = Object.entries(body).map(
        ([word, value]) => [`vitrine.cluster.${word}`, typeof value === "string" ? value.trim() : null] as const,
      );
      const errorPrefix = "the cluster name or colour cannot be set";
      await admin.alterConfigs([{ type: "broker", name: "", changes: wanted, errorPrefix }]);
      const isSeen = await admin.awaitMetadata(() =>
        wanted.every(([name, value]) => engine.clusterSetting(name) === value),
      );
      if (!isSeen) throwProblem(notConfirmed());
      return reply.header("cache-control", "no-store").send(clusterReply(request.context));
    },
  });
};
