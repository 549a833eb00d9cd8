/**
 * Chart data: per second for the last minutes, per minute for up to a day. Periods that were not observed have no rows.
 */
import { httpProblem, metricsColumns } from "@vitrine/api";
import { ownValue } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import type { Static } from "typebox";
import type { KeptMinutes, LiveSource } from "@vitrine/live";
import { CLUSTER_SERIES, type Figures, GROUP_SERIES, type Minute, MINUTE_MS, TOPIC_SERIES } from "@vitrine/live";
import { refuse } from "../problem-error.ts";
import { negotiate } from "../negotiation.ts";
import { DURATION, durationMs } from "../query.ts";
import { InTypes, replies, TopicParams } from "./schemas.ts";

const JSON_TYPE = "application/json";
const NDJSON = "application/x-ndjson";
const CSV = "text/csv";

/** As far back as there is a sample a second. */
const SECONDS_MS = 5 * MINUTE_MS;
const LAST_DEFAULT = "1h";

const ChartQuery = Type.Object(
  {
    last: Type.Optional(
      Type.String({ ...DURATION, description: "time range, from 5m (one row per second) to 24h; default 1h" }),
    ),
    accept: Type.Optional(Type.String({ description: "overrides the Accept header, for browser address bars" })),
  },
  { additionalProperties: false },
);
const GroupParams = Type.Object({ group: Type.String({ description: "id of the consumer group" }) });

const Reply = new InTypes({
  [JSON_TYPE]: Type.Object({
    step_ms: Type.Integer({ description: "interval between rows; a missing row is a gap in the data" }),
    data: Type.Array(Type.Object({ ts: Type.Integer() }, { additionalProperties: true })),
  }),
  [NDJSON]: Type.String(),
  [CSV]: Type.String(),
});

type Query = { Querystring: Static<typeof ChartQuery> };
type Row = readonly [ts: number, figures: Figures];

export function chartRoutes(app: FastifyInstance, source: LiveSource, prefix: string): void {
  const schema = (operationId: string, tag: string, summary: string) => ({
    hide: prefix === "",
    tags: [tag],
    operationId,
    summary,
    querystring: ChartQuery,
    response: replies({ 200: Reply }, [406, 422, 501]),
  });
  const minutes = (fromMs: number, figuresOf: (minute: Minute) => Figures | undefined): readonly Row[] =>
    [...keptBy(source).since(fromMs)].flatMap((minute): Row[] => {
      const figures = figuresOf(minute);
      return figures === undefined ? [] : [[minute.ts, figures]];
    });

  app.get<Query>(
    `${prefix}/cluster/metrics`,
    {
      schema: schema(
        "clusterMetrics",
        "cluster",
        "Get cluster rates, lag and health per minute for the last hour or day",
      ),
    },
    (request, reply) => {
      const lastMs = lastOf(request.query);
      const fromMs = Date.now() - lastMs;
      return lastMs <= SECONDS_MS
        ? send(request, reply, { stepMs: 1_000, names: CLUSTER_SERIES, rows: secondsOf(source, fromMs) })
        : send(request, reply, {
            stepMs: MINUTE_MS,
            names: CLUSTER_SERIES,
            rows: minutes(fromMs, ({ cluster }) => cluster),
          });
    },
  );
  app.get<Query & { Params: Static<typeof TopicParams> }>(
    `${prefix}/topics/:topic/metrics`,
    { schema: { ...schema("topicMetrics", "topics", "Get a topic's traffic per minute"), params: TopicParams } },
    (request, reply) => {
      const rows = minutes(Date.now() - lastOf(request.query), ({ topics }) => ownValue(topics, request.params.topic));
      return send(request, reply, { stepMs: MINUTE_MS, names: TOPIC_SERIES, rows });
    },
  );
  app.get<Query & { Params: Static<typeof GroupParams> }>(
    `${prefix}/groups/:group/metrics`,
    { schema: { ...schema("groupMetrics", "groups", "Get a group's consumer lag per minute"), params: GroupParams } },
    (request, reply) => {
      const rows = minutes(Date.now() - lastOf(request.query), ({ groups }) => ownValue(groups, request.params.group));
      return send(request, reply, { stepMs: MINUTE_MS, names: GROUP_SERIES, rows });
    },
  );
}

/** The gateway hears of all brokers; a broker beside it knows its own share only. */
function keptBy({ minutes }: LiveSource): KeptMinutes {
  if (minutes) return minutes;
  const detail = "chart history is stored by the gateway, not by this broker";
  return refuse(httpProblem({ status: 501, slug: "kept-elsewhere", title: "Not available on this broker", detail }));
}

function lastOf({ last = LAST_DEFAULT }: Static<typeof ChartQuery>): number {
  return durationMs(last) ?? 0;
}

function secondsOf(source: LiveSource, fromMs: number): readonly Row[] {
  // Counts as a look: a broker behind a gateway has samples only once somebody looks.
  source.watch?.({ kind: "metrics" })();
  return source.tables
    .snapshot("metrics", (row) => metricsColumns.get(row, "ts") >= fromMs)
    .map((row): Row => [metricsColumns.get(row, "ts"), CLUSTER_SERIES.map((name) => metricsColumns.get(row, name))])
    .toSorted(([a], [b]) => a - b);
}

function send(
  request: FastifyRequest<Query>,
  reply: FastifyReply,
  chart: { readonly stepMs: number; readonly names: readonly string[]; readonly rows: readonly Row[] },
): FastifyReply {
  const type = negotiate(request.headers.accept, request.query.accept, [JSON_TYPE, NDJSON, CSV]);
  const { names, rows, stepMs } = chart;
  const document = ([ts, figures]: Row) =>
    `{"ts":${ts},${names.map((name, at) => `"${name}":${figures[at] ?? null}`).join(",")}}`;
  reply
    .header("cache-control", "no-store")
    .type(type === CSV ? `${CSV}; charset=utf-8` : type)
    .serializer(String);
  if (type === JSON_TYPE) return reply.send(`{"step_ms":${stepMs},"data":[${rows.map(document).join(",")}]}\n`);
  if (type === NDJSON) return reply.send(rows.map((row) => `${document(row)}\n`).join(""));
  const line = ([ts, figures]: Row) =>
    `${[new Date(ts).toISOString(), ...figures.map((value) => value ?? "")].join(",")}\r\n`;
  return reply.send(`${["time", ...names].join(",")}\r\n${rows.map(line).join("")}`);
}
