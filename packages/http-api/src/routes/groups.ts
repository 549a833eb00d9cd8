/** Groups: list, describe, lag, offsets (read, set, reset, delete), deletion. Members are in group-members.ts. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import {
  CommitOffsetsBody,
  CommitOffsetsReply,
  DeleteOffsetsReply,
  GroupDetail,
  GroupLagReply,
  GroupList,
  GroupOffsetsReply,
  httpProblem,
  kafkaProblem,
  type OffsetsByTopic,
  PartitionsByTopic,
  ResetOffsetsBody,
  ResetOffsetsReply,
} from "@vitrine/api";
import type { ActionChange } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import Type from "typebox";
import type { Static } from "typebox";
import { readJson } from "../body/read-json.ts";
import {
  fail,
  asOffsets,
  commitFromOutside,
  type OffsetToCommit,
  groupFailure,
  deleteGroup,
  deleteOffsets,
  type Committed,
  committedOffsets,
  describeGroup,
  findGroup,
  listGroups,
  offsetsOnceStable,
  summarize,
  findTopic,
} from "@vitrine/kafka-client";
import { groupLag } from "@vitrine/operations";
import { isNotModified } from "../etag.ts";
import type { MemberSessions } from "../groups/member-sessions.ts";
import { planReset, resetScope, resetTarget } from "../groups/reset-offsets.ts";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../if-match.ts";
import type { HttpContext } from "../options.ts";
import { ListQuery, page, pageOf } from "./page.ts";
import { bodies, replies } from "./schemas.ts";
import { refuse, withSideEffects } from "../problem-error.ts";
import { problemOf } from "../failure-problems.ts";

export const GroupParams = Type.Object({
  group: Type.String({ maxLength: 1_000, description: "the group id (group.id), percent-encoded if necessary" }),
});

const ListGroupsQuery = Type.Object(
  {
    ...ListQuery.properties,
    prefix: Type.Optional(Type.String({ maxLength: 1_000 })),
    state: Type.Optional(
      Type.String({
        enum: ["Empty", "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling", "Stable"],
        description: "filter by state",
      }),
    ),
  },
  { additionalProperties: false },
);
const DryRunQuery = Type.Object(
  { dry_run: Type.Optional(Type.Boolean({ description: "report the effect without applying it" })) },
  { additionalProperties: false },
);
const DeleteQuery = Type.Object(
  { missing_ok: Type.Optional(Type.Boolean({ description: "return 204 even if the group does not exist" })) },
  { additionalProperties: false },
);

const OffsetsQuery = Type.Object(
  {
    stable: Type.Optional(
      Type.Boolean({ description: "wait a few seconds for offsets pending in an open transaction, then return 503" }),
    ),
  },
  { additionalProperties: false },
);

type Group = { Params: Static<typeof GroupParams> };

export function groupRoutes(app: FastifyInstance, context: HttpContext): void {
  const idleMs = context.limits.closedBodyIdleMs;

  app.get<{ Querystring: Static<typeof ListGroupsQuery> }>(
    "/groups",
    {
      schema: {
        tags: ["groups"],
        operationId: "listGroups",
        summary: "List consumer groups by id",
        querystring: ListGroupsQuery,
        response: replies({ 200: GroupList }, [422]),
      },
    },
    async (request, reply) => {
      const { engine } = request;
      const { prefix = "", state } = request.query;
      const listed = await listGroups(engine);
      if (listed.unavailable.length > 0) reply.header("vitrine-unavailable", listed.unavailable.join(","));
      const wanted = listed.groups.filter(
        (row) => row.group.startsWith(prefix) && (state === undefined || row.state === state),
      );
      const { data } = pageOf(wanted, (row) => row.group, request.query);
      const rows = new Map((await summarize(engine, data)).map((row) => [row.group, row]));
      const all = wanted.map((row) => rows.get(row.group) ?? { group: row.group });
      return page(request, reply, all, (row) => row.group, request.query);
    },
  );

  app.get<Group>(
    "/groups/:group",
    {
      schema: {
        tags: ["groups"],
        operationId: "describeGroup",
        summary: "Describe a group: state, members, assignment, coordinator and total lag",
        params: GroupParams,
        response: replies({ 200: GroupDetail }, [404, 422, 503]),
      },
    },
    async (request) => {
      const { engine } = request;
      const group = await describeGroup(engine, request.params.group);
      const { lag } = await groupLag(engine, group, request.services.times, Date.now);
      return { ...group, lag };
    },
  );

  app.get<Group>(
    "/groups/:group/lag",
    {
      schema: {
        tags: ["groups"],
        operationId: "groupLag",
        summary: "Get consumer lag per partition, in records and seconds",
        params: GroupParams,
        response: replies({ 200: GroupLagReply }, [404, 422, 503]),
      },
    },
    async (request) =>
      groupLag(
        request.engine,
        await describeGroup(request.engine, request.params.group),
        request.services.times,
        Date.now,
      ),
  );

  app.get<Group & { Querystring: Static<typeof OffsetsQuery> }>(
    "/groups/:group/offsets",
    {
      schema: {
        tags: ["groups"],
        operationId: "groupOffsets",
        summary: "Get committed offsets; `offsets` has the format that PUT accepts, and the ETag is for If-Match",
        params: GroupParams,
        querystring: OffsetsQuery,
        response: replies({ 200: GroupOffsetsReply }, [404, 422, 503]),
      },
    },
    async (request, reply) => {
      const { engine } = request;
      const { group } = request.params;
      const read = request.query.stable === true ? offsetsOnceStable : committedOffsets;
      const committed = await read(engine, group);
      if (committed.length === 0) await describeGroup(engine, group);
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
  );

  app.put<Group>(
    "/groups/:group/offsets",
    {
      schema: {
        tags: ["groups"],
        operationId: "commitOffsets",
        summary: "Commit offsets for an empty group, or for partitions of a member hosted by this process",
        description:
          "As in Kafka, only its members can commit offsets for an active group. If a partition belongs to a member " +
          "that this process hosts, the commit is made as that member. A group that does not exist is created.",
        params: GroupParams,
        headers: IfMatchHeaders,
        body: bodies({ "application/json": CommitOffsetsBody }),
        response: replies({ 200: CommitOffsetsReply }, [400, 404, 409, 412, 415, 422, 503]),
      },
    },
    async (request) => {
      const { engine } = request;
      const { group } = request.params;
      const offsets = await offsetsOf(engine, await readJson(request.raw, CommitOffsetsBody, { idleMs }));
      await checkOffsets(request, engine, group);
      return { group, committed: await commitOffsets(engine, group, offsets, request.services.sessions) };
    },
  );

  app.post<Group & { Querystring: Static<typeof DryRunQuery> }>(
    "/groups/:group/offsets/reset",
    {
      schema: {
        tags: ["groups"],
        operationId: "resetOffsets",
        summary: "Reset an empty group's offsets to earliest, latest, an offset or a time, or shift them",
        description: "dry_run=1 returns the plan and an ETag; with If-Match, the reset fails if the offsets changed.",
        params: GroupParams,
        headers: IfMatchHeaders,
        querystring: DryRunQuery,
        body: bodies({ "application/json": ResetOffsetsBody }),
        response: replies({ 200: ResetOffsetsReply }, [400, 404, 409, 412, 415, 422, 503]),
      },
    },
    async (request, reply) => {
      const body = await readJson(request.raw, ResetOffsetsBody, { idleMs });
      return resetOffsets(request.engine, body, {
        request,
        reply,
        group: request.params.group,
        dryRun: request.query.dry_run === true,
      });
    },
  );

  app.delete<Group>(
    "/groups/:group/offsets",
    {
      schema: {
        tags: ["groups"],
        operationId: "deleteOffsets",
        summary: "Delete committed offsets: partitions by topic, [] for a whole topic, or no body for all",
        params: GroupParams,
        headers: IfMatchHeaders,
        body: bodies({ "application/json": PartitionsByTopic }),
        response: replies({ 200: DeleteOffsetsReply }, [400, 404, 409, 412, 415, 422, 503]),
      },
    },
    async (request) => {
      const { engine } = request;
      const body = await readJson(request.raw, PartitionsByTopic, { idleMs, empty: {} });
      const { group } = request.params;
      await checkOffsets(request, engine, group);
      const reply = await deleteOffsets(engine, group, body);
      const gone = Object.entries(reply.deleted).flatMap(([topic, partitions]) =>
        partitions.map((partition) => movedOffset(group, { topic, partition, before: "committed", after: null })),
      );
      engine.noteAction("alter-group-offsets", gone);
      return reply;
    },
  );

  app.delete<Group & { Querystring: Static<typeof DeleteQuery> }>(
    "/groups/:group",
    {
      schema: {
        tags: ["groups"],
        operationId: "deleteGroup",
        summary: "Delete an empty group and its offsets",
        params: GroupParams,
        querystring: DeleteQuery,
        response: replies({ 204: Type.Null() }, [404, 409, 422, 503]),
      },
    },
    async (request, reply) => {
      const { engine } = request;
      const { group: name } = request.params;
      if (await deleteGroup(engine, name, request.query.missing_ok === true))
        engine.noteAction("delete-groups", [{ of: "group", name, field: "group", before: "empty", after: null }]);
      return reply.code(204).send();
    },
  );
}

/** Checks a commit body against the topics there are. */
export async function offsetsOf(engine: Engine, body: CommitOffsetsBody): Promise<OffsetToCommit[]> {
  const offsets: OffsetToCommit[] = [];
  for (const [name, partitions] of Object.entries(body)) {
    const topic = await findTopic(engine, name);
    for (const [text, value] of Object.entries(partitions)) {
      const partition = Number(text);
      if (topic.partitions[partition] === undefined)
        refuse(
          kafkaProblem("UNKNOWN_TOPIC_OR_PARTITION", `${name} has no partition ${text}`, {
            topic: name,
            partition,
            retriable: false,
            hint: `its partitions are 0 to ${topic.partitions.length - 1}`,
          }),
        );
      const at = typeof value === "number" ? { offset: value } : value;
      const { offset, metadata = "", leader_epoch = -1 } = at;
      offsets.push({ topic: name, partition, offset, leaderEpoch: leader_epoch, metadata });
    }
  }
  if (offsets.length === 0)
    refuse(
      httpProblem({
        status: 422,
        slug: "invalid-body",
        title: "Invalid body",
        detail: 'the body contains no offsets: {"orders":{"0":3}} commits offset 3 for partition 0 of orders',
      }),
    );
  return offsets;
}

/** Each offset as the member that has its partition, where that is one of ours; the others in nobody's name. */
async function commitOffsets(
  engine: Engine,
  group: string,
  offsets: readonly OffsetToCommit[],
  sessions: MemberSessions,
): Promise<OffsetsByTopic> {
  const owners = [...Map.groupBy(offsets, (row) => sessions.ownerOf(group, row))];
  for (const [index, [owner, rows]] of owners.entries()) {
    const commit = owner === null ? commitFromOutside(engine, group, rows) : owner.commitAsOwner(rows);
    await withSideEffects(index > 0 ? "applied" : "none", commit);
  }
  return asOffsets(offsets);
}

interface ResetAsked {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly group: string;
  readonly dryRun: boolean;
}

async function resetOffsets(engine: Engine, body: ResetOffsetsBody, { request, reply, group, dryRun }: ResetAsked) {
  const target = resetTarget(body, Date.now());
  const found = await findGroup(engine, group);
  const named = body.topics !== undefined || body.partitions !== undefined;
  if (found === null && !named) fail(groupFailure("GROUP_ID_NOT_FOUND", group, `group ${group} does not exist`));
  const live = found?.members.length ?? 0;
  if (live > 0) {
    const members = live === 1 ? "a member" : `${live} members`;
    const detail = `group ${group} is ${found!.state} with ${members}: its offsets can be reset only when it is empty`;
    refuse({ ...problemOf(groupFailure("NON_EMPTY_GROUP", group, detail)), members: live, state: found!.state });
  }
  let committed = await committedOffsets(engine, group);
  checkIfMatch(request, found === null ? null : offsetsTag(committed), `the offsets of group ${group}`);
  const scope = await resetScope(engine, body, committed);
  const partitions = await planReset(engine, scope, target, committed);
  if (!dryRun && partitions.length > 0) {
    const offsets = partitions.map((row) => ({
      topic: row.topic,
      partition: row.partition,
      offset: row.after,
      leaderEpoch: -1,
      metadata: "",
    }));
    // Asking the leaders took its time: somebody may have committed meanwhile.
    if (request.headers["if-match"] !== undefined) await checkOffsets(request, engine, group);
    await commitFromOutside(engine, group, offsets);
    engine.noteAction(
      "alter-group-offsets",
      partitions.map((row) => movedOffset(group, row)),
    );
    committed = await committedOffsets(engine, group);
  }
  const etag = offsetsTag(committed);
  reply.header("etag", etag);
  return { group, dry_run: dryRun, etag, partitions };
}

function movedOffset(
  group: string,
  row: { topic: string; partition: number; before: number | string | null; after: number | null },
): ActionChange {
  const text = (offset: number | string | null) => (offset === null ? null : String(offset));
  const field = `offset of ${row.topic}-${row.partition}`;
  return { of: "group", name: group, field, before: text(row.before), after: text(row.after) };
}

/** The version of what a group has committed. */
function offsetsTag(committed: readonly Committed[]): string {
  const rows = committed.map((row) => [row.topic, row.partition, row.offset, row.leaderEpoch, row.metadata] as const);
  return tagOf(rows.toSorted((a, b) => (a[0] < b[0] ? -1 : a[0] > b[0] ? 1 : a[1] - b[1])));
}

/** 412 where the caller means other offsets than those that the group has committed now. */
async function checkOffsets(request: FastifyRequest, engine: Engine, group: string): Promise<void> {
  if (request.headers["if-match"] === undefined) return;
  const committed = await committedOffsets(engine, group);
  const isThere = committed.length > 0 || (await findGroup(engine, group)) !== null;
  checkIfMatch(request, isThere ? offsetsTag(committed) : null, `the offsets of group ${group}`);
}
