/** Waits for tests: for a topic's records, and until a group is ready or has caught up. A timeout is a 409. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { expectedProblem, parseRecordFilter, ReadRecord, rejectRequest } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { GroupWait, whyNoMember, whyNotDone } from "@vitrine/operations";
import type { FastifyReply } from "fastify";
import Type from "typebox";
import { authorizeTopics, onGroup, onTopic } from "../access/permissions.ts";
import { checkQuota } from "../access/quota.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { describeAnyGroup } from "../groups/share-groups.ts";
import { durationMs } from "../http/parse-date.ts";
import { DURATION, querySchema, rejectParameter } from "../http/query.ts";
import { Latch } from "../latch.ts";
import { pollOptions } from "../reading/records/read-options.ts";
import type { TailGate } from "../http/tail-gate.ts";
import { TopicContents } from "../reading/records/topic-contents.ts";
import { GroupParams } from "./groups.ts";
import { replies, TopicParams } from "./schemas.ts";

const WAIT_MS_MAX = 600_000;
const POLL_MS_MIN = 10;
const POLL_MS_MAX = 250;
const SHOWN_REASONS = 5;
const WARNING_CHARS_MAX = 2_000;
const PROBLEMS = [409, 422, 429, 503, 504];
const Wait = Type.String({ ...DURATION, description: "how long to wait, at most 10m; required for a group" });
const ContentsQuery = querySchema({
  count: Type.Integer({ minimum: 0, description: "the least number of records; default 1 with filter, otherwise 0" }),
  filter: Type.String({ maxLength: 2_000, description: "count and return only these records, as in a search" }),
  value_format: Type.String({ enum: ["auto", "text", "base64", "schema"] }),
  decode: Type.String({
    enum: ["auto", "schema", "1"],
    description: "adds `decoded_key` and `decoded_value`, as JSON text, decoded as with that value_format; 1 is schema",
  }),
  wait: Wait,
});
const GroupQuery = querySchema({
  topics: Type.String({ maxLength: 10_000, description: "comma-separated; default: the group's subscriptions" }),
  wait: Wait,
});

export const assertionRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  app.get("/topics/:topic/contents", {
    schema: {
      tags: ["records"],
      operationId: "topicContents",
      summary: "Read all committed records of a small topic, or wait for a number of them; a missing topic is empty",
      description: "For assertions in tests. Other programs use `GET /topics/{topic}/records`.",
      params: TopicParams,
      querystring: ContentsQuery,
      response: replies({ 200: Type.Object({ records: Type.Array(ReadRecord) }) }, [400, ...PROBLEMS]),
    },
    config: { permission: onTopic("READ") },
    async handler({ context, params, query }, reply) {
      const filter = query.filter === undefined ? undefined : parseRecordFilter(query.filter);
      if (filter?.ok === false) rejectParameter("?filter", `${filter.detail}, at character ${filter.at + 1}`);
      checkQuota(context.engine, reply, "fetch");
      const { count = filter ? 1 : 0, wait = "0", decode } = query;
      const { format } = pollOptions(query);
      const decoding = decode === undefined ? format : decode === "auto" ? decode : "schema";
      const testsExistence = /\bexists\b/i.test(query.filter ?? "");
      const contents = new TopicContents(context, {
        topic: params.topic,
        filter: filter?.matches,
        testsExistence,
        count,
        decoding,
        requiresDecoding: decode !== undefined || format === "schema",
      });
      await waitUntil(gate, reply, { engine: context.engine, topics: [params.topic], wait }, (signal) =>
        contents.whyTooFew(signal),
      );
      setWarnings(reply, contents.warnings);
      const records = contents.json(format, decode !== undefined);
      return reply.type("application/json; charset=utf-8").send(`{"records":[${records.join(",")}]}\n`);
    },
  });

  for (const [path, operationId, summary, whyNot] of [
    ["ready", "groupReady", "Wait until a group will receive each record written from now on", "whyNotReady"],
    ["caught-up", "groupCaughtUp", "Wait until a group or queue has finished all its records", "whyNotCaughtUp"],
  ] as const)
    app.get(`/groups/:group/${path}`, {
      schema: {
        tags: ["groups"],
        operationId,
        summary,
        params: GroupParams,
        querystring: GroupQuery,
        response: replies({ 200: Type.Object({ group: Type.String() }) }, PROBLEMS),
      },
      config: { permission: onGroup("DESCRIBE") },
      async handler({ admin, identity, params, query, services }, reply) {
        const topics = query.topics?.split(",");
        authorizeTopics(identity, "DESCRIBE", topics ?? []);
        const wait = new GroupWait(admin, services.times, services.runs);
        await waitUntil(gate, reply, { engine: admin.engine, topics: topics ?? null, wait: query.wait }, async () => {
          const group = await describeAnyGroup(admin, params.group).catch((error: unknown) => {
            if (expectedProblem(error)?.status !== 404) throw error;
          });
          if (group === undefined)
            return `group ${params.group} does not exist: ${shortList(await whyNoMember(admin, params.group, topics))}`;
          const { type, state, members } = group;
          if (type === "share") {
            if (path === "ready") rejectParameter("/group", "is a queue", "it misses no job, so wait for caught-up");
            const open = await whyNotDone(admin.engine, await services.queues.partitions(params.group), topics);
            return open.length === 0 ? null : `queue ${params.group} has unfinished jobs: ${shortList(open)}`;
          }
          const reasons = await wait[whyNot](group, topics);
          if (reasons.length === 0) return null;
          const size = `${members.length} member${members.length === 1 ? "" : "s"}`;
          return `group ${params.group} is ${state} with ${size}: ${shortList(reasons)}`;
        });
        setWarnings(reply, wait.warnings);
        return { group: params.group };
      },
    });
};

function shortList(reasons: readonly string[]): string {
  const more = reasons.length > SHOWN_REASONS ? [`and ${reasons.length - SHOWN_REASONS} more`] : [];
  return [...reasons.slice(0, SHOWN_REASONS), ...more].join("; ");
}

/** A header is short and in ASCII, unlike a client id. */
function setWarnings(reply: FastifyReply, warnings: readonly string[]): void {
  const text = shortList(warnings)
    .slice(0, WARNING_CHARS_MAX)
    .replace(/[^ -~]/gu, "?");
  if (text !== "") reply.header("vitrine-warning", text);
}

interface WaitTerms {
  readonly engine: Engine;
  /** The topics whose metadata must be current; null for all. */
  readonly topics: readonly string[] | null;
  readonly wait: string | undefined;
}

/** Polls until `whyNot` returns null. Missing resources and transient errors are waited for too. */
async function waitUntil(
  gate: TailGate,
  reply: FastifyReply,
  { engine, topics, wait }: WaitTerms,
  whyNot: (signal: AbortSignal) => Promise<string | null>,
): Promise<void> {
  const waitMs = wait === undefined ? null : durationMs(wait);
  if (waitMs === null || waitMs > WAIT_MS_MAX) rejectParameter("?wait", "must be a duration up to 10m, such as 30s");
  const [startMs, signal] = [performance.now(), gate.signalOf(reply)];
  reply.header("cache-control", "no-store");
  let hasMetadata = false;
  const check = async () => {
    // A topic or partition that a Kafka client has just created, and written to, may be unknown to this server.
    if (!hasMetadata && engine.hasQuorum()) await engine.reloadMetadata(topics);
    hasMetadata = true;
    return whyNot(signal);
  };
  await gate.count(reply, async () => {
    for (;;) {
      const detail = await check().catch((error: unknown) => {
        const problem = expectedProblem(error);
        if (!problem || ![404, 503, 504].includes(problem.status)) throw error;
        return problem.detail;
      });
      throwIfRevoked(reply);
      if (detail === null) return;
      const waitedMs = performance.now() - startMs;
      if (waitedMs >= waitMs || signal.aborted) rejectRequest("wait-timed-out", detail);
      await new Latch().wait(Math.ceil(Math.min(POLL_MS_MIN + waitedMs / 20, POLL_MS_MAX, waitMs - waitedMs)));
    }
  });
}
