/** Read routes: GET .../records (envelopes) and .../values (bare values), as bounded reads, long polls and tails. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { KEY_LIMITED_PAGES, URL_TOKEN_PAGES } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import { formatCursor, isBackwardCursor, ReadReply, rejectRequest, strictObject, throwProblem } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import { keyFilterDenial, keyLimitOf } from "../access/key-limit.ts";
import { onTopic } from "../access/permissions.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { earlierPositions, refreshTopic } from "@vitrine/kafka-client";
import { COMPRESSIBLE } from "../http/compression.ts";
import { isNotModified } from "../http/etag.ts";
import { negotiate } from "../http/negotiation.ts";
import { withStoredKey } from "../writing/keys/stored-key.ts";
import type { HttpContext, RequestContext } from "../options.ts";
import { cacheHeaders } from "../http/caching.ts";
import { valueLines, valueText, valuesRaw } from "../reading/records/format.ts";
import { readRecordItems, sharedLines, wireLines, withVersion } from "../reading/records/record-json.ts";
import { valueNdjson } from "../reading/records/value-ndjson.ts";
import { type DecodedRecord, inFormat } from "../schemas/decoded-records.ts";
import { positionHeaders } from "../reading/records/position-headers.ts";
import {
  findTopicToRead,
  preferredWait,
  ValuesReadQuery,
  readOptions,
  rejectBoundedParameters,
} from "../reading/records/read-options.ts";
import type { ReadOptions } from "../reading/records/read-options.ts";
import { readForCaller } from "../reading/records/read-records.ts";
import type { ReadResult } from "../reading/records/read-records.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import { checkQuota } from "../access/quota.ts";
import { followTail } from "../http/tail-reply.ts";
import type { TailGate } from "../http/tail-gate.ts";
import { isShared } from "../reading/shared-tail/state/shared-record.ts";
import { recordsOfKey, RecordsQuery } from "./records-of-key.ts";
import { ByMediaType, PartitionParams, TopicParams, replies } from "./schemas.ts";
import type { RouteScope } from "./scopes.ts";

const JSON_TYPE = "application/json; charset=utf-8";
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

type ReadPath = "records" | "values";
type ReadRequest = FastifyRequest<{ Params: { topic: string; partition?: number }; Querystring: ValuesReadQuery }>;

export const recordRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context, gate } = app;
  const problems = [400, 404, 406, 410, 416, 422, 429, 503, 504];
  for (const [path, params, suffix] of [
    ["/topics/:topic", TopicParams, ""],
    ["/topics/:topic/partitions/:partition", PartitionParams, "OfPartition"],
  ] as const) {
    app.get(`${path}/records`, {
      schema: {
        tags: ["records"],
        operationId: `readRecords${suffix}`,
        summary: suffix
          ? "Like GET /topics/{topic}/records, for one partition"
          : "Read records by offset, time, cursor or key; long poll with wait; tail as SSE, or NDJSON with follow=1",
        params,
        querystring: RecordsQuery,
        response: replies({ 200: RecordsReply, 304: Type.Null() }, problems),
      },
      config: { permission: onTopic("READ"), openTo: URL_TOKEN_PAGES, kafkaRequest: "Fetch" },
      ...COMPRESSIBLE,
      handler: (request, reply) =>
        isKeyLookup(request) ? keyed(gate, request, reply) : serveRead(gate, request, reply, "records"),
    });
    app.get(`${path}/values`, {
      schema: {
        tags: ["records"],
        operationId: `readValues${suffix}`,
        summary: suffix
          ? "Like GET /topics/{topic}/values, for one partition"
          : "Read bare values as lines, as NDJSON, or concatenated with raw=1",
        description:
          "As text/plain, every value ends with LF, including the last, so a file without a final newline that was " +
          "produced with split=lines comes back one byte longer. raw=1 returns only the value bytes.",
        params,
        querystring: ValuesReadQuery,
        response: replies({ 200: ValuesReply, 304: Type.Null() }, problems),
      },
      config: { permission: onTopic("READ"), openTo: URL_TOKEN_PAGES, kafkaRequest: "Fetch" },
      ...COMPRESSIBLE,
      handler: (request, reply) => serveRead(gate, request, reply, "values"),
    });
  }
  cursorInBody(app, context, gate, "records");
  cursorInBody(app, context, gate, "values");
};

const CursorBody = strictObject({
  cursor: Type.String({ maxLength: 400_000, description: "`next` from an earlier response" }),
});

const { order: _order, ...forwardParameters } = RecordsQuery.properties;
const CURSOR_READS = {
  records: { operationId: "readRecordsFrom", query: querySchema(forwardParameters), schema: RecordsReply },
  values: { operationId: "readValuesFrom", query: ValuesReadQuery, schema: ValuesReply },
};

/**
 * Adds a POST variant of a read route, because a cursor for hundreds of partitions exceeds the URL limits of servers
 * and proxies.
 */
function cursorInBody(app: RouteScope, context: HttpContext, gate: TailGate, path: ReadPath): void {
  const route = CURSOR_READS[path];
  const { offset: _offset, since: _since, timestamp: _timestamp, cursor: _cursor, ...rest } = route.query.properties;
  app.post(`/topics/:topic/${path}/read`, {
    schema: {
      tags: ["records"],
      operationId: route.operationId,
      summary: `Same as GET /topics/{topic}/${path}, for cursors that are too long for a URL`,
      params: TopicParams,
      querystring: querySchema(rest),
      body: CursorBody,
      response: replies({ 200: route.schema }, [400, 404, 406, 410, 413, 415, 416, 422, 429, 503]),
    },
    config: {
      permission: onTopic("READ"),
      allowedWhenReadOnly: true,
      openTo: KEY_LIMITED_PAGES,
      audit: "none",
      kafkaRequest: "Fetch",
    },
    ...COMPRESSIBLE,
    async handler(request, reply) {
      const { cursor } = request.body;
      Object.assign(request.query, { cursor });
      return serveRead(gate, request, reply, path);
    },
  });
}

function optionsOf(request: ReadRequest, topic: TopicInfo, fallback: "earliest" | "latest"): ReadOptions {
  const header = (name: "prefer" | "last-event-id") => {
    const value = request.headers[name];
    return typeof value === "string" ? value : undefined;
  };
  return readOptions(request.query, {
    topic,
    partition: request.params.partition ?? null,
    fallback,
    prefer: header("prefer"),
    resume: header("last-event-id"),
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
  const given = optionsOf(request, known, fallback);
  const denial = keyFilterDenial(keyLimitOf(context, "READ", known.name), request.query as RecordsQuery);
  if (denial !== null) throwProblem(denial);
  const filter = (await withStoredKey(context, known.name, given.filter))!;
  if (earlierPositions(known, given.start).size === 0) return { topic: known, options: { ...given, filter } };
  const topic = await refreshTopic(context.engine, known);
  return { topic, options: { ...optionsOf(request, topic, fallback), filter } };
}

async function serveRead(gate: TailGate, request: ReadRequest, reply: FastifyReply, path: ReadPath) {
  const { context, query, headers } = request;
  if (path === "values" && (query.accept ?? headers.accept) === "text/event-stream") {
    const detail = "server-sent events cannot carry bare values exactly; use /records?events=unnamed";
    rejectRequest("not-acceptable", detail);
  }
  const known = await findTopicToRead(context.engine, request);
  const type = negotiate(headers.accept, query.accept, path === "values" ? ValueTypes : RecordTypes);
  const isTail = type === "text/event-stream" || query.follow === true;
  if (isTail) rejectBoundedParameters(query);
  const { topic, options: given } = await resolveRead(context, request, known, isTail ? "latest" : "earliest");
  const form = query.raw === true || type === "application/octet-stream" ? "raw" : type;
  const options: ReadOptions = form === "raw" && given.format === "auto" ? { ...given, format: "json" } : given;
  if (isTail) return gate.hold(reply, () => followTail(context, reply, { request, topic, options, path, type }));
  checkQuota(context.engine, reply, "fetch");
  const result = await boundedRead(context, gate, reply, topic, options);
  resultHeaders(request, reply, topic, result);
  if (cacheHeaders(reply, topic, options, result, `${path}-${form}-${options.format}`) && isNotModified(request, reply))
    return reply.code(304).send();
  return (path === "values" ? sendValues : sendRecords)(reply, form, topic, result, options);
}

function sendRecords(reply: FastifyReply, type: string, topic: TopicInfo, result: ReadResult, { format }: ReadOptions) {
  if (type === "application/x-ndjson") {
    const lines = result.parts.map(({ records: found, partition }) =>
      isShared(found)
        ? Buffer.from(sharedLines(found, { format, partition }))
        : wireLines(found, { format, partition }),
    );
    return sendNdjson(reply, Buffer.concat(lines));
  }
  const list = result.parts
    .filter(({ records }) => records.length > 0)
    .map(({ records, partition }) => readRecordItems(records, partition, format));
  return reply.type(JSON_TYPE).send(`{"records":[${list.join(",")}],${trailingFields(topic, result)}}\n`);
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

function sendValues(reply: FastifyReply, type: string, topic: TopicInfo, result: ReadResult, options: ReadOptions) {
  const all: DecodedRecord[] = result.parts.flatMap((part) => part.records);
  // A bare value has no `schema_fault`.
  if (all.some(({ schemaError, decodedKey: key }) => schemaError !== undefined || (key && "fault" in key)))
    reply.header("vitrine-warning", "a record cannot be decoded and is returned as stored; /records has the reason");
  switch (type) {
    case "raw":
      return reply.header("content-disposition", "attachment").type("application/octet-stream").send(valuesRaw(all));
    case "application/x-ndjson":
      return sendNdjson(reply, valueNdjson(all, options.format));
    case "application/json": {
      const list = all.map((record) => (record.value === null ? "null" : valueText(record.value, options.format).json));
      return reply.type(JSON_TYPE).send(`{"values":[${list.join(",")}],${trailingFields(topic, result)}}\n`);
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
  const read = () =>
    reply.server.unsent.readPage(options, (bytes) =>
      readForCaller(context, topic, { ...options, bytes }, gate.signalOf(reply)),
    );
  const result = await (options.waitMs > 0 ? gate.count(reply, read) : read());
  throwIfRevoked(reply);
  const decode = async (part: ReadResult["parts"][number]) => {
    const decoded = await inFormat(context, topic.name, options.format, part.records, options.serdes);
    const records = options.hasVersions
      ? decoded.map((one) => withVersion(one, topic.topicId, part.partition))
      : decoded;
    return { ...part, records };
  };
  return { ...result, parts: await Promise.all(result.parts.map(decode)) };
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
    ...positionHeaders(request.clientUrl, topic, result),
    "up-to-date": String(result.upToDate),
    vary: "Accept, Accept-Encoding, Origin",
  });
  // A body of raw values cannot report a gap.
  if (result.gaps.length > 0) reply.header("vitrine-gap", result.gaps[0]!.reason);
}
