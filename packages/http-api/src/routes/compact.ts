/** Compacts a topic now, on every replica. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { type CompactProgress, CompactReply, expectedProblem, PartitionSchema, rejectRequest } from "@vitrine/api";
import { findTopic, findTopicWith } from "@vitrine/kafka-client";
import { compactTopic } from "@vitrine/operations";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { requireCapability } from "../access/attached.ts";
import { onTopic } from "../access/permissions.ts";
import { negotiate } from "../http/negotiation.ts";
import { querySchema } from "../http/query.ts";
import { StreamReply } from "../http/stream-reply.ts";
import { ByMediaType, replies, TopicParams } from "./schemas.ts";

const SSE = "text/event-stream";

const CompactQuery = querySchema({
  partition: Type.Integer({ ...PartitionSchema, description: "compact only this partition" }),
});

const ON_APACHE_KAFKA =
  "Apache Kafka compacts only in the background. To speed that up, lower the topic's segment.ms and " +
  "min.cleanable.dirty.ratio, and then write another record to each partition to close its active segment";

export const compactRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.post("/topics/:topic/compact", {
    schema: {
      tags: ["records"],
      operationId: "compactTopic",
      summary: "Compact a topic now, on every replica, and report what was removed",
      description:
        "It ignores the dirty ratio and includes the active segment. Open transactions, min.compaction.lag.ms and " +
        "delete.retention.ms still hold records back. As text/event-stream, `progress` events come first, and then " +
        "a `result` or an `error` event. Disconnecting does not stop the compaction.",
      params: TopicParams,
      querystring: CompactQuery,
      response: replies(
        { 200: new ByMediaType({ "application/json": CompactReply, [SSE]: Type.String() }) },
        [404, 406, 409, 422, 501, 503, 504],
      ),
    },
    config: { permission: onTopic("DELETE"), audit: "detailed" },
    async handler(request, reply) {
      const { engine, params, query } = request;
      requireCapability(
        engine.extensions.has("compaction-on-request"),
        "a topic cannot be compacted on request",
        ON_APACHE_KAFKA,
      );
      const type = negotiate(request.headers.accept, undefined, ["application/json", SSE]);
      const { partition } = query;
      const topic = await (partition === undefined
        ? findTopic(engine, params.topic)
        : findTopicWith(engine, params.topic, partition));
      if (!(await request.services.cleanupPolicy.isCompacted(topic))) rejectUncompacted(topic.name);
      const partitions = partition === undefined ? topic.partitions : [topic.partitions[partition]!];
      if (type !== SSE) return compactTopic(engine, topic.name, partitions);
      return streamProgress(request, reply, (onProgress) => compactTopic(engine, topic.name, partitions, onProgress));
    },
  });
};

async function streamProgress(
  request: FastifyRequest,
  reply: FastifyReply,
  compact: (onProgress: (progress: CompactProgress) => void) => Promise<CompactReply>,
): Promise<FastifyReply> {
  const out = new StreamReply(request, reply, SSE);
  const event = (type: string, data: object) => `event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;
  out.endIfRevoked((problem) => event("error", problem));
  try {
    // A client that does not read misses progress events, instead of having them buffered.
    const result = await compact((progress) => out.bufferedBytes === 0 && out.write(event("progress", progress)));
    out.write(event("result", result));
  } catch (error) {
    const problem = expectedProblem(error);
    if (problem === null) throw error;
    out.write(event("error", problem));
  }
  out.end();
  return reply;
}

function rejectUncompacted(topic: string): never {
  return rejectRequest(
    "not-a-compacted-topic",
    `${topic} cannot be compacted, because its cleanup.policy does not include compact. ` +
      "Set it to compact, or to compact,delete to keep retention; compaction then also removes records without a key",
    { hint: `PATCH /topics/${topic}/config with {"cleanup.policy":"compact"}` },
  );
}
