/** Accepts the loss of damaged offsets that no replica can repair. */
import { AcceptLossReply, describeSpans, offsetSpanOf } from "@vitrine/api";
import { fail, findTopic, noPartition } from "@vitrine/kafka-client";
import { rejectRequest } from "@vitrine/operations";
import type { FastifyInstance } from "fastify";
import Type from "typebox";
import { rejectIfAttached } from "../access/attached.ts";
import { onTopic } from "../access/permissions.ts";
import { querySchema } from "../http/query.ts";
import { addRoute } from "./add-route.ts";
import { PartitionParams, replies } from "./schemas.ts";

const AcceptLossQuery = querySchema({
  force: Type.Boolean({ description: "even if a stopped replica may have a copy, or aborted records may appear" }),
});

export function acceptLossRoute(app: FastifyInstance): void {
  addRoute(app, "POST", "/topics/:topic/partitions/:partition/accept-loss", {
    tags: ["records"],
    operationId: "acceptLoss",
    permission: onTopic("DELETE"),
    summary: "Permanently give up damaged offsets that have no good copy, so that readers skip them",
    params: PartitionParams,
    querystring: AcceptLossQuery,
    response: replies({ 200: AcceptLossReply }, [404, 409, 422, 501, 503, 504]),
    async handler({ engine, admin, params: { topic: name, partition }, query }) {
      rejectIfAttached(engine, "a loss cannot be accepted");
      const topic = await findTopic(engine, name);
      if (topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
      const loss = await admin.acceptLoss({ topic: name, partition }, { force: query.force === true });
      if (!loss.ok)
        return rejectRequest({
          status: 409,
          slug: "copy-may-exist",
          title: "A good copy may exist",
          detail: loss.message,
        });
      const lost = loss.ranges.map(offsetSpanOf);
      const field = `loss in partition ${partition}`;
      if (lost.length > 0)
        engine.noteAction("accept-loss", [{ of: "topic", name, field, before: null, after: describeSpans(lost) }]);
      return { topic: name, partition, lost };
    },
  });
}
