/** Routes for partition reassignment and preferred leader election. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  CancelledReassignments,
  ElectionReply,
  OngoingReassignments,
  ReassignBody,
  ReassignmentPlan,
  rejectAs,
} from "@vitrine/api";
import Type from "typebox";
import type { Static } from "typebox";
import { onCluster } from "../access/permissions.ts";
import { findTopic, findTopicWith } from "@vitrine/kafka-client";
import { moveLeader } from "@vitrine/operations";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { checkPlan, withPlanTag } from "./plan-condition.ts";
import { DryRunQuery, PartitionParams, replies } from "./schemas.ts";

const ScopeQuery = querySchema({
  topic: Type.String({ description: "only this topic" }),
  partition: Type.Integer({ minimum: 0, maximum: 2_147_483_647, description: "only this partition of the topic" }),
});

const ElectionQuery = querySchema({ ...ScopeQuery.properties, ...DryRunQuery.properties });

export const reassignmentRoutes: FastifyPluginAsyncTypebox = async (app) => {
  app.post("/reassignments", {
    schema: {
      tags: ["cluster"],
      operationId: "reassignPartitions",
      summary: "Reassign partitions to other brokers, or change their replication factor",
      description:
        "With dry_run=1, the response is a plan: the moves, the bytes to copy, each broker's load before and " +
        "after, and the risks. The plan can be sent back as the body, and Kafka's tools accept it as a " +
        "reassignment file.",
      headers: IfMatchHeaders,
      querystring: DryRunQuery,
      body: ReassignBody,
      response: replies({ 200: ReassignmentPlan, 202: ReassignmentPlan }, [400, 404, 409, 412, 415, 422, 503, 504]),
    },
    config: { permission: onCluster("ALTER"), audit: "detailed" },
    async handler(request, reply) {
      const { body } = request;
      reply.header("cache-control", "no-store");
      const { reassignments } = request.services;
      if (request.query.dry_run === true) return reply.send(withPlanTag(await reassignments.plan(body)));
      await checkPlan(request, () => reassignments.plan(body));
      const plan = await reassignments.start(body, request.admin);
      if (plan.partitions.length > 0) reply.code(202).header("location", "/v1/reassignments");
      return reply.send(plan);
    },
  });

  app.get("/reassignments", {
    schema: {
      tags: ["cluster"],
      operationId: "listReassignments",
      summary: "List reassignments in progress, with remaining bytes, rate and estimated time",
      response: replies({ 200: OngoingReassignments }, [503, 504]),
    },
    config: { permission: onCluster("DESCRIBE"), describesCluster: true },
    handler: async (request, reply) =>
      reply.header("cache-control", "no-store").send(await request.services.reassignments.progress()),
  });

  app.delete("/reassignments", {
    schema: {
      tags: ["cluster"],
      operationId: "cancelReassignments",
      summary: "Cancel reassignments; partitions keep their original replicas",
      querystring: querySchema({
        ...ScopeQuery.properties,
        force: ReassignBody.properties.force,
        max_partitions: Type.Integer({ minimum: 0, description: "412 if it would cancel more" }),
      }),
      response: replies({ 200: CancelledReassignments }, [404, 409, 412, 422, 503, 504]),
    },
    config: { permission: onCluster("ALTER"), deletesNoData: true, audit: "detailed" },
    async handler(request) {
      await scopeOf(request.engine, request.query);
      const { max_partitions: partitionsMax = Infinity, ...scope } = request.query;
      return request.services.reassignments.cancel({ ...scope, partitionsMax }, request.admin);
    },
  });

  app.post("/topics/:topic/partitions/:partition/leader", {
    schema: {
      tags: ["cluster"],
      operationId: "moveLeader",
      summary: "Make another in-sync replica the partition's leader and its preferred leader",
      params: PartitionParams,
      querystring: querySchema({
        broker: Type.Integer({ minimum: 0, maximum: 2_147_483_647, description: "default: the next in-sync replica" }),
      }),
      response: replies(
        { 200: Type.Object({ leader: Type.Integer(), previous_leader: Type.Integer() }) },
        [404, 409, 422, 503, 504],
      ),
    },
    config: { permission: onCluster("ALTER"), skipsBodyGuard: true, audit: "detailed" },
    handler: ({ admin, params, query }) => moveLeader(admin, params, query.broker),
  });

  app.post("/elections", {
    schema: {
      tags: ["cluster"],
      operationId: "electPreferredLeaders",
      summary: "Elect preferred leaders (the first replica of each partition)",
      headers: IfMatchHeaders,
      querystring: ElectionQuery,
      response: replies({ 200: ElectionReply }, [404, 412, 422, 503, 504]),
    },
    config: { permission: onCluster("ALTER"), deletesNoData: true, audit: "detailed", skipsMetadataReload: true },
    async handler(request) {
      const { partition, dry_run: validateOnly = false } = request.query;
      await request.admin.reloadMetadata(request.query.topic === undefined ? null : [request.query.topic]);
      const topics = [...(await scopeOf(request.engine, request.query))];
      if (validateOnly || request.headers["if-match"] !== undefined) {
        const plan = await request.admin.electPreferredLeaders(topics, { partition, validateOnly: true });
        const etag = tagOf(plan.elected.map((change) => JSON.stringify(change)).toSorted());
        checkIfMatch(request, etag, "the leaders to elect");
        if (validateOnly) return { ...plan, etag };
      }
      return request.admin.electPreferredLeaders(topics, { partition, validateOnly });
    },
  });
};

/** The topics that the query selects. */
async function scopeOf(engine: Engine, { topic: name, partition }: Static<typeof ScopeQuery>) {
  if (name === undefined) {
    if (partition !== undefined) rejectAs("INVALID_REQUEST", "the partition parameter requires the topic parameter");
    return engine.topics();
  }
  const topic = await (partition === undefined ? findTopic(engine, name) : findTopicWith(engine, name, partition));
  return [topic];
}
