/** Deletes records from the start of a log, up to an offset or entirely, in one partition or a whole topic. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { DeleteRecordsReply, EmptyTopicReply, strictObject, WouldDeleteRecords } from "@vitrine/api";
import Type from "typebox";
import { findTopic, findTopicWith, LATEST } from "@vitrine/kafka-client";
import { deleteRecords } from "@vitrine/operations";
import { onTopic } from "../access/permissions.ts";
import { IfMatchHeaders } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { checkMaxRecords, checkSameTopic, MaxRecordsQuery, wouldDeleteAll } from "./deletion-conditions.ts";
import { NARROWER_DELETES } from "./narrower-deletes.ts";
import { DryRunQuery, PartitionParams, TopicParams, replies } from "./schemas.ts";

const BeforeQuery = strictObject({
  before: Type.String({
    pattern: "^(\\d{1,16}|latest)$",
    errorMessage: "must be an offset or latest",
    description: "delete records below this offset",
  }),
});

export const deleteRecordsRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.delete("/topics/:topic/partitions/:partition/records", {
    schema: {
      tags: ["records"],
      operationId: "deleteRecords",
      summary: "Delete the records below an offset",
      params: PartitionParams,
      headers: IfMatchHeaders,
      querystring: BeforeQuery,
      response: replies({ 200: DeleteRecordsReply }, [404, 412, 416, 422, 503, 504]),
    },
    config: { permission: onTopic("DELETE"), narrower: NARROWER_DELETES, audit: "detailed" },
    async handler(request) {
      const { engine, admin } = request;
      const { partition } = request.params;
      const topic = await findTopicWith(engine, request.params.topic, partition);
      checkSameTopic(request, topic);
      const before = request.query.before === "latest" ? LATEST : Number(request.query.before);
      const logStarts = await deleteRecords(admin, topic, [partition], before);
      return { topic: topic.name, partition, log_start: logStarts.get(partition) };
    },
  });

  app.delete("/topics/:topic/records", {
    schema: {
      tags: ["records"],
      operationId: "emptyTopic",
      summary: "Delete all records of a topic; the topic remains and offsets are not reset",
      params: TopicParams,
      headers: IfMatchHeaders,
      querystring: querySchema({ ...DryRunQuery.properties, ...MaxRecordsQuery }),
      response: replies({ 200: Type.Union([EmptyTopicReply, WouldDeleteRecords]) }, [404, 412, 422, 503, 504]),
    },
    config: { permission: onTopic("DELETE"), narrower: NARROWER_DELETES, audit: "detailed" },
    async handler(request) {
      const { engine, admin } = request;
      const topic = await findTopic(engine, request.params.topic);
      checkSameTopic(request, topic);
      const { dry_run: dryRun = false, max_records: maxRecords } = request.query;
      const loss = dryRun || maxRecords !== undefined ? await wouldDeleteAll(admin, topic) : null;
      if (loss !== null && maxRecords !== undefined) checkMaxRecords(topic.name, loss, maxRecords);
      if (dryRun) return loss;
      // Records that arrive after the count are not deleted.
      const before = loss === null ? LATEST : new Map(loss.partitions.map(({ partition, end }) => [partition, end]));
      const partitions = topic.partitions.map((row) => row.partition);
      return {
        topic: topic.name,
        log_start: Object.fromEntries(await deleteRecords(admin, topic, partitions, before)),
      };
    },
  });
};
