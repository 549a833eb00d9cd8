/** Reads one record by offset, as an envelope or as its original value. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { offsetOutOfRange, ReadReply, rejectAs, throwProblem } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { startPositions, type LogRecord } from "@vitrine/kafka-client";
import { URL_TOKEN_PAGES } from "@vitrine/http-server";
import type { FastifyReply } from "fastify";
import Type from "typebox";
import { allowsKey, keyLimitOf, keyProblem } from "../access/key-limit.ts";
import { onTopic } from "../access/permissions.ts";
import { isJson } from "../body/json-scanner.ts";
import { attributesOut } from "../http/cloud-events.ts";
import { COMPRESSIBLE } from "../http/compression.ts";
import { isNotModified } from "../http/etag.ts";
import type { RequestContext } from "../options.ts";
import { querySchema } from "../http/query.ts";
import { checkQuota } from "../access/quota.ts";
import { decodingTag, recordCacheHeaders } from "../http/caching.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { readRecord } from "../reading/records/record-json.ts";
import { findTopicToRead, readOptions, ReadQuery } from "../reading/records/read-options.ts";
import { readRecords } from "../reading/records/read-records.ts";
import { inFormat } from "../schemas/decoded-records.ts";
import { ByMediaType, BYTES, PartitionParams, replies } from "./schemas.ts";

const OffsetParams = Type.Object({
  ...PartitionParams.properties,
  offset: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
});
const { value_format: valueFormat, isolation } = ReadQuery.properties;
const OneQuery = querySchema({ value_format: valueFormat, isolation });

/** How long a new leader's high watermark may take to catch up. */
const END_KNOWN_MS = 5_000;

export const oneRecordRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  app.get("/topics/:topic/partitions/:partition/records/:offset", {
    schema: {
      tags: ["records"],
      operationId: "readRecord",
      summary: "Read one record",
      params: OffsetParams,
      querystring: OneQuery,
      response: replies({ 200: ReadReply.properties.records.items, 304: Type.Null() }, [404, 410, 416, 422, 429, 503]),
    },
    config: { permission: onTopic("READ"), openTo: URL_TOKEN_PAGES, kafkaRequest: "Fetch" },
    ...COMPRESSIBLE,
    async handler(request, reply) {
      const { context } = request;
      const { partition, offset } = request.params;
      const info = await findTopicToRead(context.engine, request);
      checkQuota(context.engine, reply, "fetch");
      const { record, epoch } = await oneRecord(context, info, request.params, request.query, gate.signalOf(reply));
      const format = (request.query.value_format ?? "auto") as ValueFormat;
      const [shown = record] = await inFormat(context, info.name, format, [record]);
      recordCacheHeaders(reply, info, { partition, offset, epoch }, format + decodingTag([shown]));
      if (isNotModified(request, reply)) return reply.code(304).send();
      return reply.type("application/json; charset=utf-8").send(`${readRecord(shown, partition, format)}\n`);
    },
  });
  app.get("/topics/:topic/partitions/:partition/records/:offset/value", {
    schema: {
      tags: ["records"],
      operationId: "readRawValue",
      summary: "Read one value with its original bytes and content type, plus any CloudEvents attributes (binary mode)",
      params: OffsetParams,
      querystring: querySchema({ isolation }),
      response: replies(
        { 200: new ByMediaType({ "application/octet-stream": BYTES, "*/*": Type.Unknown() }), 304: Type.Null() },
        [404, 410, 416, 422, 429, 503],
      ),
    },
    config: { permission: onTopic("READ"), openTo: URL_TOKEN_PAGES, kafkaRequest: "Fetch" },
    async handler(request, reply) {
      const { context } = request;
      const { partition, offset } = request.params;
      const info = await findTopicToRead(context.engine, request);
      checkQuota(context.engine, reply, "fetch");
      const { record, epoch } = await oneRecord(context, info, request.params, request.query, gate.signalOf(reply));
      const value = valueOf(info, partition, record);
      recordCacheHeaders(reply, info, { partition, offset, epoch }, "value");
      if (isNotModified(request, reply)) return reply.code(304).send();
      return sendRawValue(reply, `${info.name}-${partition}-${offset}`, record, value);
    },
  });
};

async function oneRecord(
  context: RequestContext,
  topic: TopicInfo,
  { partition, offset }: { readonly partition: number; readonly offset: number },
  query: { readonly isolation?: string },
  signal: AbortSignal,
): Promise<{ readonly record: LogRecord; readonly epoch: number }> {
  const options = readOptions(
    { offset: String(offset), limit: 1, isolation: query.isolation ?? "committed" },
    { topic, partition, fallback: "earliest", prefer: undefined, resume: undefined },
  );
  const read = async () => (await readRecords(context.engine, { topic, options, keys: null, signal })).parts[0]!;
  let part = await read();
  if (part.records.length === 0 && (await endOf(context, topic, partition, options.isolation)) > offset)
    part = await read();
  const record = part.records[0];
  if (record === undefined) {
    const { logStart, end, highWatermark } = part;
    throwProblem(offsetOutOfRange({ topic: topic.name, partition, offset, logStart, end, highWatermark }));
  }
  if (record.offset !== offset)
    rejectAs(
      "OFFSET_OUT_OF_RANGE",
      `offset ${offset} of ${topic.name}-${partition} has no record: it was compacted or is a transaction marker`,
      { status: 404, hint: `the next record is at offset ${record.offset}` },
    );
  const keyLimit = keyLimitOf(context, "READ", topic.name);
  if (keyLimit !== undefined && !allowsKey(keyLimit, record.key))
    throwProblem(keyProblem(keyLimit, `read offset ${offset} of ${topic.name}-${partition}, which has another key`));
  return { record, epoch: part.next.epoch };
}

/**
 * Returns the end of the readable log. It waits for a new leader's high watermark to catch up, because an acknowledged
 * record would appear to be missing until then.
 */
async function endOf(
  { engine }: RequestContext,
  topic: TopicInfo,
  partition: number,
  level: "committed" | "uncommitted",
): Promise<number> {
  const deadline = performance.now() + END_KNOWN_MS;
  const request = { topic, partitions: [partition], start: { from: "latest" }, isolation: level } as const;
  return (await startPositions(engine, { ...request, deadline })).get(partition)!.offset;
}

function valueOf(topic: TopicInfo, partition: number, { value, offset, headers }: LogRecord): Uint8Array {
  if (value !== null) return value;
  // An event without data is a record without a value.
  if (attributesOut(headers).size > 0) return new Uint8Array(0);
  const detail = `offset ${offset} of ${topic.name}-${partition} is a tombstone: it has no value`;
  return rejectAs("INVALID_RECORD", detail, { status: 404 });
}

/** Every value is sent as a sandboxed download, so that a browser never executes it. */
export function sendRawValue(reply: FastifyReply, name: string, record: LogRecord, value: Uint8Array) {
  const stored = record.headers.findLast((header) => header.key.toLowerCase() === "content-type")?.value;
  const contentType = stored === null || stored === undefined ? "" : Buffer.from(stored).toString("latin1");
  // The stored type is validated to prevent header injection.
  const type = /^[\w.+-]+\/[\w.+-]+(?:; ?[\w-]+=[\w."-]+)*$/.test(contentType)
    ? contentType
    : isJson(value)
      ? "application/json"
      : "application/octet-stream";
  return reply
    .headers({
      "content-disposition": `attachment; filename="${name}"`,
      "content-security-policy": "default-src 'none'; sandbox",
      "vitrine-offset": String(record.offset),
      ...Object.fromEntries(attributesOut(record.headers)),
    })
    .type(type)
    .send(Buffer.from(value));
}
