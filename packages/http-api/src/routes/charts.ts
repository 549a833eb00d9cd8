/**
 * Chart data: per second for the last minutes, per minute for up to a day. Periods that were not observed have no rows.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import type { Static } from "typebox";
import { rejectRequest } from "@vitrine/api";
import { type ChartRow, CLUSTER_SERIES, GROUP_SERIES, MINUTE_MS, TOPIC_SERIES } from "@vitrine/monitoring/live-state";
import { onCluster, onGroup, onTopic } from "../access/permissions.ts";
import { negotiate } from "../http/negotiation.ts";
import { durationMs } from "../http/parse-date.ts";
import { DURATION, querySchema } from "../http/query.ts";
import { ByMediaType, replies, TopicParams } from "./schemas.ts";

const JSON_TYPE = "application/json";
const NDJSON = "application/x-ndjson";
const CSV = "text/csv";

/** The period for which per-second samples are retained. */
const SECONDS_MS = 5 * MINUTE_MS;
const LAST_DEFAULT = "1h";

const ChartQuery = querySchema({
  last: Type.String({ ...DURATION, description: "time range, from 5m (one row per second) to 24h; default 1h" }),
  accept: Type.String({ description: "overrides the Accept header, for browser address bars" }),
});
const GroupParams = Type.Object({ group: Type.String({ description: "id of the consumer group" }) });

const Reply = new ByMediaType({
  [JSON_TYPE]: Type.Object({
    step_ms: Type.Integer({ description: "interval between rows; a missing row is a gap in the data" }),
    data: Type.Array(Type.Object({ ts: Type.Integer() }, { additionalProperties: true })),
  }),
  [NDJSON]: Type.String(),
  [CSV]: Type.String(),
});

type Query = { Querystring: Static<typeof ChartQuery> };

export const chartRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const schema = (operationId: string, tag: string, summary: string) => ({
    tags: [tag],
    operationId,
    summary,
    querystring: ChartQuery,
    response: replies({ 200: Reply }, [406, 422, 501]),
  });

  app.get("/cluster/metrics", {
    schema: {
      ...schema("clusterMetrics", "cluster", "Get cluster rates, lag and health per minute for the last hour or day"),
    },
    config: { permission: onCluster("DESCRIBE") },
    handler(request, reply) {
      const lastMs = lastOf(request.query);
      const fromMs = Date.now() - lastMs;
      return lastMs <= SECONDS_MS
        ? send(request, reply, { stepMs: 1_000, names: CLUSTER_SERIES, rows: request.live.seconds(fromMs) })
        : send(request, reply, {
            stepMs: MINUTE_MS,
            names: CLUSTER_SERIES,
            rows: request.live.minutes(fromMs) ?? rejectOnBroker(),
          });
    },
  });
  app.get("/topics/:topic/metrics", {
    schema: {
      ...schema("topicMetrics", "topics", "Get a topic's traffic per minute"),
      params: TopicParams,
    },
    config: { permission: onTopic("DESCRIBE") },
    handler(request, reply) {
      const rows =
        request.live.minutes(Date.now() - lastOf(request.query), { type: "topic", name: request.params.topic }) ??
        rejectOnBroker();
      return send(request, reply, { stepMs: MINUTE_MS, names: TOPIC_SERIES, rows });
    },
  });
  app.get("/groups/:group/metrics", {
    schema: {
      ...schema("groupMetrics", "groups", "Get a group's consumer lag per minute"),
      params: GroupParams,
    },
    config: { permission: onGroup("DESCRIBE") },
    handler(request, reply) {
      const rows =
        request.live.minutes(Date.now() - lastOf(request.query), { type: "group", name: request.params.group }) ??
        rejectOnBroker();
      return send(request, reply, { stepMs: MINUTE_MS, names: GROUP_SERIES, rows });
    },
  });
};

/** Only the gateway has the metrics of all brokers. */
function rejectOnBroker(): never {
  const detail = "chart history is stored by the gateway, not by this broker";
  return rejectRequest("kept-elsewhere", detail);
}

function lastOf({ last = LAST_DEFAULT }: Static<typeof ChartQuery>): number {
  return durationMs(last) ?? 0;
}

function send(
  request: FastifyRequest<Query>,
  reply: FastifyReply,
  chart: { readonly stepMs: number; readonly names: readonly string[]; readonly rows: readonly ChartRow[] },
): FastifyReply {
  const type = negotiate(request.headers.accept, request.query.accept, [JSON_TYPE, NDJSON, CSV]);
  const { names, rows, stepMs } = chart;
  const document = ([ts, values]: ChartRow) =>
    `{"ts":${ts},${names.map((name, at) => `"${name}":${values[at] ?? null}`).join(",")}}`;
  reply
    .header("cache-control", "no-store")
    .type(type === CSV ? `${CSV}; charset=utf-8` : type)
    .serializer(String);
  if (type === JSON_TYPE) return reply.send(`{"step_ms":${stepMs},"data":[${rows.map(document).join(",")}]}\n`);
  if (type === NDJSON) return reply.send(rows.map((row) => `${document(row)}\n`).join(""));
  // A minute that an earlier release stored may have fewer values than there are names.
  const line = ([ts, values]: ChartRow) =>
    `${[new Date(ts).toISOString(), ...names.map((_, at) => values[at] ?? "")].join(",")}\r\n`;
  return reply.send(`${["time", ...names].join(",")}\r\n${rows.map(line).join("")}`);
}
