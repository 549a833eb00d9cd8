/** Group members over HTTP: join, poll, commit and leave. This process acts as the member for the caller. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { finished } from "node:stream";
import { PAGES } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest, onRequestHookHandler } from "fastify";
import {
  CommitOffsetsBody,
  CommitOffsetsReply,
  GroupMember,
  JoinGroupBody,
  LeaveReply,
  MemberRecordsReply,
  MemberReply,
} from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import Type from "typebox";
import type { Static } from "typebox";
import { authorizeTopics, onGroup } from "../access/permissions.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { pollWhileAvailable } from "../reading/availability/watch-availability.ts";
import { findTopic } from "@vitrine/kafka-client";
import { asOffsets, groupDetail } from "@vitrine/operations";
import { hostingBroker, forwardToBroker } from "../groups/member-forward.ts";
import type { MemberSession, PollResult } from "../groups/member-session.ts";
import { describeAnyGroup } from "../groups/share-groups.ts";
import { negotiate } from "../http/negotiation.ts";
import { DURATION, querySchema } from "../http/query.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { readRecord, wireRecord } from "../reading/records/record-json.ts";
import { inFormat } from "../schemas/decoded-records.ts";
import { pollOptions, ReadQuery } from "../reading/records/read-options.ts";
import { checkQuota } from "../access/quota.ts";
import { COMPRESSIBLE } from "../http/compression.ts";
import { GroupParams, offsetsOf } from "./groups.ts";
import { ByMediaType, optionalBody, replies } from "./schemas.ts";
import { explainShareGroups } from "../groups/share-groups.ts";

const MemberParams = Type.Object({
  ...GroupParams.properties,
  member: Type.String({ maxLength: 300, description: "`member` from the join response" }),
});
const JoinQuery = querySchema({
  wait: Type.String({ ...DURATION, description: "how long to wait for the assignment; default 10s, at most 60s" }),
});
const { limit, max_bytes, wait, value_format, isolation, accept, availability } = ReadQuery.properties;
const PollQuery = querySchema({ limit, max_bytes, wait, value_format, isolation, accept, availability });

const PollReply = new ByMediaType({ "application/json": MemberRecordsReply, "application/x-ndjson": Type.String() });
const JOIN_WAIT_MS = 10_000;
const RecordTypes = ["application/json", "application/x-ndjson"] as const;

/** When each commit arrived, before a slow body or a fault rule could delay it. */
const arrivalsMs = new WeakMap<object, number>();

const noteArrival: onRequestHookHandler = (request, _reply, next) => {
  arrivalsMs.set(request.raw, performance.now());
  next();
};

export const groupMemberRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  app.setErrorHandler(explainShareGroups);
  /** Forwards requests for a member that another broker hosts. */
  const forward = async (request: FastifyRequest, reply: FastifyReply) => {
    const { member } = request.params as Static<typeof MemberParams>;
    const broker = hostingBroker(request.engine, member, request);
    if (broker === null) return undefined;
    return gate.count(reply, () => forwardToBroker(request, reply, { broker, signal: gate.signalOf(reply) }));
  };

  app.post("/groups/:group/members", {
    schema: {
      tags: ["groups"],
      operationId: "joinGroup",
      summary: "Join a group; the response has the member's name and partitions",
      description:
        "This process acts as the member and sends heartbeats as long as the caller keeps polling. 202 means the " +
        "group is still waiting for other members; start polling. Joining again with the same name resumes the " +
        "same member at its committed offsets.",
      params: GroupParams,
      querystring: JoinQuery,
      body: JoinGroupBody,
      response: replies({ 200: MemberReply, 201: MemberReply, 202: MemberReply }, [400, 404, 409, 415, 422, 503]),
    },
    config: { permission: onGroup("READ"), openTo: PAGES, audit: "none", kafkaRequest: "JoinGroup" },
    async handler(request, reply) {
      const { body } = request;
      authorizeTopics(request.identity, "READ", body.topics);
      for (const topic of body.topics) await findTopic(request.engine, topic);
      const { session, created } = request.services.sessions.join(request.params.group, body);
      session.usedBy(request.identity);
      const { waitMs } = pollOptions(request.query, JOIN_WAIT_MS);
      const signal = gate.signalOf(reply);
      await gate.count(reply, () => session.untilStable(waitMs, signal));
      throwIfRevoked(reply);
      const response = session.reply();
      return reply
        .code(session.isReady ? (created ? 201 : 200) : 202)
        .header("location", response.records)
        .send(response);
    },
  });

  app.get("/groups/:group/members", {
    schema: {
      tags: ["groups"],
      operationId: "listMembers",
      summary: "List a group's members and their assignments",
      params: GroupParams,
      response: replies({ 200: Type.Object({ data: Type.Array(GroupMember), next: Type.Null() }) }, [404, 422, 503]),
    },
    config: { permission: onGroup("DESCRIBE"), openTo: PAGES },
    handler: async (request) => ({
      data: groupDetail(await describeAnyGroup(request.admin, request.params.group)).members,
      next: null,
    }),
  });

  app.get("/groups/:group/members/:member/records", {
    schema: {
      tags: ["groups"],
      operationId: "pollMember",
      summary: "Poll for the next records of the member's partitions; also keeps the member alive",
      description: "Records are returned again until they are committed, so a lost response skips none.",
      params: MemberParams,
      querystring: PollQuery,
      response: replies({ 200: PollReply }, [404, 406, 409, 422, 429, 502, 503]),
    },
    config: { permission: onGroup("READ"), openTo: PAGES, kafkaRequest: "Fetch" },
    ...COMPRESSIBLE,
    // A commit covers the latest poll, so it would skip the records of a HEAD request.
    exposeHeadRoute: false,
    preHandler: forward,
    async handler(request, reply) {
      const { query } = request;
      const session = await request.services.sessions.find(request.params.group, request.params.member);
      const type = negotiate(request.headers.accept, query.accept, RecordTypes);
      const { format, ...limits } = pollOptions(query);
      session.usedBy(request.identity);
      session.keepAlive();
      checkQuota(request.engine, reply, "fetch");
      const watched = {
        topics: query.availability ? session.topics : [],
        readsPartition: (topic: string, at: number) =>
          !session.isStable || ownValue(session.reply().assignment, topic)?.includes(at) === true,
      };
      const { result: polled, unavailable } = await pollWhileAvailable(request.context, watched, (cutShort) =>
        gate.count(reply, () =>
          reply.server.unsent.readPage(limits, (bytes) =>
            session.poll({ ...limits, bytes, cutShort, signal: gate.signalOf(reply) }),
          ),
        ),
      );
      finished(reply.raw, (error) => (error || reply.statusCode !== 200) && polled.takeBack());
      throwIfRevoked(reply);
      const batches = [];
      for (const batch of polled.batches)
        batches.push({ ...batch, records: await inFormat(request.context, batch.topic, format, batch.records) });
      // Until it rebalances, a member can own partitions that a recreated topic lacks. Their commit would fail.
      const positions = polled.positions.filter((at) => request.engine.topic(at.topic)?.partitions[at.partition]);
      const result = {
        ...polled,
        batches,
        positions,
        ...(unavailable.size > 0 && { unavailable: objectOf(unavailable) }),
      };
      if (unavailable.size > 0) reply.header("up-to-date", "false");
      reply.header("cache-control", "no-store");
      if (result.gaps.length > 0) reply.header("vitrine-gap", result.gaps[0]!.reason);
      return type === "application/x-ndjson"
        ? sendLines(reply, result, format)
        : sendJson(reply, session, result, format);
    },
  });

  app.post("/groups/:group/members/:member/commit", {
    schema: {
      tags: ["groups"],
      operationId: "commitMember",
      summary: "Commit as the member: {} for the latest poll's records, or offsets by topic and partition",
      params: MemberParams,
      ...optionalBody(CommitOffsetsBody),
      response: replies({ 200: CommitOffsetsReply }, [400, 404, 409, 415, 422, 502, 503]),
    },
    config: { permission: onGroup("READ"), openTo: PAGES, audit: "none", kafkaRequest: "OffsetCommit" },
    // The hosting broker gets the body unparsed.
    onRequest: [noteArrival, forward],
    async handler(request) {
      const { group, member } = request.params;
      const session = await request.services.sessions.find(group, member);
      session.usedBy(request.identity);
      const { body } = request;
      const named = Object.keys(body).length === 0 ? null : await offsetsOf(request, body);
      return { group, committed: await session.commit(named, arrivalsMs.get(request.raw)) };
    },
  });

  app.delete("/groups/:group/members/:member", {
    schema: {
      tags: ["groups"],
      operationId: "leaveGroup",
      summary: "Leave the group; the member's partitions are reassigned immediately",
      params: MemberParams,
      response: replies({ 200: LeaveReply }, [404, 422, 502, 503]),
    },
    config: {
      permission: onGroup("READ"),
      deletesNoData: true,
      openTo: PAGES,
      audit: "none",
      kafkaRequest: "LeaveGroup",
    },
    preHandler: forward,
    async handler(request) {
      const { group, member } = request.params;
      const session = await request.services.sessions.find(group, member);
      const partitions = session.assigned;
      await session.leave("its client requested to leave");
      return { group, member, left: true, partitions };
    },
  });
};

function sendJson(
  reply: FastifyReply,
  session: MemberSession,
  result: PollResult & { readonly unavailable?: object },
  format: ValueFormat,
): FastifyReply {
  const records = result.batches.flatMap(({ topic, partition, records: batch }) =>
    batch.map((record) => `{"topic":${JSON.stringify(topic)},${readRecord(record, partition, format).slice(1)}`),
  );
  const { state, generation, assignment } = session.reply();
  const next = asOffsets(
    result.positions.map(({ topic, partition, next: at }) => ({ topic, partition, offset: at.offset })),
  );
  const { rebalanced, lag, gaps, unavailable } = result;
  const rest = JSON.stringify({
    state,
    generation,
    assignment,
    rebalanced,
    next,
    lag,
    unavailable,
    ...(gaps.length > 0 && { gaps }),
  });
  return reply.type("application/json; charset=utf-8").send(`{"records":[${records.join(",")}],${rest.slice(1)}\n`);
}

function sendLines(reply: FastifyReply, result: PollResult, format: ValueFormat): FastifyReply {
  const lines = result.batches.flatMap(({ topic, partition, records }) =>
    records.map(
      (record) => `{"topic":${JSON.stringify(topic)},${wireRecord(record, { format, partition }).slice(1)}\n`,
    ),
  );
  return reply.header("content-type", "application/x-ndjson").send(Buffer.from(lines.join("")));
}
