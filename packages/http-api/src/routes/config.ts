/**
 * Topic configuration: lists all settings with their source, and applies changes immediately (IncrementalAlterConfigs,
 * KIP-339).
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { compareText, isCompactOnly, SCHEMAS_POLICY_MESSAGE } from "@vitrine/core";
import type { FastifyReply, FastifyRequest } from "fastify";
import {
  type ConfigEntry,
  ConfigList,
  PatchConfigBody,
  rejectRequest,
  withSideEffects,
  WouldChangeConfig,
} from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import { Admin, findTopic } from "@vitrine/kafka-client";
import { affectedReaders } from "@vitrine/monitoring";
import { alterTopicConfig, configEntries, wouldDelete } from "@vitrine/operations";
import { onCluster, onTopic } from "../access/permissions.ts";
import { readFlow } from "./read-flow.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import { AtQuery, contextAt, topicAt } from "../reading/past/cluster-at.ts";
import { querySchema } from "../http/query.ts";
import { checkHoldsNoSchemas } from "../schemas/protect-schemas.ts";
import { NodeParams } from "./brokers.ts";
import { checkMaxRecords, MaxRecordsQuery } from "./deletion-conditions.ts";
import { ListQuery, page } from "./page.ts";
import { TopicParams, replies } from "./schemas.ts";

const ConfigQuery = querySchema({
  ...ListQuery.properties,
  set: Type.Boolean({ description: "only settings that differ from the default" }),
});
const PatchQuery = querySchema({
  dry_run: Type.Boolean({
    description: "validate without applying, and report what would be deleted and who reads it",
  }),
  ...MaxRecordsQuery,
});

const TopicConfigQuery = querySchema({ ...ConfigQuery.properties, ...AtQuery });

export const configRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.get("/topics/:topic/config", {
    schema: {
      tags: ["topics"],
      operationId: "describeTopicConfig",
      summary: "List a topic's settings with value, source and description",
      params: TopicParams,
      querystring: TopicConfigQuery,
      response: replies({ 200: ConfigList }, [404, 410, 422, 503, 504]),
    },
    config: { permission: onTopic("DESCRIBE_CONFIGS") },
    async handler(request, reply) {
      const atContext = contextAt(request.context, request.query.at);
      const topic = await topicAt(atContext, request.params.topic, request.query.at);
      const rows = await configEntries(new Admin(atContext.engine), { type: "topic", name: topic.name });
      // The tag is for If-Match. It does not cover inherited values, so a 304 could hide a changed default.
      reply.header("etag", configTag(topic));
      return sendConfigs(request, reply, rows);
    },
  });

  app.get("/brokers/:id/config", {
    schema: {
      tags: ["cluster"],
      operationId: "describeBrokerConfig",
      summary: "List a broker's settings with value, source and description",
      params: NodeParams,
      querystring: ConfigQuery,
      response: replies({ 200: ConfigList }, [404, 422, 503, 504]),
    },
    config: { permission: onCluster("DESCRIBE_CONFIGS"), describesCluster: true },
    async handler(request, reply) {
      const rows = await configEntries(request.admin, { type: "broker", name: String(request.params.id) });
      return sendConfigs(request, reply, rows);
    },
  });

  app.patch("/topics/:topic/config", {
    schema: {
      tags: ["topics"],
      operationId: "alterTopicConfig",
      summary: "Change settings; null restores a setting's default",
      description:
        "Send the ETag from GET .../config as If-Match to apply only if the topic's overrides are unchanged.",
      params: TopicParams,
      headers: IfMatchHeaders,
      querystring: PatchQuery,
      body: PatchConfigBody,
      response: replies({ 200: Type.Union([ConfigList, WouldChangeConfig]) }, [400, 404, 412, 415, 422, 503, 504]),
    },
    config: { permission: onTopic("ALTER_CONFIGS"), audit: "detailed" },
    async handler(request, reply) {
      const { engine, admin } = request;
      const topic = await findTopic(engine, request.params.topic);
      const { body } = request;
      const changes = Object.entries(body).map(
        ([name, value]) => [name, value === null ? null : String(value)] as const,
      );
      if (changes.length === 0) rejectRequest("no-change", "the body contains no settings");
      const validateOnly = request.query.dry_run === true;
      checkIfMatch(request, configTag(topic), `the settings of topic ${topic.name}`);
      if (changes.some(([name, value]) => name === "cleanup.policy" && !isCompactOnly(value)))
        await checkHoldsNoSchemas(request.context, topic.name, SCHEMAS_POLICY_MESSAGE);
      const { max_records: maxRecords } = request.query;
      if (maxRecords !== undefined) {
        // The leaders cannot count for an invalid value.
        await alterTopicConfig(admin, topic.name, changes, true);
        const found = await wouldDelete(admin, topic, changes);
        if (found !== null) checkMaxRecords(topic.name, found.loss, maxRecords);
      }
      await alterTopicConfig(admin, topic.name, changes, validateOnly);
      if (validateOnly) {
        const found = await wouldDelete(admin, topic, changes);
        return reply.send({
          topic: topic.name,
          would_change: Object.fromEntries(changes),
          would_delete: found?.loss ?? null,
          etag: configTag(topic),
          ...(found !== null &&
            "live" in request && { affected: affectedReaders(await readFlow(request), topic.name, found) }),
        });
      }
      const rows = await withSideEffects("applied", configEntries(admin, { type: "topic", name: topic.name }));
      reply.header("etag", configTag(await withSideEffects("applied", findTopic(engine, topic.name))));
      const names = new Set(changes.map(([name]) => name));
      return page(
        request,
        reply,
        rows.filter((row) => names.has(row.name)),
        (row) => row.name,
      );
    },
  });
};

function sendConfigs(
  request: FastifyRequest<{ Querystring: { set?: boolean } }>,
  reply: FastifyReply,
  rows: readonly ConfigEntry[],
) {
  const shown = request.query.set === true ? rows.filter((row) => !row.default) : rows;
  return page(request, reply, shown, (row) => row.name);
}

/** The entity tag of a topic's config overrides. It changes when the topic is recreated. */
function configTag({ topicId, config }: TopicInfo): string {
  return tagOf([topicId, ...[...config].toSorted(([a], [b]) => compareText(a, b))]);
}
