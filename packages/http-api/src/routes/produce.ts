/**
 * The routes that write records: POST /topics/{t}/values takes bare values, and POST /topics/{t}/records takes
 * envelopes, which can also have a key, headers and a partition.
 *
 *     curl localhost:8080/topics/orders/values -d hello
 *
 * A body is either buffered or streamed, and its content type decides which. A buffered body, like the one above, is
 * read and validated as a whole, so a mistake in it writes nothing. A streamed body (NDJSON, lines or CSV) may never
 * end, so its records are written as they arrive, and each gets its own receipt (`http/streamed-write.ts`).
 *
 * A buffered write takes these steps, of which the second is skipped for a plain write to an existing topic:
 *
 * 1. `produceValues` or `produceRecords` turns the body into records.
 * 2. `prepareAndProduce` creates the topic, and encodes the records with their schema.
 * 3. `produceAllowed` applies a page token's limits, a condition and the lookup of keys.
 * 4. `produceBatches` gives the records to the caller's `Producer`, and responds with their offsets.
 *
 * That is the most frequent request, so its path avoids `request.engine` and `request.context`, which are built on
 * first use, and awaits a promise only if there is something to wait for.
 */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import type { FastifyReply, FastifyRequest } from "fastify";
import Type from "typebox";
import { ProduceReply, ReceiptLine, RecordBatch, RecordEnvelope, rejectRequest } from "@vitrine/api";
import { chargeRequest, type Expansion, URL_TOKEN_PAGES } from "@vitrine/http-server";
import { requireCapability } from "../access/attached.ts";
import { pageWriteCheck } from "../access/key-limit.ts";
import { onTopic } from "../access/permissions.ts";
import { jsonValue, parseRecordsBody } from "../body/envelope.ts";
import type { Envelope } from "../body/envelope.ts";
import { eventsExpansion, recordsExpansion, valueExpansion } from "../body/expansion.ts";
import { mediaType } from "../body/media-type.ts";
import type { MediaType } from "../body/media-type.ts";
import { bufferedBody, readBody } from "../body/read-body.ts";
import { JSON_TYPES } from "../body/read-json.ts";
import { keyOf, keysOfStream } from "../body/record-keys.ts";
import { toUtf8 } from "../body/text-encoding.ts";
import {
  type Condition,
  placeConditional,
  readCondition,
  rejectCondition,
} from "../writing/conditions/write-condition.ts";
import { EVENT_BATCH, attributesIn, eventsOfBatch, isEvent } from "../http/cloud-events.ts";
import type { HttpLimits } from "../options.ts";
import { awaitPartitions, type CallerIdentity, hasPartitions, WITHDRAWN, recordTimeMs } from "@vitrine/kafka-client";
import { conditionMismatch, fail, findTopic, KafkaError } from "@vitrine/kafka-client";
import type { StreamSource } from "../writing/produce/stream-run.ts";
import { checkQuota } from "../access/quota.ts";
import type { NewRecord } from "@vitrine/kafka-client";
import { produceStream } from "../http/streamed-write.ts";
import { countOfAttempt, earlierCounts } from "../writing/produce/earlier-attempt.ts";
import { groupByPartition, produceBatches, type BufferedWrite } from "../http/buffered-write.ts";
import { ValuesQuery, withDelay, WriteQuery, writeOptions } from "../writing/produce/write-options.ts";
import type { WriteOptions } from "../writing/produce/write-options.ts";
import { writeIdentity, WriteIdentityHeaders } from "../writing/produce/identity-headers.ts";
import type { SchemaParts } from "../schemas/schema-values.ts";
import { encodeAll, encodeEach, usesSchema, withOwnSchemas, withSchemaOf } from "../schemas/write-with-schema.ts";
import { needsPlan, type PlacementPlan, planPlacement } from "../writing/placement/placement-plan.ts";
import { bodies, BYTES, NO_CONTENT_SCHEMA, PartitionParams, replies, TopicParams } from "./schemas.ts";
import { DEFAULT_TYPES, csvSource, envelopeSource, valueSource } from "./stream-sources.ts";

const WriteHeaders = Type.Object({
  ...WriteIdentityHeaders.properties,
  "if-match": Type.Optional(Type.String({ description: "write one keyed record only if its key has this version" })),
  "if-none-match": Type.Optional(Type.String({ description: "*: write it only if its key has no value" })),
});

export const produceRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { limits } = app.context;
  const receipts = {
    ...replies(
      { 201: ProduceReply, 202: NO_CONTENT_SCHEMA },
      [400, 403, 404, 409, 412, 413, 415, 422, 429, 501, 503, 504, 507],
    ),
    200: {
      description:
        "All records were written. A stream (NDJSON, json-seq, lines, CSV, split=array) gets one line per record, in " +
        "order. An endless upload gets them live, and a failure aborts its response; if it does not read them, one " +
        "line may cover several records, given by `last_n`, `last_offset` and `records`. An error has them in " +
        "`receipts`",
      content: { "application/json": { schema: ProduceReply }, "application/x-ndjson": { schema: ReceiptLine } },
    },
  };
  const sameReceipts = { ...receipts, 200: { ...receipts[200], description: "As for POST /topics/{topic}/records" } };
  for (const [path, params, suffix] of [
    ["/topics/:topic", TopicParams, ""],
    ["/topics/:topic/partitions/:partition", PartitionParams, "ToPartition"],
  ] as const) {
    app.post(`${path}/values`, {
      schema: {
        tags: ["records"],
        operationId: `produceValues${suffix}`,
        summary: suffix
          ? "Same as POST /topics/{topic}/values with `partition`"
          : "Produce bare values: the whole body, or each line, JSON item, array element or CSV row",
        params,
        querystring: ValuesQuery,
        headers: WriteHeaders,
        body: bodies({
          "application/json": {},
          "application/x-ndjson": {},
          "application/json-seq": {},
          "text/plain": {},
          "text/csv": {},
          "*/*": BYTES,
        }),
        response: sameReceipts,
      },
      config: {
        permission: onTopic("WRITE"),
        openTo: URL_TOKEN_PAGES,
        audit: "none",
        kafkaRequest: "Produce",
        acceptsBeacons: true,
      },
      handler: (request, reply) => produceValues(request, reply, limits),
    });
    app.post(`${path}/records`, {
      schema: {
        tags: ["records"],
        operationId: `produceRecords${suffix}`,
        summary: suffix
          ? "Same as POST /topics/{topic}/records with `partition`"
          : 'Produce envelopes: one, an array, {"records": [...]}, one per NDJSON line, or CSV rows',
        params,
        querystring: WriteQuery,
        headers: WriteHeaders,
        body: bodies({
          "application/json": Type.Union([Type.Array(RecordEnvelope), RecordEnvelope, RecordBatch]),
          "application/x-ndjson": {},
          "application/json-seq": {},
          "text/csv": {},
        }),
        response: suffix ? sameReceipts : receipts,
      },
      config: {
        permission: onTopic("WRITE"),
        openTo: URL_TOKEN_PAGES,
        audit: "none",
        kafkaRequest: "Produce",
        acceptsBeacons: true,
      },
      handler: (request, reply) => produceRecords(request, reply, limits),
    });
  }
};

type WriteRequest = FastifyRequest<{ Params: { topic: string; partition?: number }; Querystring: ValuesQuery }>;

/** The options in the query, the path and the conditional headers. It rejects those that contradict each other. */
function optionsOf(request: WriteRequest): WriteOptions {
  const options = writeOptions(request.query, request.writerName, request.socket);
  if (options.delayMs > 0)
    requireCapability(request.context.engine.extensions.has("delayed-jobs"), "a job cannot be delayed");
  const { topic, partition = options.partition } = request.params;
  const condition = readCondition(request, topic, request.headers["if-match"], request.headers["if-none-match"]);
  if (condition === undefined) return partition === options.partition ? options : { ...options, partition };
  if (options.acks !== "all") rejectCondition(`an election could undo a write with acks=${options.acks}`, "omit acks");
  if (options.followsKeys === false) rejectCondition("a condition needs a lookup of its key", "omit follow_keys");
  return { ...options, partition, condition };
}

function identityOf(request: FastifyRequest): CallerIdentity | null {
  return writeIdentity(request.headers, request.principal);
}

/** `csvSchemas`: those for which the rows of a CSV body are read, so that the same ones encode them. */
async function produceStreamed<Piece>(
  exchange: { request: WriteRequest; reply: FastifyReply },
  options: WriteOptions,
  source: StreamSource<Piece>,
  csvSchemas?: SchemaParts,
) {
  if (options.condition !== undefined)
    rejectCondition("a condition applies to one record, not to a stream", "send it as application/json, without split");
  if (identityOf(exchange.request) !== null)
    rejectRequest(
      "invalid-parameter",
      "idempotent writes are not supported for streams: records are written as they arrive, and the receipts " +
        "show the progress",
      { hint: "send the records as one body: an array of envelopes, as application/json" },
    );
  const { query, context, services } = exchange.request;
  const known = await topicToWrite(exchange.request, options);
  const topic = await awaitPartitions(context.engine, known, [options.partition]);
  const withSchema = await withSchemaOf(context, topic.name, query, csvSchemas);
  const write = { topic, options, isBuffered: query.split === "array" };
  if (withSchema === null) return produceStream(context, services.producer, exchange, { ...write, source });
  return produceStream(context, services.producer, exchange, { ...write, source: encodeEach(source, withSchema) });
}

/** POST /values: the body is one value, unless its type or `split` divides it. */
async function produceValues(request: WriteRequest, reply: FastifyReply, limits: HttpLimits) {
  checkQuota(request.services.engine, reply, "produce");
  const type = mediaType(request.headers["content-type"]);
  const options = optionsOf(request);
  const identity = identityOf(request);
  const { recordBytes } = limits;
  const found = request.services.schemasOf(request.params.topic);
  const own = found instanceof Promise ? await found : found;
  // An event whose data is a CSV is one record.
  const rows = isEvent(request.headers)
    ? null
    : csvSource(type, withOwnSchemas(request.query, own), options, recordBytes);
  if (rows !== null) return produceStreamed({ request, reply }, options, await rows, own);
  const source = valueSource({ type, split: request.query.split, options, recordBytes });
  if (source !== null) return produceStreamed({ request, reply }, options, source);
  const given = await readWholeBody(request, limits);
  const body = isTextType(type) ? toUtf8(given, type.charset) : given;
  const waiting =
    type.name === EVENT_BATCH
      ? chargeList(request, eventsExpansion(body, listOptions(request, options, own)))
      : chargeRequest(request.raw, valueExpansion(body));
  if (waiting !== undefined) await waiting;
  const keyOfEvent = type.name === EVENT_BATCH ? keysOfStream(options) : null;
  const records = valuesOf(request, type, body).map(({ value, headers }, index) => ({
    record: {
      key: keyOfEvent ? keyOfEvent(value!) : keyOf(value, options),
      value,
      headers,
      timestampMs: recordTimeMs(),
    },
    partition: options.partition,
    pointer: `/${index}`,
    isRawValue: type.name === "application/octet-stream",
  }));
  return await produceBuffered(request, reply, { options, records, identity }, own);
}

/** Takes the short path if the cached metadata already has the topic and every partition that the records name. */
function produceBuffered(
  request: WriteRequest,
  reply: FastifyReply,
  write: Omit<BufferedWrite, "topic">,
  own: SchemaParts,
) {
  const { options, records, identity } = write;
  if (records.length === 0) rejectRequest("no-records", "the body contains no records");
  const topic = usesSchema(request.query, own) ? undefined : request.services.topics.existing(request.params.topic);
  if (topic === undefined || !hasPartitions(topic, partitionsOf(write)))
    return prepareAndProduce(request, reply, write);
  return produceAllowed(request, reply, { topic, options, records, identity });
}

const partitionsOf = ({ records }: Pick<BufferedWrite, "records">) => records.map(({ partition }) => partition);

/**
 * Returns the topic, and creates it unless `auto_create=false`.
 *
 * Without a controller quorum, the creation waits, as a write does for a leader. The caller may disconnect meanwhile
 * and send its record elsewhere. Writing the record when the quorum returns would then be a surprise, so it is
 * withdrawn.
 */
async function topicToWrite({ context: { engine }, services, params, query }: WriteRequest, options: WriteOptions) {
  if (query.auto_create === false) await findTopic(engine, params.topic);
  const isBlocked = engine.topic(params.topic) === undefined && !engine.hasQuorum();
  const topic = await services.topics.topicFor(params.topic, options.timeoutMs, engine);
  if (isBlocked && options.shouldWithdraw?.() === true) fail(WITHDRAWN);
  return topic;
}

/** Creates the topic if necessary, waits for new partitions, and applies the schemas. */
async function prepareAndProduce(request: WriteRequest, reply: FastifyReply, write: Omit<BufferedWrite, "topic">) {
  const { context, params, query } = request;
  // A write that expects a version must not create the topic.
  if (typeof write.options.condition === "object")
    await findTopic(context.engine, params.topic).catch((error: unknown) => {
      if (!(error instanceof KafkaError) || error.failure.reason?.kind !== "unknown-topic") throw error;
      fail({ ...conditionMismatch(params.topic, null), message: error.message });
    });
  const known = await topicToWrite(request, write.options);
  const topic = await awaitPartitions(context.engine, known, partitionsOf(write));
  const records = await encodeAll(write.records, await withSchemaOf(context, topic.name, query));
  return produceAllowed(request, reply, { ...write, topic, records });
}

/** The last step before the producer, which every buffered write passes. A page token may write only its own keys. */
export function produceAllowed(request: FastifyRequest, reply: FastifyReply, given: BufferedWrite) {
  const check = pageWriteCheck(request.identity, given.topic.name);
  let write =
    check === null ? given : { ...given, records: given.records.map((one) => ({ ...one, record: check(one.record) })) };
  if (write.options.condition !== undefined) write = conditional(request, write, write.options.condition);
  request.identity.chargeBatch?.(write.records.length);
  if (needsPlan(request.services, write.topic, write.records, write.options.followsKeys))
    return produceWithLookup(request, reply, write);
  return producePlanned(request, reply, write);
}

/** Sends the write through the conditional writer, which stores it only if its key has the expected version. */
function conditional({ identity: caller, services }: FastifyRequest, write: BufferedWrite, condition: Condition) {
  if (write.identity?.kind === "producer")
    rejectCondition("Producer-Seq applies to one partition, but a condition chooses its own", "use Idempotency-Key");
  const send: BufferedWrite["send"] = async (delivery, [record], identity) => {
    const [outcome] = await services.conditionalWriter.write({
      delivery,
      writes: [{ record: record!, condition }],
      isIdempotent: identity !== null,
      send: (...batch) => services.producer.send(...batch, identity),
    });
    return outcome!;
  };
  return { ...write, records: placeConditional(caller, write.topic, write.records, condition), send };
}

/**
 * After a topic has gained partitions, or if a client uses another partitioner, a key may be in a partition that its
 * hash does not select. The plan looks up where it is, so that a value replaces it and a tombstone deletes it.
 */
async function produceWithLookup(request: FastifyRequest, reply: FastifyReply, write: BufferedWrite) {
  const hasSequence = write.identity?.kind === "producer";
  const plan = await planPlacement(request, write.topic, write.records, { ...write.options, hasSequence });
  return producePlanned(request, reply, write, plan);
}

/** A retry goes where its first attempt went, even if the topic has gained partitions since (IK1). */
function producePlanned({ services }: FastifyRequest, reply: FastifyReply, write: BufferedWrite, plan?: PlacementPlan) {
  const { producer } = services;
  const { topic, identity, options, records } = write;
  if (identity?.kind !== "key" || earlierCounts(topic).length === 0 || records.every((one) => one.partition !== null))
    return produceBatches(producer, reply, write, plan);
  const batchesFor = (partitionCount: number) =>
    new Map(
      groupByPartition(producer, { ...write, partitionCount }, plan).map(([partition, group]) => [
        partition,
        group.map(({ record }) => withDelay(record, options)),
      ]),
    );
  return countOfAttempt(services.settingsEngine, { topic, identity, options, batchesFor }).then((partitionCount) =>
    produceBatches(producer, reply, { ...write, partitionCount }, plan),
  );
}

/** Reads a buffered body, after waiting for space in the produce buffer. */
export async function readWholeBody({ raw, services }: FastifyRequest, limits: HttpLimits): Promise<Buffer> {
  const { bufferedBodyBytes: bytesMax, bufferedBodyIdleMs: idleMs } = limits;
  // Node delivers a body that arrived with its headers before this resumes.
  await services.producer.budget.room();
  return bufferedBody(raw, bytesMax) ?? readBody(raw, { bytesMax, idleMs });
}

type Value = Pick<NewRecord, "value" | "headers">;

/** Reads a body that is one value, whatever its type. */
export async function readOneValue(request: FastifyRequest, type: MediaType, limits: HttpLimits): Promise<Value> {
  const given = await readWholeBody(request, limits);
  const body = isTextType(type) ? toUtf8(given, type.charset) : given;
  await chargeRequest(request.raw, valueExpansion(body));
  return valueOf(request, type, body);
}

/** How many copies of each record the later steps make, which the request is charged for before it is parsed. */
function listOptions({ identity, query }: WriteRequest, options: WriteOptions, own: SchemaParts) {
  const { delayMs, followsKeys, keyField } = options;
  const copies = Number(usesSchema(query, own)) + Number(delayMs > 0) + Number(identity.method === "page-token");
  // Following a key costs as much as the lookup of a tombstone.
  return { copies: copies + Number(keyField !== null) + (followsKeys ? 2 : 0), checkCount: identity.checkBatch };
}

/** A list that exceeds its token's rate is rejected before it takes memory, or waits for it. */
function chargeList({ identity, raw }: WriteRequest, list: Expansion): Promise<void> | undefined {
  return chargeRequest(raw, identity.checkBatch === undefined ? list : { ...list, heapBytesMax: Infinity });
}

const isJsonType = ({ name }: MediaType) => name === "application/json" || name.endsWith("+json");
const hasOtherCharset = ({ charset }: MediaType) => charset !== null && charset !== "utf-8";
/** Many clients send any bytes as `text/plain` by default, so only a charset shows that they need converting. */
const isTextType = (type: MediaType) => isJsonType(type) || (type.name === "text/plain" && hasOtherCharset(type));

/** One value, or the events of a batch. A JSON body must be UTF-8. */
function valuesOf(request: FastifyRequest, type: MediaType, body: Uint8Array): Value[] {
  if (type.name !== EVENT_BATCH) return [valueOf(request, type, body)];
  const { events, type: each } = eventsOfBatch(body);
  return events.map((value) => ({ value, headers: [{ key: "content-type", value: Buffer.from(each) }] }));
}

function valueOf({ headers }: FastifyRequest, type: MediaType, body: Uint8Array): Value {
  const isJson = isJsonType(type);
  const attributes = attributesIn(headers);
  const isPlain = DEFAULT_TYPES.has(type.name);
  // A CloudEvent's content type is an attribute, and is always stored. Plain JSON and binary values do not need the
  // header.
  const storesType = !isPlain && (isEvent(headers) || !IMPLICIT_TYPES.has(type.name));
  const contentType = headers["content-type"] ?? "";
  const isConverted = isTextType(type) && hasOtherCharset(type);
  const storedType = isConverted ? contentType.replace(/charset="?[^";]*"?/i, "charset=utf-8") : contentType;
  const isWithoutData = isPlain && isEvent(headers) && body.length === 0;
  return {
    value: isWithoutData ? null : isJson ? jsonValue(body) : body,
    headers: [...(storesType ? [{ key: "content-type", value: Buffer.from(storedType) }] : []), ...attributes],
  };
}

const IMPLICIT_TYPES = new Set(["application/json", "application/octet-stream"]);

/** POST /records: the body has envelopes. The key and partition in the query apply to those that name none. */
async function produceRecords(request: WriteRequest, reply: FastifyReply, limits: HttpLimits) {
  checkQuota(request.services.engine, reply, "produce");
  const type = mediaType(request.headers["content-type"]);
  const options = optionsOf(request);
  const identity = identityOf(request);
  const withKey = (envelope: Envelope): Envelope => {
    if ((options.key ?? options.keyField ?? options.partition) === null) return envelope;
    const { record, partition } = envelope;
    const key = record.key ?? keyOf(record.value, options);
    return { ...envelope, record: { ...record, key }, partition: partition ?? options.partition };
  };
  const { recordBytes } = limits;
  const found = request.services.schemasOf(request.params.topic);
  const own = found instanceof Promise ? await found : found;
  const rows = csvSource(type, withOwnSchemas(request.query, own), options, recordBytes);
  if (rows !== null) return produceStreamed({ request, reply }, options, await rows, own);
  const source = envelopeSource({ type, recordBytes }, withKey);
  if (source !== null) return produceStreamed({ request, reply }, options, source);
  if (!JSON_TYPES.has(type.name))
    rejectRequest(
      "unsupported-media-type",
      "/records accepts envelopes as application/json, application/x-ndjson or application/json-seq, and rows " +
        `as text/csv, but not ${JSON.stringify(type.name)}`,
      {
        // /values would store a batch, such as one of a Kafka REST proxy's type, as a single value.
        hint: "send envelopes with Content-Type: application/json; to store the whole body as one value, use /values",
      },
    );
  const body = toUtf8(await readWholeBody(request, limits), type.charset);
  const waiting = chargeList(request, recordsExpansion([body], listOptions(request, options, own)));
  if (waiting !== undefined) await waiting;
  const records = parseRecordsBody(body, recordTimeMs()).map(withKey);
  return await produceBuffered(request, reply, { options, records, identity }, own);
}
