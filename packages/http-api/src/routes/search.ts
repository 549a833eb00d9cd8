/** GET /topics/{topic}/search: streams the records that match a filter as they are found, with progress lines. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { KEY_LIMITED_PAGES } from "@vitrine/http-server";
import type { FastifyReply, FastifyRequest } from "fastify";
import {
  DEFAULT_SERDES,
  formatCursor,
  kafkaProblem,
  problemOf,
  SerdeParameters,
  serdeParameters,
  strictObject,
  type TopicSerdes,
} from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import type { Static } from "typebox";
import { onTopic } from "../access/permissions.ts";
import { problemText } from "../errors/error-reply.ts";
import type { RequestContext } from "../options.ts";
import { checkQuota } from "../access/quota.ts";
import { CSV_HEAD, csvRow } from "../reading/records/csv-row.ts";
import { putEnvelopeLine } from "../reading/records/envelope-line.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { outputFor } from "../reading/records/record-json.ts";
import { inFormatEach } from "../schemas/decoded-records.ts";
import { findTopicToRead, LIMIT_DEFAULT, ReadQuery, SERDE_PARAMETERS } from "../reading/records/read-options.ts";
import { type FoundRecord, TopicSearch } from "@vitrine/operations";
import { unreadable, findTopic } from "@vitrine/kafka-client";
import { querySchema } from "../http/query.ts";
import { endCursorOf, planOf, rejectTypedKey } from "../reading/search/search-plan.ts";
import { hasSerde } from "../reading/serdes/decode-part.ts";
import { StreamReply } from "../http/stream-reply.ts";
import { takeTurn } from "../http/take-turn.ts";
import { wireRecord } from "../reading/subscriptions/wire-record.ts";
import type { TailGate } from "../http/tail-gate.ts";
import { ByMediaType, replies, TopicParams } from "./schemas.ts";

/** The interval between progress lines while no records match. */
const PROGRESS_MS = 250;
/** Few enough for progress to be reported in time. */
const STEP_BYTES = 16 * 1024 * 1024;

const { since, timestamp, partitions, isolation, value_format: valueFormat, limit } = ReadQuery.properties;
const SearchQuery = querySchema({
  filter: Type.String({
    maxLength: 8_000,
    description: 'alice, "two words", value.total > 100 and not headers.region = eu',
  }),
  key: Type.String({ maxLength: 8_000, description: "only records with this key, located through the key index" }),
  records: Type.String({
    maxLength: 50_000,
    description: "only these records, by partition and offset: 0:17,0:20-24,2:9",
  }),
  latest_by_key: Type.Boolean({
    description: "only the latest record per key in each partition; for a topic's current state, use `/latest`",
  }),
  order: Type.String({ enum: ["newest", "oldest"], description: "which end to start from; default newest" }),
  since,
  timestamp,
  until: Type.String({
    maxLength: 40,
    description: "only records before this time: ISO 8601, milliseconds since 1970, or a duration before now",
  }),
  skip_late: Type.Boolean({
    description: "end each partition at its first record at or after `until`, which is faster but misses late records",
  }),
  partitions,
  limit,
  cursor: Type.String({ maxLength: 400_000, description: "`next` from an earlier search, to continue it" }),
  start: Type.String({ maxLength: 400_000, description: "lowest offset of each partition, as a cursor: 0:42" }),
  end: Type.String({
    maxLength: 400_000,
    description: "`end` from an earlier search, to exclude records written since",
  }),
  isolation,
  value_format: valueFormat,
  ...SERDE_PARAMETERS,
  preview: Type.Integer({
    minimum: 1,
    description: "truncate longer values to this many bytes; `size` has the full length. Does not apply to downloads",
  }),
  keep_partition: Type.Boolean({ description: "with download=ndjson: include the source partition in each envelope" }),
  download: Type.String({
    enum: ["ndjson", "csv"],
    description:
      "return only the records, as a file of `/records` envelopes or spreadsheet rows. Returns all matches unless " +
      "`limit` is set. With value_format=schema, keys and values are decoded",
  }),
});
type SearchQuery = Static<typeof SearchQuery>;

const { filter, key, records, cursor, start, end, ...inUrl } = SearchQuery.properties;
const SearchBody = strictObject({ filter, key, records, cursor, start, end });

const FOUND = new ByMediaType({ "application/x-ndjson": Type.String(), "text/csv": Type.String() });

type SearchRequest = FastifyRequest<{ Params: Static<typeof TopicParams>; Querystring: SearchQuery }>;

export const searchRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  app.get("/topics/:topic/search", {
    schema: {
      tags: ["records"],
      operationId: "searchRecords",
      summary: "Search a topic for records that match a filter, newest first",
      description:
        "Streams one record per line. Lines whose only field is `search` report progress: `state` is looking, done, " +
        "limit or failed; `next` is the cursor to continue from; `end` has the end offsets of the searched range; " +
        "`indexed` counts offsets covered by a key index lookup; `undecoded`, if present, counts records whose " +
        "fields the filter could not check because decoding timed out; `deleted`, if present, counts offsets that " +
        "were deleted before they were searched.",
      params: TopicParams,
      querystring: SearchQuery,
      response: replies({ 200: FOUND }, [404, 422, 429, 503]),
    },
    config: { permission: onTopic("READ"), openTo: KEY_LIMITED_PAGES, kafkaRequest: "Fetch" },
    handler: (request, reply) => search(gate, request, reply),
  });
  app.post("/topics/:topic/search", {
    schema: {
      tags: ["records"],
      operationId: "searchRecordsFrom",
      summary: "Same as GET, for parameters that are too long for a URL",
      params: TopicParams,
      querystring: querySchema(inUrl),
      body: SearchBody,
      response: replies({ 200: FOUND }, [400, 404, 413, 415, 422, 429, 503]),
    },
    config: {
      permission: onTopic("READ"),
      allowedWhenReadOnly: true,
      openTo: KEY_LIMITED_PAGES,
      audit: "none",
      kafkaRequest: "Fetch",
    },
    async handler(request, reply) {
      const { body } = request;
      Object.assign(request.query, body);
      return search(gate, request, reply);
    },
  });
  app.get("/topics/:topic/serdes", {
    schema: {
      tags: ["records"],
      operationId: "getTopicSerdes",
      summary: "Get the serdes that SQL declares for a topic, which searches use by default",
      params: TopicParams,
      response: replies({ 200: SerdeParameters }, [404, 422, 503]),
    },
    config: { permission: onTopic("READ") },
    async handler(request): Promise<SerdeParameters> {
      const { name } = await findTopic(request.engine, request.params.topic);
      return serdeParameters(await request.context.declaredSerdes(name));
    },
  });
};

async function search(gate: TailGate, request: SearchRequest, reply: FastifyReply) {
  const { context } = request;
  const { query } = request;
  const topic = await findTopicToRead(context.engine, request);
  checkQuota(context.engine, reply, "fetch");
  const limit = query.limit ?? (query.download === undefined ? LIMIT_DEFAULT : Infinity);
  const plan = await planOf(context, topic, query, limit);
  if (query.key !== undefined && hasSerde(plan.serdes, "key")) rejectTypedKey(topic.name);
  const found = new TopicSearch(context.engine, { ...plan, stepBytes: STEP_BYTES });
  const exchange = { request, reply };
  const kind = query.download;
  // An export keeps the stored bytes.
  const format = (query.value_format ?? (kind === "ndjson" ? "json" : "auto")) as ValueFormat;
  // RS4: a decoded value replaces the stored one, so the request must name its serde.
  const value = query.value_serde === undefined ? "auto" : plan.serdes.value;
  const serdes = kind === "ndjson" ? DEFAULT_SERDES : { ...plan.serdes, value };
  const shape = { format, serdes, previewBytes: query.preview ?? Infinity, end: endCursorOf(plan) };
  return gate.hold(reply, () =>
    kind === undefined
      ? stream(context, exchange, topic, found, shape)
      : download(context, exchange, found, {
          kind: kind === "csv" ? "csv" : "ndjson",
          name: topic.name,
          format,
          serdes,
          keepsPartition: query.keep_partition === true,
        }),
  );
}

interface Decoding {
  readonly format: ValueFormat;
  readonly serdes: TopicSerdes;
}

async function stream(
  context: RequestContext,
  { request, reply }: { readonly request: FastifyRequest; readonly reply: FastifyReply },
  topic: TopicInfo,
  search: TopicSearch,
  { format, serdes, previewBytes, end }: Decoding & { readonly previewBytes: number; readonly end: string },
): Promise<void> {
  const out = new StreamReply(request, reply, "application/x-ndjson");
  const signal = AbortSignal.any([out.gone, context.closing]);
  const progressLine = (state: string, more: object = {}) => {
    const next = formatCursor(search.positions(), topic.topicId);
    return `${JSON.stringify({ search: { state, ...search.progress, next, end, ...more } })}\n`;
  };
  out.endIfRevoked((problem) => progressLine("failed", { problem }));
  let reportedMs = performance.now();
  while (!signal.aborted && !search.isDone && !search.isFull) {
    const step = await search.step(signal);
    if (step.kind === "failed") {
      const problem = search.isDeleted
        ? kafkaProblem("UNKNOWN_TOPIC_OR_PARTITION", `the topic ${topic.name} was deleted`, {
            topic: topic.name,
            retriable: false,
          })
        : problemOf(unreadable(context.engine, topic.name, step.partition, step.error, -1, step.damaged));
      out.write(progressLine("failed", { problem: JSON.parse(problemText(problem)) as object }));
      return out.end();
    }
    const records = await inFormatEach(context, topic.name, format, step.records, serdes);
    const lines = records.map(
      ({ partition, record }) => `${wireRecord(record, previewBytes, { format, partition })}\n`,
    );
    // A cursor always follows the records, so that a client that resumes does not receive them again.
    const isDue = lines.length > 0 || performance.now() - reportedMs >= PROGRESS_MS;
    if (isDue) reportedMs = performance.now();
    const text = lines.join("") + (isDue ? progressLine("looking") : "");
    if (text !== "" && !out.write(text)) await out.drained();
  }
  if (!signal.aborted) out.write(progressLine(search.isDone ? "done" : "limit"));
  out.end();
}

const FILES = {
  ndjson: { type: "application/x-ndjson", head: "" },
  csv: { type: "text/csv; charset=utf-8", head: CSV_HEAD },
} as const;

/** Sends only the records. A file cannot report that it is incomplete, so the connection is aborted in that case. */
async function download(
  context: RequestContext,
  { request, reply }: { readonly request: FastifyRequest; readonly reply: FastifyReply },
  search: TopicSearch,
  {
    kind,
    name,
    format,
    serdes,
    keepsPartition,
  }: Decoding & {
    readonly kind: keyof typeof FILES;
    readonly name: string;
    readonly keepsPartition: boolean;
  },
): Promise<void> {
  const { type, head } = FILES[kind];
  const linesOf = (found: readonly FoundRecord[]) => {
    const to = outputFor(found.map(({ record }) => record));
    for (const { record, partition } of found)
      if (kind === "csv") to.text(csvRow(record, partition));
      else putEnvelopeLine(to, record, keepsPartition ? partition : null);
    return to.bytes();
  };
  const out = new StreamReply(request, reply, type, {
    "content-disposition": `attachment; filename="${name}.${kind}"`,
  });
  const signal = AbortSignal.any([out.gone, context.closing]);
  out.write(head);
  const nextStep = () => (search.isDone || search.isFull ? null : search.step(signal));
  for (let pending = nextStep(); pending !== null;) {
    const step = await pending;
    if (signal.aborted || step.kind === "failed") return out.abort();
    // The leaders read the next step's records while these are written. Its failure is thrown when it is awaited.
    pending = nextStep();
    pending?.catch(() => {});
    if (step.records.length === 0) continue;
    await takeTurn();
    if (!out.write(linesOf(await inFormatEach(context, name, format, step.records, serdes)))) await out.drained();
  }
  const { skipped, undecoded = 0 } = search.progress;
  if (skipped + undecoded > 0 || search.hasTooManyKeys || search.hasHole) out.abort();
  else out.end();
}
