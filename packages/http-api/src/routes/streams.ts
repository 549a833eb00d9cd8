/** Applications of `vitrine/streams`, read from their `APPLICATION_ID-streams-status` topics. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectAs, StreamsDetail, StreamsList, type StreamsSummary } from "@vitrine/api";
import { findTopic, KafkaError } from "@vitrine/kafka-client";
import { mergeReports, StatusReader, summaryOf } from "@vitrine/monitoring";
import Type from "typebox";
import { authorizeTopics, topicsDenial } from "../access/permissions.ts";
import { ListQuery, page, pageOf } from "./page.ts";
import { replies } from "./schemas.ts";

const SUFFIX = "-streams-status";
const CONCURRENT_READS = 16;

const ApplicationParams = Type.Object({ application: Type.String({ description: "the application id" }) });

export const streamsRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const reader = new StatusReader();

  app.get("/streams", {
    schema: {
      tags: ["streams"],
      operationId: "listStreamsApplications",
      summary: "List the vitrine/streams applications that publish status reports",
      querystring: ListQuery,
      response: replies({ 200: StreamsList }, [422]),
    },
    config: {
      permission: { checkedBy: "includes only the applications whose status topic the caller may READ" },
      describesCluster: true,
    },
    async handler(request, reply) {
      const { engine, identity } = request;
      const topics = [...engine.topics()]
        .filter(({ name }) => name.endsWith(SUFFIX) && name !== SUFFIX)
        .filter(({ name }) => topicsDenial(identity, "READ", [name]) === null)
        .map((topic) => ({ topic, id: topic.name.slice(0, -SUFFIX.length) }));
      const summaries = new Map<string, StreamsSummary>();
      const queue = pageOf(topics, ({ id }) => id, request.query).data.values();
      const readQueue = async () => {
        for (const { topic, id } of queue) {
          // One unreadable topic must not hide the other applications.
          const reports = await reader.read(engine, topic).catch((error: unknown) => {
            if (error instanceof KafkaError) return [];
            throw error;
          });
          summaries.set(id, summaryOf(mergeReports(id, reports, performance.now())));
        }
      };
      await Promise.all(Array.from({ length: CONCURRENT_READS }, readQueue));
      const rows = topics.map(({ id }) => summaries.get(id) ?? { application_id: id });
      return page(request, reply, rows, (row) => row.application_id);
    },
  });

  app.get("/streams/:application", {
    schema: {
      tags: ["streams"],
      operationId: "describeStreamsApplication",
      summary: "Describe an application: its topology with rates and dropped records, its instances and its tasks",
      params: ApplicationParams,
      response: replies({ 200: StreamsDetail }, [403, 404, 422, 503]),
    },
    config: { permission: { checkedBy: `requires READ on the topic APPLICATION${SUFFIX}` }, describesCluster: true },
    async handler(request, reply) {
      const { engine, identity } = request;
      const { application: id } = request.params;
      const name = id + SUFFIX;
      authorizeTopics(identity, "READ", [name]);
      const topic = await findTopic(engine, name).catch((error: unknown) => {
        if (!(error instanceof KafkaError) || error.failure.error !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
        return rejectAs("UNKNOWN_TOPIC_OR_PARTITION", `application ${id} was not found: topic ${name} does not exist`, {
          retriable: false,
          hint: "an application creates that topic when it starts, unless its statusIntervalMs is 0",
        });
      });
      const reports = await reader.read(engine, topic);
      reply.header("cache-control", "no-store");
      return mergeReports(id, reports, performance.now());
    },
  });
};
