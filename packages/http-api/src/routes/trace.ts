/** GET /topics/{topic}/partitions/{partition}/trace: traces the next record through each stage. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyReply, FastifyRequest } from "fastify";
import { httpProblem, rejectRequest, throwProblem } from "@vitrine/api";
import type { PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import type { Static } from "typebox";
import { fail, unreadable, findTopicWith } from "@vitrine/kafka-client";
import { onTopic } from "../access/permissions.ts";
import { HOP, forwardToBroker } from "../groups/member-forward.ts";
import type { RequestContext } from "../options.ts";
import { requestAsCaller } from "../http/proxy.ts";
import { durationMs } from "../http/parse-date.ts";
import { DURATION, querySchema } from "../http/query.ts";
import { errorLine, StreamReply } from "../http/stream-reply.ts";
import type { CommitLine } from "../trace/commit-lines.ts";
import type { RecordFollower } from "../trace/record-follower.ts";
import { beginTrace, streamTrace } from "../trace/record-trace.ts";
import { ByMediaType, PartitionParams, replies } from "./schemas.ts";

const TraceQuery = querySchema({
  wait: Type.String({ ...DURATION, description: "how long to wait for the record; default 30s, at most 60s" }),
  quiet: Type.String({
    ...DURATION,
    description: "end the trace after this long without a new stage; default 10s, at most 60s",
  }),
  behind: Type.Integer({
    minimum: 0,
    maximum: Number.MAX_SAFE_INTEGER,
    description: "instead of tracing a record, report when groups coordinated by this broker commit past this offset",
  }),
});
const NDJSON = "application/x-ndjson";
const WAIT_MS = 30_000;
const QUIET_MS = 10_000;
const TIME_MS_MAX = 60_000;

type TraceRequest = FastifyRequest<{
  Params: Static<typeof PartitionParams>;
  Querystring: Static<typeof TraceQuery>;
}>;

export const traceRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  const { followRecords: follower } = app.apiOptions;
  app.get("/topics/:topic/partitions/:partition/trace", {
    schema: {
      tags: ["records"],
      operationId: "traceRecord",
      summary:
        "Trace the next record: log append, each replica's disk, the response, consumer fetches and group commits",
      description:
        "Streams one line per stage; `ms` is measured from when the leader received the complete request. The first " +
        "and last lines have only a `trace` field: `state` is waiting, then done, nothing (no record arrived) or " +
        "moved (the leader changed).",
      params: PartitionParams,
      querystring: TraceQuery,
      response: replies({ 200: new ByMediaType({ [NDJSON]: Type.String() }) }, [404, 422, 501, 502, 503]),
    },
    config: { permission: onTopic("READ") },
    exposeHeadRoute: false,
    async handler(request, reply) {
      const { engine } = request;
      const topic = await findTopicWith(engine, request.params.topic, request.params.partition);
      const at = topic.partitions[request.params.partition]!;
      const { behind } = request.query;
      if (behind !== undefined && follower !== undefined)
        return gate.hold(reply, () => streamCommits(follower, { request, reply, topic, behind }));
      if (follower !== undefined && at.leader === engine.selfId)
        return gate.hold(reply, () => trace(request.context, follower, { request, reply, topic }));
      const broker = engine.broker(at.leader);
      if (broker === undefined || request.headers[HOP] !== undefined)
        fail(unreadable(engine, topic.name, at.partition, "LEADER_NOT_AVAILABLE"));
      if (broker.httpPort === 0) throwProblem(noTrace(topic.name, at));
      const signal = gate.signalOf(reply);
      return gate.count(reply, () =>
        forwardToBroker(request, reply, { broker, signal, relation: "leads the partition" }),
      );
    },
  });
};

interface TraceExchange {
  readonly request: TraceRequest;
  readonly reply: FastifyReply;
  readonly topic: TopicInfo;
}

async function trace(
  { engine, closing }: RequestContext,
  follower: RecordFollower,
  { request, reply, topic }: TraceExchange,
): Promise<void> {
  const { partition, leader, leaderEpoch } = topic.partitions[request.params.partition]!;
  const at = { topic: topic.name, partition, leader, leaderEpoch };
  const begun = beginTrace(follower, at) ?? tooMany();
  try {
    const out = new StreamReply(request, reply, NDJSON);
    out.endIfRevoked(errorLine);
    const times = { waitMs: timeOf(request.query.wait, WAIT_MS), quietMs: timeOf(request.query.quiet, QUIET_MS) };
    const signal = AbortSignal.any([out.gone, closing]);
    await streamTrace(
      { caller: { engine, send: (options) => requestAsCaller(request, options) }, follower, at },
      begun,
      out,
      {
        times,
        signal,
      },
    );
  } finally {
    begun.stop();
  }
}

/** Streams commits past the offset until the caller disconnects or the timeout expires. */
async function streamCommits(
  follower: RecordFollower,
  { request, reply, topic, behind }: TraceExchange & { readonly behind: number },
): Promise<void> {
  let out: StreamReply | null = null;
  const position = { topic: topic.name, partition: request.params.partition, offset: behind };
  const stop =
    follower.watchCommitsPast(position, ({ group = "", clientId = null }) => {
      if (request.engine.visibility?.canSee("group", group) === false) return;
      const line: CommitLine = { stage: "committed", group, client_id: clientId };
      out?.write(`${JSON.stringify(line)}\n`);
    }) ?? tooMany();
  out = new StreamReply(request, reply, NDJSON);
  const { promise: ended, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, timeOf(request.query.wait, TIME_MS_MAX) + TIME_MS_MAX);
  out.gone.addEventListener("abort", () => resolve(), { once: true });
  await ended;
  clearTimeout(timer);
  stop();
  out.end();
}

function timeOf(text: string | undefined, defaultMs: number): number {
  return Math.min(TIME_MS_MAX, text === undefined ? defaultMs : (durationMs(text) ?? defaultMs));
}

/** Only Vitrine brokers with an HTTP listener can trace records. */
function noTrace(topic: string, { partition, leader }: PartitionInfo) {
  return httpProblem(
    "no-trace",
    `broker ${leader} leads ${topic}-${partition} but has no HTTP listener, so it cannot trace a record`,
  );
}

function tooMany(): never {
  rejectRequest(
    "too-many-traces",
    "this broker has reached its trace limit or has just lost the partition's leadership; retry shortly",
  );
}
