/** Accepts the loss of damaged offsets that no replica can repair, or of a file that keeps a partition offline. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { AcceptLossReply, describeLostOffsets, describeSpans, offsetSpanOf, rejectRequest } from "@vitrine/api";
import { CLUSTER_RESOURCE } from "@vitrine/core";
import { findTopicWith } from "@vitrine/kafka-client";
import { dataLossOf } from "@vitrine/monitoring";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { requireCapability } from "../access/attached.ts";
import { authorize, onTopic } from "../access/permissions.ts";
import { querySchema } from "../http/query.ts";
import { PartitionParams, replies } from "./schemas.ts";

const AcceptLossQuery = querySchema({
  force: Type.Boolean({ description: "even if a stopped replica may have a copy, or aborted records may appear" }),
});

export const acceptLossRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.post("/topics/:topic/partitions/:partition/accept-loss", {
    schema: {
      tags: ["records"],
      operationId: "acceptLoss",
      summary: "Permanently give up damaged offsets that have no good copy, so that readers skip them",
      description:
        "If a damaged file keeps the partition offline, this elects its most complete replica, " +
        "which also needs ALTER on the cluster.",
      params: PartitionParams,
      querystring: AcceptLossQuery,
      response: replies({ 200: AcceptLossReply }, [404, 409, 422, 501, 503, 504]),
    },
    config: { permission: onTopic("DELETE"), audit: "detailed" },
    async handler(request) {
      const { engine, admin, params, query } = request;
      const { topic: name, partition } = params;
      const force = query.force === true;
      requireCapability(engine.extensions.has("loss-acceptance"), "a loss cannot be accepted");
      await findTopicWith(engine, name, partition);
      const recorded = engine.losses?.list().find((entry) => entry.topic === name)?.losses;
      if (recorded?.some((loss) => loss.partition === partition && loss.state === "offline"))
        return acceptOfflineLoss(request, name, partition, force);
      const loss = await admin.acceptLoss({ topic: name, partition }, { force });
      if (!loss.ok) return copyMayExist(loss.message);
      const lost = loss.ranges.map(offsetSpanOf);
      const field = `loss in partition ${partition}`;
      if (lost.length > 0)
        engine.noteAction("accept-loss", [{ of: "topic", name, field, before: null, after: describeSpans(lost) }]);
      return { topic: name, partition, lost };
    },
  });
};

async function acceptOfflineLoss(
  { engine, admin, identity }: FastifyRequest,
  topic: string,
  partition: number,
  force: boolean,
): Promise<AcceptLossReply> {
  authorize(identity, "ALTER", "CLUSTER", [CLUSTER_RESOURCE]);
  const decision = await admin.acceptOfflineLoss({ topic, partition }, { force });
  if (!decision.ok) return copyMayExist(decision.message);
  const losses = decision.losses.map((loss) => dataLossOf(topic, loss));
  const lost = losses.flatMap(({ state, first_offset, last_offset }) =>
    state === "certain" && last_offset !== null ? [{ first_offset, last_offset }] : [],
  );
  const ranges = losses.map((loss) => `${loss.state === "certain" ? "" : "possibly "}${describeLostOffsets(loss)}`);
  const [field, after] = [`loss in partition ${partition}`, ranges.join(", ") || "no known offsets"];
  engine.noteAction("accept-loss", [{ of: "topic", name: topic, field, before: null, after }]);
  return { topic, partition, lost, elected: decision.leader, losses };
}

function copyMayExist(detail: string): never {
  return rejectRequest("copy-may-exist", detail);
}
