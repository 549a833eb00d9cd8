/** GET /topics/{topic}/partitions/{partition}/batches: describes a range of the log without its values. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { BatchesReply, OffsetSchema } from "@vitrine/api";
import { findTopicWith } from "@vitrine/kafka-client";
import { describeBatches } from "@vitrine/operations";
import Type from "typebox";
import { onTopic } from "../access/permissions.ts";
import { checkQuota } from "../access/quota.ts";
import { querySchema } from "../http/query.ts";
import { PartitionParams, replies } from "./schemas.ts";

const LIMIT = 100;

const BatchesQuery = querySchema({
  offset: Type.Integer({ ...OffsetSchema, description: "the start of the range; default: the log start offset" }),
  until: Type.Integer({ ...OffsetSchema, description: "the exclusive end of the range; default: the high watermark" }),
  limit: Type.Integer({ minimum: 1, maximum: 500, description: `the most records and markers; default ${LIMIT}` }),
  order: Type.String({
    enum: ["newest", "oldest"],
    description: "which end of the range to describe if it holds more; default newest",
  }),
});

export const batchRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  app.get("/topics/:topic/partitions/:partition/batches", {
    schema: {
      tags: ["records"],
      operationId: "describeBatches",
      summary: "Describe a range of the log without values: batches, codecs, keys, aborted records and markers",
      params: PartitionParams,
      querystring: BatchesQuery,
      response: replies({ 200: BatchesReply }, [404, 422, 429, 503, 504]),
    },
    config: { permission: onTopic("READ") },
    async handler(request, reply) {
      const { engine, admin } = request;
      const { partition } = request.params;
      const { offset = 0, until = Number.MAX_SAFE_INTEGER, limit = LIMIT, order } = request.query;
      const topic = await findTopicWith(engine, request.params.topic, partition);
      checkQuota(engine, reply, "fetch");
      reply.header("cache-control", "no-store");
      return describeBatches(engine, admin, {
        topic,
        partition,
        range: { from: offset, to: until, limit, order: order === "oldest" ? "oldest" : "newest" },
        signal: gate.signalOf(reply),
      });
    },
  });
};
