/** Read routes: GET .../records (envelopes) and .../values (bare values), as bounded reads, long polls and tails. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { formatCursor, isBackwardCursor, ReadReply, strictObject } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { rejectRequest, throwProblem } from "@vitrine/operations";
import Type from "typebox";
import { keyFilterDenial, keyLimitOf } from "../access/key-limit.ts";
import { onTopic } from "../access/permissions.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { readJson } from "../body/read-json.ts";
import { earlierPositions, refreshTopic } from "@vitrine/kafka-client";
import { COMPRESSIBLE } from "../http/compression.ts";
import { isNotModified } from "../http/etag.ts";
import { negotiate } from "../http/negotiation.ts";
import type { HttpContext, RequestContext } from "../options.ts";
import { cacheHeaders } from "../read/caching.ts";
import { valueLines, valueText, valuesRaw } from "../read/format.ts";
import { readRecord, sharedLines, wireLines } from "../read/record-json.ts";
import { valueNdjson } from "../read/value-ndjson.ts";
import { inFormat } from "../schemas/decoded-records.ts";
import { positionHeaders } from "../read/position-headers.ts";
import {
  findTopicToRead,
  preferredWait,
  ReadQuery,
  ValuesReadQuery,
  readOptions,
  rejectBoundedParameters,
} from "../read/read-options.ts";
import type { ReadOptions } from "../read/read-options.ts";
import { readForCaller } from "../read/read-records.ts";
import type { ReadResult } from "../read/read-records.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import { checkQuota } from "../access/quota.ts";
import { followNdjson, followSse, followValues } from "../read/tail-reply.ts";
import type { TailGate } from "../read/tail-gate.ts";
import { isShared } from "../shared-tail/state/shared-record.ts";
import { addRoute } from "./add-route.ts";
import { recordsOfKey, RecordsQuery } from "./records-of-key.ts";
import { ByMediaType, PartitionParams, TopicParams, bodies, replies } from "./schemas.ts";

const ReadHeaders = { prefer: "prefer", resume: "last-event-id" } as const;
const RecordTypes = ["application/json", "application/x-ndjson", "text/event-stream"] as const;
const ValueTypes = ["text/plain", "application/x-ndjson", "application/json", "application/octet-stream"] as const;

const Lines = Type.String();
const RecordsReply = new ByMediaType({
  "application/json": ReadReply,
  "application/x-ndjson": Lines,
  "text/event-stream": Lines,
});
const { records: _records, ...afterRecords } = ReadReply.properties;
const ValuesReply = new ByMediaType({
  "text/plain": Lines,
  "application/x-ndjson": Lines,
  "application/json": Type.Object({ values: Type.Array(Type.Unknown()), ...afterRecords }),
  "application/octet-stream": Lines,
});

type ReadRequest = FastifyRequest<{ Params: { topic: string; partition?: number }; Querystring: ValuesReadQuery }>;

export function recordRoutes(app: FastifyInstance, context: HttpContext, gate: TailGate): void {
  const problems = [400, 404, 406, 410, 416, 422, 429, 503, 504];
  for (const [path, params, suffix] of [
    ["/topics/:topic", TopicParams, ""],
    ["/topics/:topic/partitions/:partition", PartitionParams, "OfPartition"],
  ] as const) {
    addRoute(app, "GET", `${path}/records`, {
      tags: ["records"],
      operationId: `readRecords${suffix}`,
      permission: onTopic("READ"),
      summary: "Read records by offset, time, cursor or key; long poll with wait; tail as SSE, or NDJSON with follow=1",
      params,
      querystring: RecordsQuery,
      options: COMPRESSIBLE,
      response: replies({ 200: RecordsReply, 304: Type.Null() }, problems),
      handler: (request, reply) => (isKeyLookup(request) ? keyed(gate, request, reply) : records(gate, request, reply)),
    });
    addRoute(app, "GET", `${path}/values`, {
      tags: ["records"],
      operationId: `readValues${suffix}`,
      permission: onTopic("READ"),
      summary: "Read bare values as lines, as NDJSON, or concatenated with raw=1",
      description:
        "As text/plain, every value ends with LF, including the last, so a file without a final newline that was " +
        "produced with split=lines comes back one byte longer. raw=1 returns only the value bytes.",
      params,
      querystring: ValuesReadQuery,
      options: COMPRESSIBLE,
      response: replies({ 200: ValuesReply, 304: Type.Null() }, problems),
      handler: (request, reply) => values(gate, request, reply),
    });
  }
  cursorInBody(app, context, {
    path: "records",
    operationId: "readRecordsFrom",
    query: ReadQuery,
    schema: RecordsReply,
    read: (request, reply) => records(gate, request, reply),
  });
  cursorInBody(app, context, {
    path: "values",
    operationId: "readValuesFrom",
    query: ValuesReadQuery,
    schema: ValuesReply,
    read: (request, reply) => values(gate, request, reply),
  });
}

const CursorBody = strictObject({
  cursor: Type.String({ maxLength: 400_000, description: "`next` from an earlier response" }),
});

interface CursorRead {
  readonly path: "records" | "values";
  readonly operationId: string;
  readonly query: typeof ReadQuery | typeof ValuesReadQuery;
  readonly schema: ByMediaType;
  read(request: ReadRequest, reply: FastifyReply): Promise<FastifyReply>;
}

/**
 * Adds a POST variant of a read route, because a cursor for hundreds of partitions exceeds the URL limits of servers
 * and proxies.
 */
function cursorInBody(app: FastifyInstance, context: HttpContext, route: CursorRead): void {
  const { offset: _offset, since: _since, timestamp: _timestamp, cursor: _cursor, ...rest } = route.query.properties;
  addRoute(app, "POST", `/topics/:topic/${route.path}/read`, {
    tags: ["records"],
    operationId: route.operationId,
    permission: onTopic("READ"),
    summary: `Same as GET /topics/{topic}/${route.path}, for cursors that are too long for a URL`,
    params: TopicParams,
    querystring: querySchema(rest),
    body: bodies({ "application/json": CursorBody }),
    response: replies({ 200: route.schema }, [400, 404, 406, 410, 413, 415, 416, 422, 429, 503]),
    options: { ...COMPRESSIBLE, config: { allowedWhenReadOnly: true } },
    async handler(request, reply) {
      const { cursor } = await readJson(request.raw, CursorBody, { idleMs: context.limits.bufferedBodyIdleMs });
      Object.assign(request.query, { cursor });
      return route.read(request, reply);
    },
  });
}

function optionsOf(request: ReadRequest, topic: TopicInfo, fallback: "earliest" | "latest"): ReadOptions {
  const header = (name: (typeof ReadHeaders)[keyof typeof ReadHeaders]) => {
    const value = request.headers[name];
    return typeof value === "string" ? value : undefined;
  };
  return readOptions(request.query, {
    topic,
    partition: request.params.partition ?? null,
    fallback,
    prefer: header(ReadHeaders.prefer),
    resume: header(ReadHeaders.resume),
  });
}

/**
 * Resolves the topic and read options. A cursor with another topic id triggers a metadata refresh, because the topic
 * may just have been recreated.
 */
async function resolveRead(
  context: RequestContext,
  request: ReadRequest,
  known: TopicInfo,
  fallback: "earliest" | "latest",
): Promise<{ readonly topic: TopicInfo; readonly options: ReadOptions }> {
  const options = optionsOf(request, known, fallback);
  const denial = keyFilterDenial(keyLimitOf(context, "READ", known.name), request.query as RecordsQuery);
  if (denial !== null) throwProblem(denial);
  if (earlierPositions(known, options.start).size === 0) return { topic: known, options };
  const topic = await refreshTopic(context.engine, known);
  return { topic, options: optionsOf(request, topic, fallback) };
}

async function records(gate: TailGate, request: ReadRequest, reply: FastifyReply) {
  const { context } = request;
  const known = await findTopicToRead(context.engine, request);
  const type = negotiate(request.headers.accept, request.query.accept, RecordTypes);
  if (type === "text/event-stream" || request.query.follow === true) {
    rejectBoundedParameters(request.query);
    const { topic, options } = await resolveRead(context, request, known, "latest");
    if (type === "text/event-stream")
      return gate.hold(reply, () => followSse(context, { request, reply }, topic, options, request.query));
    return gate.hold(reply, () => followNdjson(context, { request, reply }, topic, options));
  }
  const { topic, options } = await resolveRead(context, request, known, "earliest");
  checkQuota(context.engine, reply, "fetch");
  const result = await boundedRead(context, gate, reply, topic, options);
  resultHeaders(request, reply, topic, result);
  if (cacheHeaders(reply, topic, options, result, `records-${type}-${options.format}`) && isNotModified(request, reply))
    return reply.code(304).send();
  if (type === "application/x-ndjson") {
    const { format } = options;
    const lines = result.parts.map(({ records: found, partition }) =>
      isShared(found)
        ? Buffer.from(sharedLines(found, { format, partition }))
        : wireLines(found, { format, partition }),
    );
    return sendNdjson(reply, Buffer.concat(lines));
  }
  return reply.type("application/json; charset=utf-8").send(readReply(topic, result, options));
}

/** In a read that goes forward from a position, or waits for records, `key` is a filter instead. */
function isKeyLookup({ query, headers }: Pick<FastifyRequest<{ Querystring: RecordsQuery }>, "query" | "headers">) {
  if (query.order !== undefined) return true;
  if (query.key === undefined || query.follow === true) return false;
  if ((query.offset ?? query.until ?? query.wait ?? preferredWait(String(headers["prefer"]))) !== null) return false;
  if (query.cursor !== undefined && !isBackwardCursor(query.cursor)) return false;
  return negotiate(headers.accept, query.accept, RecordTypes) !== "text/event-stream";
}

async function keyed(
  gate: TailGate,
  { params, query, headers, context }: FastifyRequest<{ Params: ReadRequest["params"]; Querystring: RecordsQuery }>,
  reply: FastifyReply,
) {
  if (query.key === undefined && query.order === "oldest")
    rejectParameter("?order", "oldest requires the key parameter", "other reads are in log order by default");
  const topic = await findTopicToRead(context.engine, { params, query });
  const type = negotiate(headers.accept, query.accept, ["application/json", "application/x-ndjson"]);
  checkQuota(context.engine, reply, "fetch");
  const partition = params.partition ?? null;
  return recordsOfKey(context, reply, { topic, partition, query, type, signal: gate.signalOf(reply) });
}

async function values(gate: TailGate, request: ReadRequest, reply: FastifyReply) {
  if ((request.query.accept ?? request.headers.accept) === "text/event-stream") {
    const detail = "server-sent events cannot carry bare values exactly; use /records?events=unnamed";
    rejectRequest({ status: 406, slug: "not-acceptable", title: "Not acceptable", detail });
  }
  const { context } = request;
  const known = await findTopicToRead(context.engine, request);
  const type = negotiate(request.headers.accept, request.query.accept, ValueTypes);
  if (request.query.follow === true) {
    rejectBoundedParameters(request.query);
    const { topic, options } = await resolveRead(context, request, known, "latest");
    return gate.hold(reply, () =>
      followValues(context, { request, reply }, topic, options, type === "application/x-ndjson"),
    );
  }
  const { topic, options } = await resolveRead(context, request, known, "earliest");
  checkQuota(context.engine, reply, "fetch");
  const result = await boundedRead(context, gate, reply, topic, options);
  resultHeaders(request, reply, topic, result);
  const raw = request.query.raw === true || type === "application/octet-stream";
  if (
    cacheHeaders(reply, topic, options, result, `values-${raw ? "raw" : type}-${options.format}`) &&
    isNotModified(request, reply)
  )
    return reply.code(304).send();
  const all = result.parts.flatMap((part) => part.records);
  if (raw)
    return reply.header("content-disposition", "attachment").type("application/octet-stream").send(valuesRaw(all));
  switch (type) {
    case "application/x-ndjson":
      return sendNdjson(reply, valueNdjson(all, options.format));
    case "application/json": {
      const list = all.map((record) => (record.value === null ? "null" : valueText(record.value, options.format).json));
      return reply
        .type("application/json; charset=utf-8")
        .send(`{"values":[${list.join(",")}],${trailingFields(topic, result)}}\n`);
    }
    default:
      return reply.type("text/plain; charset=utf-8").send(valueLines(all));
  }
}

/** Sent as bytes, because Fastify would add a charset parameter to a string, and this media type has none. */
function sendNdjson(reply: FastifyReply, lines: Uint8Array): FastifyReply {
  return reply.header("content-type", "application/x-ndjson").send(lines);
}

async function boundedRead(
  context: RequestContext,
  gate: TailGate,
  reply: FastifyReply,
  topic: TopicInfo,
  options: ReadOptions,
): Promise<ReadResult> {
  const read = () => readForCaller(context, topic, options, gate.signalOf(reply));
  const result = await (options.waitMs > 0 ? gate.count(reply, read) : read());
  throwIfRevoked(reply);
  if (options.format !== "schema") return result;
  const decode = async (part: ReadResult["parts"][number]) => ({
    ...part,
    records: [...(await inFormat(context, topic.name, options.format, part.records, options.serdes))],
  });
  return { ...result, parts: await Promise.all(result.parts.map(decode)) };
}

function readReply(topic: TopicInfo, result: ReadResult, options: ReadOptions): string {
  const list = result.parts.flatMap((part) =>
    part.records.map((record) => readRecord(record, part.partition, options.format)),
  );
  return `{"records":[${list.join(",")}],${trailingFields(topic, result)}}\n`;
}

function cursorText(topic: TopicInfo, result: ReadResult): string {
  return formatCursor(new Map(result.parts.map((part) => [part.partition, part.next])), topic.topicId);
}

/** The response fields that follow the records. */
function trailingFields(topic: TopicInfo, result: ReadResult): string {
  const numbers = (pick: (part: ReadResult["parts"][number]) => number) =>
    JSON.stringify(
      Object.fromEntries(
        result.parts.filter((part) => part.end !== -1).map((part) => [String(part.partition), pick(part)]),
      ),
    );
  const gaps = result.gaps.length === 0 ? "" : `,"gaps":${JSON.stringify(result.gaps)}`;
  const unavailable = result.unavailable.length === 0 ? "" : `,"unavailable":${JSON.stringify(result.unavailable)}`;
  return `"next":"${cursorText(topic, result)}","up_to_date":${result.upToDate},"high_watermark":${numbers((part) => part.highWatermark)},"log_start":${numbers((part) => part.logStart)}${gaps}${unavailable}`;
}

function resultHeaders(request: ReadRequest, reply: FastifyReply, topic: TopicInfo, result: ReadResult): void {
  reply.headers({
    ...positionHeaders(request.url, topic, result),
    "up-to-date": String(result.upToDate),
    vary: "Accept, Accept-Encoding, Origin",
  });
  // A body of raw values cannot report a gap.
  if (result.gaps.length > 0) reply.header("vitrine-gap", result.gaps[0]!.reason);
}
