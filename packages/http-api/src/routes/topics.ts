/** Topic routes: create, list, describe, add partitions and delete. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  countTopics,
  CreateTopicBody,
  LeaderEpochsList,
  PatchTopicBody,
  rejectAs,
  rejectRequest,
  replicationFactorOf,
  TopicDetail,
  TopicList,
  withSideEffects,
  WouldDeleteRecords,
} from "@vitrine/api";
import type { PartitionDetail, TopicSummary } from "@vitrine/api";
import { isInternalTopic, SCHEMAS_DELETION_MESSAGE } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { KEY_LIMITED_PAGES } from "@vitrine/http-server";
import Type from "typebox";
import { Admin, checkName, findTopic, unknownTopic } from "@vitrine/kafka-client";
import { discardedWritesOf, leaderEpochs, logBounds, putTopic } from "@vitrine/operations";
import { authorize, authorizeOnTopicOrCluster, onTopic, VISIBLE_TOPICS } from "../access/permissions.ts";
import type { RequestContext } from "../options.ts";
import { AtQuery, contextAt, topicAt } from "../reading/past/cluster-at.ts";
import { IfMatchHeaders } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { listedPartitions } from "../reading/records/read-options.ts";
import { checkHoldsNoSchemas } from "../schemas/protect-schemas.ts";
import { checkMaxRecords, checkSameTopic, MaxRecordsQuery, wouldDeleteAll } from "./deletion-conditions.ts";
import { NARROWER_DELETES } from "./narrower-deletes.ts";
import { ListQuery, page } from "./page.ts";
import { DryRunQuery, TopicParams, optionalBody, replies } from "./schemas.ts";

/** Responses for `dry_run=1`. */
const WouldCreate = Type.Object({ topic: Type.String(), would_create: Type.Boolean() });
const WouldHave = Type.Object({ topic: Type.String(), would_have: Type.Integer({ description: "partitions" }) });
const ChangeQuery = querySchema({ dry_run: Type.Boolean({ description: "validate without applying" }) });
const DeleteQuery = querySchema({
  missing_ok: Type.Boolean({ description: "return 204 even if the topic does not exist" }),
  force: Type.Boolean({ description: "delete _schemas even though it holds schemas" }),
  ...DryRunQuery.properties,
  ...MaxRecordsQuery,
});
const ListTopicsQuery = querySchema({
  ...ListQuery.properties,
  prefix: Type.String({ maxLength: 249 }),
  internal: Type.Boolean({ description: "include internal topics" }),
  ...AtQuery,
});
const PointInTimeQuery = querySchema(AtQuery);

const EpochsQuery = querySchema({
  partitions: Type.String({
    pattern: "^\\d{1,10}(,\\d{1,10})*$",
    errorMessage: "must be comma-separated partition numbers",
    description: "only these partitions, for example 0,2; default all",
  }),
  last: Type.Integer({ minimum: 1, maximum: 50, description: "maximum number of epochs per partition; default 10" }),
});
const EPOCHS_DEFAULT = 10;

export const topicRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const detailOf = async (caller: RequestContext, name: string, newFrom: number) =>
    describe(caller, await findTopic(caller.engine, name), newFrom);

  app.put("/topics/:topic", {
    schema: {
      tags: ["topics"],
      operationId: "createTopic",
      summary: "Create a topic, or verify that the existing topic matches",
      params: TopicParams,
      headers: Type.Object({ "if-none-match": Type.Optional(Type.String({ description: "*: 412 if it exists" })) }),
      querystring: ChangeQuery,
      ...optionalBody(CreateTopicBody),
      response: replies(
        { 200: Type.Union([TopicDetail, WouldCreate]), 201: TopicDetail },
        [400, 409, 412, 415, 422, 503, 504],
      ),
    },
    config: {
      permission: { checkedBy: "needs CREATE on the topic or the cluster, and DESCRIBE on the topic" },
      audit: "detailed",
    },
    async handler(request, reply) {
      const name = request.params.topic;
      authorizeOnTopicOrCluster(request.identity, "CREATE", name);
      authorize(request.identity, "DESCRIBE", "TOPIC", [name]);
      checkName(name);
      const { body } = request;
      if (body.assignments !== undefined && (body.partitions !== undefined || body.replication !== undefined))
        rejectAs(
          "INVALID_REQUEST",
          "assignments cannot be combined with partitions or replication, because it determines both",
        );
      const dryRun = request.query.dry_run === true;
      const created = await putTopic(request.admin, name, body, dryRun);
      if (!created && request.headers["if-none-match"] === "*")
        rejectRequest("precondition-failed", `topic ${name} already exists`);
      if (dryRun) return reply.send({ topic: name, would_create: created });
      if (created) await request.admin.awaitCachedTopic({ name, partitions: 1 });
      if (created) reply.code(201).header("location", `/v1/topics/${name}`);
      return reply.send(
        await withSideEffects(created ? "applied" : "none", detailOf(request.context, name, created ? 0 : Infinity)),
      );
    },
  });

  app.get("/topics", {
    schema: {
      tags: ["topics"],
      operationId: "listTopics",
      summary: "List topics by name",
      querystring: ListTopicsQuery,
      response: replies({ 200: TopicList }, [410, 422, 503]),
    },
    config: { permission: VISIBLE_TOPICS, openTo: KEY_LIMITED_PAGES },
    handler(request, reply) {
      const { prefix = "", internal = false } = request.query;
      const { engine, unavailableNodes } = contextAt(request.context, request.query.at);
      const unavailable = unavailableNodes.read();
      const rows = [...engine.topics()]
        .filter((topic) => (internal || !topic.internal) && topic.name.startsWith(prefix))
        .map((topic) => summary(topic, unavailable));
      return page(request, reply, rows, (row) => row.name);
    },
  });

  app.get("/topics/:topic", {
    schema: {
      tags: ["topics"],
      operationId: "describeTopic",
      summary: "Describe a topic: partitions, leaders, in-sync replicas, epochs, offsets and configuration",
      params: TopicParams,
      querystring: PointInTimeQuery,
      response: replies({ 200: TopicDetail }, [404, 410, 422, 503]),
    },
    config: { permission: onTopic("DESCRIBE"), openTo: KEY_LIMITED_PAGES },
    async handler(request) {
      const { at } = request.query;
      const atContext = contextAt(request.context, at);
      return describe(atContext, await topicAt(atContext, request.params.topic, at));
    },
  });

  app.get("/topics/:topic/epochs", {
    schema: {
      tags: ["topics"],
      operationId: "listLeaderEpochs",
      summary: "List each partition's leader epochs and their start offsets",
      params: TopicParams,
      querystring: EpochsQuery,
      response: replies({ 200: LeaderEpochsList }, [404, 422]),
    },
    config: { permission: onTopic("DESCRIBE") },
    async handler(request, reply) {
      const { engine } = request;
      const topic = await findTopic(engine, request.params.topic);
      const { partitions: listed, last = EPOCHS_DEFAULT } = request.query;
      const partitions = listedPartitions(topic, listed);
      reply.header("cache-control", "no-store");
      return { data: await leaderEpochs(request.admin, topic, { partitions, last }), next: null };
    },
  });

  app.patch("/topics/:topic", {
    schema: {
      tags: ["topics"],
      operationId: "growTopic",
      summary: "Add partitions; the count can only increase, and keys may then map to different partitions",
      params: TopicParams,
      querystring: ChangeQuery,
      body: PatchTopicBody,
      response: replies({ 200: Type.Union([TopicDetail, WouldHave]) }, [400, 404, 415, 422, 503, 504]),
    },
    config: { permission: onTopic("ALTER"), audit: "detailed" },
    async handler(request, reply) {
      const { engine } = request;
      const topic = await findTopic(engine, request.params.topic);
      const { partitions } = request.body;
      const validateOnly = request.query.dry_run === true;
      const isChanged = partitions !== topic.partitions.length;
      if (isChanged) await request.admin.createPartitions(topic.name, partitions, { validateOnly });
      if (validateOnly) return reply.send({ topic: topic.name, would_have: partitions });
      if (isChanged) await request.admin.awaitCachedTopic({ name: topic.name, partitions });
      return reply.send(
        await withSideEffects(
          isChanged ? "applied" : "none",
          detailOf(request.context, topic.name, topic.partitions.length),
        ),
      );
    },
  });

  app.delete("/topics/:topic", {
    schema: {
      tags: ["topics"],
      operationId: "deleteTopic",
      summary: "Delete a topic with all its records",
      params: TopicParams,
      headers: IfMatchHeaders,
      querystring: DeleteQuery,
      response: replies({ 200: WouldDeleteRecords, 204: Type.Null() }, [403, 404, 412, 422, 503, 504]),
    },
    config: {
      permission: { checkedBy: "needs DELETE on the topic or the cluster" },
      narrower: NARROWER_DELETES,
      audit: "detailed",
    },
    async handler(request, reply) {
      const { engine } = request;
      const name = request.params.topic;
      authorizeOnTopicOrCluster(request.identity, "DELETE", name);
      checkName(name);
      if (isInternalTopic(name))
        rejectAs("TOPIC_AUTHORIZATION_FAILED", `${name} is an internal topic and cannot be deleted`, { topic: name });
      const force =
        request.query.force === true || (await checkHoldsNoSchemas(request.context, name, SCHEMAS_DELETION_MESSAGE));
      const { dry_run: dryRun = false, max_records: maxRecords } = request.query;
      if (dryRun || maxRecords !== undefined || request.headers["if-match"] !== undefined) {
        authorize(request.identity, "DESCRIBE", "TOPIC", [name]);
        const topic = await findTopic(engine, name);
        checkSameTopic(request, topic);
        const loss = await wouldDeleteAll(request.admin, topic);
        if (maxRecords !== undefined) checkMaxRecords(name, loss, maxRecords);
        if (dryRun) return reply.send(loss);
      }
      const isDeleted = await request.admin.deleteTopic(name, { force });
      if (!isDeleted && request.query.missing_ok !== true) unknownTopic(engine, name);
      // A leader that still has the topic would acknowledge the caller's next write, and then delete it.
      if (isDeleted) await request.admin.awaitPropagation({ name, partitions: 0 });
      return reply.code(204).send();
    },
  });
};

function summary(topic: TopicInfo, unavailable: ReadonlySet<number>): TopicSummary {
  const counts = countTopics([topic], unavailable);
  return {
    name: topic.name,
    topic_id: topic.topicId,
    internal: topic.internal,
    partitions: topic.partitions.length,
    replication: replicationFactorOf(topic.partitions[0]),
    min_isr: topic.minInsyncReplicas,
    under_replicated: counts.underReplicated,
    leaderless: counts.offline,
  };
}

const OFFSETS_MS = 1_000;

/**
 * This many of a request's newly created partitions are queried, so that their leaders know them when the
 * response arrives. The others are reported as empty, because querying thousands would delay writes to other topics.
 */
const NEW_PARTITIONS_QUERIED = 100;
const EMPTY_LOG = { logStart: 0, end: 0 };

/** `newFrom`: the first partition that this request created. */
async function describe(
  { engine, compactionOf, damageOf, lastWriteOf }: RequestContext,
  topic: TopicInfo,
  newFrom = Infinity,
): Promise<TopicDetail> {
  const queried = topic.partitions.slice(0, newFrom + NEW_PARTITIONS_QUERIED).map((row) => row.partition);
  const bounds = await logBounds(new Admin(engine), topic, queried, OFFSETS_MS);
  const damage = damageOf(topic.name);
  const discarded = discardedWritesOf(engine, topic);
  const lastWriteMs = lastWriteOf(topic.name);
  return {
    name: topic.name,
    topic_id: topic.topicId,
    internal: topic.internal,
    replication: replicationFactorOf(topic.partitions[0]),
    partitions: topic.partitions.map((row): PartitionDetail => ({
      partition: row.partition,
      leader: row.leader,
      leader_epoch: row.leaderEpoch,
      partition_epoch: row.partitionEpoch,
      replicas: [...row.replicas],
      isr: [...row.isr],
      elr: [...row.elr],
      ...(row.adding && { adding: [...row.adding] }),
      log_start: (bounds.get(row.partition) ?? EMPTY_LOG).logStart,
      high_watermark: (bounds.get(row.partition) ?? EMPTY_LOG).end,
    })),
    config: engine.visibility?.canSee("topic-config", topic.name) === false ? {} : Object.fromEntries(topic.config),
    compaction: compactionOf(topic.name),
    ...(lastWriteMs !== null && { last_write_ms: lastWriteMs }),
    ...(damage.length > 0 && { damage }),
    ...(discarded.length > 0 && { discarded }),
  };
}
