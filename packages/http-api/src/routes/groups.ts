/** Groups: list, describe, lag, offsets (read, set, reset, delete), deletion. Members are in group-members.ts. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { compareText, objectOf } from "@vitrine/core";
import { type Alternative, requestText, PAGES } from "@vitrine/http-server";
import type { FastifyRequest } from "fastify";
import {
  CommitOffsetsBody,
  CommitOffsetsReply,
  DeleteOffsetsReply,
  GroupDetail,
  GroupLagReply,
  GroupList,
  GroupOffsetsReply,
  type OffsetsByTopic,
  PartitionsByTopic,
  rejectAs,
  rejectRequest,
  ResetOffsetsBody,
  ResetOffsetsReply,
  SkipRecordBody,
  SkipRecordReply,
  withSideEffects,
  WouldDeleteGroup,
} from "@vitrine/api";
import Type from "typebox";
import type { Static } from "typebox";
import { authorizeTopics, onGroup } from "../access/permissions.ts";
import { type Admin, type Committed, fail, findTopic, type OffsetToCommit, unknownGroup } from "@vitrine/kafka-client";
import {
  asOffsets,
  deleteOffsets,
  existingOffsets,
  groupDetail,
  groupLag,
  groupSummaries,
  resetOffsets,
  skipRecord,
} from "@vitrine/operations";
import { isNotModified } from "../http/etag.ts";
import type { MemberSessions } from "../groups/member-sessions.ts";
import { resetSelection, resetTarget } from "../groups/reset-target.ts";
import { describeAnyGroup, explainShareGroups, shareGroupDetail } from "../groups/share-groups.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../http/if-match.ts";
import { querySchema } from "../http/query.ts";
import { CoordinatorListQuery, page, pageOf } from "./page.ts";
import { optionalBody, DryRunQuery, replies } from "./schemas.ts";

export const GroupParams = Type.Object({
  group: Type.String({ maxLength: 1_000, description: "the group id (group.id), percent-encoded if necessary" }),
});

const ListGroupsQuery = querySchema({
  ...CoordinatorListQuery.properties,
  prefix: Type.String({ maxLength: 1_000 }),
  state: Type.String({
    enum: ["Empty", "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling", "Stable"],
    description: "filter by state",
  }),
});
const DeleteQuery = querySchema({
  missing_ok: Type.Boolean({ description: "return 204 even if the group does not exist" }),
});

const OffsetsQuery = querySchema({
  stable: Type.Boolean({
    description: "wait a few seconds for offsets pending in an open transaction, then return 503",
  }),
});

type Group = { Params: Static<typeof GroupParams> };

export const groupRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  app.setErrorHandler(explainShareGroups);

  app.get("/groups", {
    schema: {
      tags: ["groups"],
      operationId: "listGroups",
      summary: "List consumer groups and share groups by id",
      querystring: ListGroupsQuery,
      response: replies({ 200: GroupList }, [422, 503]),
    },
    config: { permission: { checkedBy: "includes only the groups that the caller may DESCRIBE" }, openTo: PAGES },
    async handler(request, reply) {
      const { admin } = request;
      const { prefix = "", state } = request.query;
      const listed = await admin.listGroups();
      // With DESCRIBE on the cluster, the brokers list every group but describe only the visible ones.
      const { visibility } = request.engine;
      const wanted = listed.groups
        .filter((row) => visibility?.canSee("group", row.group) !== false)
        .filter((row) => row.group.startsWith(prefix) && (state === undefined || row.state === state));
      const { data } = pageOf(wanted, (row) => row.group, request.query);
      const rows = new Map((await groupSummaries(admin, data)).map((row) => [row.group, row]));
      const all = wanted.map((row) => rows.get(row.group) ?? { group: row.group });
      return page(request, reply, all, (row) => row.group, { unavailable: listed.unavailable });
    },
  });

  app.get("/groups/:group", {
    schema: {
      tags: ["groups"],
      operationId: "describeGroup",
      summary: "Describe a group: state, members, assignment, coordinator and total lag",
      params: GroupParams,
      response: replies({ 200: GroupDetail }, [404, 422, 503]),
    },
    config: { permission: onGroup("DESCRIBE"), openTo: PAGES },
    async handler(request) {
      const { admin } = request;
      const group = await describeAnyGroup(admin, request.params.group);
      if (group.type === "share") return shareGroupDetail(admin, group);
      const { lag } = await groupLag(admin, group, request.services.times, Date.now, context);
      return { ...groupDetail(group), lag };
    },
  });

  app.get("/groups/:group/lag", {
    schema: {
      tags: ["groups"],
      operationId: "groupLag",
      summary: "Get consumer lag per partition, in offsets and seconds",
      params: GroupParams,
      response: replies({ 200: GroupLagReply }, [404, 409, 422, 503]),
    },
    config: { permission: onGroup("DESCRIBE"), openTo: PAGES },
    handler: async ({ admin, params, services }) =>
      groupLag(admin, await admin.describeGroup(params.group), services.times, Date.now, context),
  });

  app.get("/groups/:group/offsets", {
    schema: {
      tags: ["groups"],
      operationId: "groupOffsets",
      summary: "Get committed offsets; `offsets` has the format that PUT accepts, and the ETag is for If-Match",
      params: GroupParams,
      querystring: OffsetsQuery,
      response: replies({ 200: GroupOffsetsReply }, [404, 409, 422, 503]),
    },
    config: { permission: onGroup("DESCRIBE"), openTo: PAGES },
    async handler(request, reply) {
      const { admin } = request;
      const { group } = request.params;
      const committed = await (request.query.stable === true
        ? admin.fetchStableOffsets(group)
        : admin.fetchOffsets(group));
      if (committed.length === 0) await admin.describeGroup(group);
      reply.headers({ etag: offsetsTag(committed), "cache-control": "no-cache" });
      if (isNotModified(request, reply)) return reply.code(304).send();
      const data = committed.map((row) => ({
        topic: row.topic,
        partition: row.partition,
        offset: row.offset,
        leader_epoch: row.leaderEpoch < 0 ? null : row.leaderEpoch,
        metadata: row.metadata,
      }));
      return { group, offsets: asOffsets(committed), data };
    },
  });

  app.put("/groups/:group/offsets", {
    schema: {
      tags: ["groups"],
      operationId: "commitOffsets",
      summary: "Commit offsets for an empty group, or for partitions of a member hosted by this process",
      description:
        "As in Kafka, only its members can commit offsets for an active group. If a partition belongs to a member " +
        "that this process hosts, the commit is made as that member. A group that does not exist is created.",
      params: GroupParams,
      headers: IfMatchHeaders,
      body: CommitOffsetsBody,
      response: replies({ 200: CommitOffsetsReply }, [400, 404, 409, 412, 415, 422, 503]),
    },
    config: { permission: onGroup("READ"), audit: "none", kafkaRequest: "OffsetCommit" },
    async handler(request) {
      const { admin } = request;
      const { group } = request.params;
      const offsets = await offsetsOf(request, request.body);
      await checkOffsets(request);
      return { group, committed: await commitOffsets(admin, group, offsets, request.services.sessions) };
    },
  });

  app.post("/groups/:group/offsets/reset", {
    schema: {
      tags: ["groups"],
      operationId: "resetOffsets",
      summary: "Reset an empty group's offsets to earliest, latest, an offset or a time, or shift them",
      description: "dry_run=1 returns the plan and an ETag; with If-Match, the reset fails if the offsets changed.",
      params: GroupParams,
      headers: IfMatchHeaders,
      querystring: DryRunQuery,
      body: ResetOffsetsBody,
      response: replies({ 200: ResetOffsetsReply }, [400, 404, 409, 412, 415, 422, 503]),
    },
    config: { permission: onGroup("READ"), audit: "detailed" },
    async handler(request, reply) {
      const { body } = request;
      const { group } = request.params;
      const selection = resetSelection(body);
      authorizeTopics(request.identity, "READ", [
        ...(selection.topics ?? []),
        ...Object.keys(selection.partitions ?? {}),
      ]);
      const dryRun = request.query.dry_run === true;
      const { partitions, committed } = await resetOffsets(request.admin, group, selection, {
        target: resetTarget(body, Date.now()),
        dryRun,
        precondition: request.headers["if-match"] === undefined ? null : (offsets) => checkOffsetsTag(request, offsets),
      });
      const etag = offsetsTag(committed);
      reply.header("etag", etag);
      return { group, dry_run: dryRun, etag, partitions };
    },
  });

  app.post("/groups/:group/offsets/skip", {
    schema: {
      tags: ["groups"],
      operationId: "skipRecord",
      summary: "Move a group past a record, unless its offset has moved",
      params: GroupParams,
      querystring: DryRunQuery,
      body: SkipRecordBody,
      response: replies({ 200: SkipRecordReply }, [400, 404, 409, 415, 422, 503]),
    },
    config: { permission: onGroup("READ"), audit: "detailed" },
    async handler(request) {
      const { body } = request;
      authorizeTopics(request.identity, "READ", [body.topic]);
      return skipRecord(request.admin, request.params.group, body, request.query.dry_run === true);
    },
  });

  app.delete("/groups/:group/offsets", {
    schema: {
      tags: ["groups"],
      operationId: "deleteOffsets",
      summary: "Delete committed offsets: partitions by topic, [] for a whole topic, or no body for all",
      params: GroupParams,
      headers: IfMatchHeaders,
      ...optionalBody(PartitionsByTopic),
      response: replies({ 200: DeleteOffsetsReply }, [400, 404, 409, 412, 415, 422, 503]),
    },
    config: { permission: onGroup("DELETE"), audit: "detailed" },
    async handler(request) {
      const { body } = request;
      authorizeTopics(request.identity, "READ", Object.keys(body));
      const { group } = request.params;
      await checkOffsets(request);
      return { group, deleted: await deleteOffsets(request.admin, group, body) };
    },
  });

  app.delete("/groups/:group", {
    schema: {
      tags: ["groups"],
      operationId: "deleteGroup",
      summary: "Delete an empty group and its offsets",
      params: GroupParams,
      headers: IfMatchHeaders,
      querystring: querySchema({ ...DeleteQuery.properties, ...DryRunQuery.properties }),
      response: replies({ 200: WouldDeleteGroup, 204: Type.Null() }, [404, 409, 412, 422, 503]),
    },
    config: { permission: onGroup("DELETE"), narrower: [offsetsOfTopic], audit: "detailed" },
    async handler(request, reply) {
      const { admin } = request;
      const { group: name } = request.params;
      await checkOffsets(request);
      if (request.query.dry_run === true) {
        const { members } = await admin.describeGroup(name);
        const committed = await admin.fetchOffsets(name);
        return { group: name, etag: offsetsTag(committed), members: members.length, partitions: committed.length };
      }
      if (await admin.deleteGroup(name))
        admin.engine.noteAction("delete-groups", [{ of: "group", name, field: "group", before: "empty", after: null }]);
      else if (request.query.missing_ok !== true) fail(unknownGroup(name));
      return reply.code(204).send();
    },
  });
};

/** For `{"topic":"orders"}` or `{"topic":"orders","partition":0}` in a request that deletes the whole group. */
function offsetsOfTopic(...[fields, { params }, root]: Parameters<Alternative>): string | null {
  const { topic, partition, ...others } = objectOf(fields);
  const partitions = partition === undefined ? [] : [partition];
  if (typeof topic !== "string" || !partitions.every(Number.isInteger) || Object.keys(others).length > 0) return null;
  const path = `${root}/groups/${encodeURIComponent((params as { group: string }).group)}/offsets`;
  return `to delete only some offsets, name them. ${requestText("DELETE", path, objectOf([[topic, partitions]]))}`;
}

/** Validates a commit body against the topic metadata. */
export async function offsetsOf(
  { engine, identity }: FastifyRequest,
  body: CommitOffsetsBody,
): Promise<OffsetToCommit[]> {
  authorizeTopics(identity, "READ", Object.keys(body));
  const offsets: OffsetToCommit[] = [];
  for (const [name, partitions] of Object.entries(body)) {
    const topic = await findTopic(engine, name);
    for (const [text, value] of Object.entries(partitions)) {
      const partition = Number(text);
      if (topic.partitions[partition] === undefined)
        rejectAs("UNKNOWN_TOPIC_OR_PARTITION", `${name} has no partition ${text}`, {
          topic: name,
          partition,
          retriable: false,
          hint: `its partitions are 0 to ${topic.partitions.length - 1}`,
        });
      const at = typeof value === "number" ? { offset: value } : value;
      const { offset, metadata = "", leader_epoch = -1 } = at;
      offsets.push({ topic: name, partition, offset, leaderEpoch: leader_epoch, metadata });
    }
  }
  if (offsets.length === 0)
    rejectRequest(
      "invalid-body",
      'the body contains no offsets: {"orders":{"0":3}} commits offset 3 for partition 0 of orders',
    );
  return offsets;
}

/** Commits each offset as the local member that owns its partition, or otherwise without a member id. */
async function commitOffsets(
  admin: Admin,
  group: string,
  offsets: readonly OffsetToCommit[],
  sessions: MemberSessions,
): Promise<OffsetsByTopic> {
  const owners = [...Map.groupBy(offsets, (row) => sessions.ownerOf(group, row))];
  for (const [index, [owner, rows]] of owners.entries()) {
    const commit = owner === null ? admin.alterOffsets(group, rows) : owner.commitAsOwner(rows);
    await withSideEffects<unknown>(index > 0 ? "applied" : "none", commit);
  }
  return asOffsets(offsets);
}

/** The ETag of a group's committed offsets. */
function offsetsTag(committed: readonly Committed[]): string {
  const rows = committed.map((row) => [row.topic, row.partition, row.offset, row.leaderEpoch, row.metadata] as const);
  return tagOf(rows.toSorted((a, b) => compareText(a[0], b[0]) || a[1] - b[1]));
}

/** Fails with 412 unless If-Match has the tag of these offsets; null stands for a group that does not exist. */
function checkOffsetsTag(request: FastifyRequest<Group>, committed: readonly Committed[] | null): void {
  checkIfMatch(request, committed && offsetsTag(committed), `the offsets of group ${request.params.group}`);
}

async function checkOffsets(request: FastifyRequest<Group>): Promise<void> {
  if (request.headers["if-match"] === undefined) return;
  checkOffsetsTag(request, await existingOffsets(request.admin, request.params.group));
}
