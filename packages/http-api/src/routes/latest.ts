/** GET /topics/{topic}/latest: the latest record of each key, and the cursor from which to follow the changes. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { ABSENT_VERSION, formatCursor, type ReadRecord, ReadReply, throwProblem } from "@vitrine/api";
import { acceptsGzip } from "@vitrine/http-server";
import { KafkaError } from "@vitrine/kafka-client";
import { KEY_LIMITED_PAGES } from "@vitrine/http-server";
import Type from "typebox";
import { keyFilterDenial, keyIdsOf, keyLimitOf } from "../access/key-limit.ts";
import { onTopic } from "../access/permissions.ts";
import { checkQuota } from "../access/quota.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import { hasVersion } from "../http/etag.ts";
import { COMPRESSED_BYTES_MIN, writeCompressed } from "../http/compression.ts";
import { querySchema } from "../http/query.ts";
import { StreamReply } from "../http/stream-reply.ts";
import { takeTurn } from "../http/take-turn.ts";
import { withStoredKey } from "../writing/keys/stored-key.ts";
import { type LatestRecord, reportHidden } from "../reading/latest/latest-table.ts";
import { readState } from "../reading/latest/read-state.ts";
import type { RequestContext } from "../options.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { findTopicToRead, listedPartitions, ReadQuery } from "../reading/records/read-options.ts";
import { readRecord } from "../reading/records/record-json.ts";
import { inFormatEach } from "../schemas/decoded-records.ts";
import { hasKey, type KeySet, selectKeys } from "../reading/shared-tail/state/key-index.ts";
import { replies, TopicParams } from "./schemas.ts";

const CHARS_PER_TURN = 64 * 1024;
const KEYS_PER_TURN = 5_000;

type Pages = AsyncIterable<readonly string[]>;

const LatestQuery = querySchema({
  key: Type.String({
    maxLength: 8_000,
    description: "only this key, as a conditional write sees it; the ETag is its version",
  }),
  key_prefix: Type.String({ maxLength: 8_000, description: "only the stored keys that start with this" }),
  partitions: ReadQuery.properties.partitions,
  value_format: ReadQuery.properties.value_format,
});

const LatestReply = Type.Object({
  records: ReadReply.properties.records,
  hidden: Type.Optional(
    Type.Array(ReadReply.properties.records.items, {
      description: "recent tombstones, and records that lose to one of another partition",
    }),
  ),
  key_ids: ReadReply.properties.key_ids,
  warning: Type.Optional(Type.String({ description: "on Apache Kafka: a key is in several partitions" })),
  end: Type.String({ description: "the cursor from which a read or subscription gets every later change" }),
});

export const latestRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { gate } = app;
  app.get("/topics/:topic/latest", {
    schema: {
      tags: ["records"],
      operationId: "readLatestRecords",
      summary: "Get the latest record of each key, and the cursor from which to follow the changes",
      description:
        "Returns the whole state, unordered, without deleted keys. After 10 seconds, the response is the 503 problem " +
        "`state-loading`, and a repeated request continues the read.",
      params: TopicParams,
      querystring: LatestQuery,
      response: replies({ 200: LatestReply, 304: Type.Null() }, [404, 422, 429, 503]),
    },
    config: { permission: onTopic("READ"), openTo: KEY_LIMITED_PAGES },
    async handler(request, reply) {
      const { context, query } = request;
      const topic = await findTopicToRead(context.engine, request).catch((error: unknown) => {
        // The key's first write may also create the topic, and needs a condition like any other.
        const isMissing = error instanceof KafkaError && error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION";
        if (isMissing && query.key !== undefined) reply.header("etag", `"${ABSENT_VERSION}"`);
        throw error;
      });
      const limit = keyLimitOf(context, "READ", topic.name);
      const denial = keyFilterDenial(limit, query);
      if (denial !== null) throwProblem(denial);
      checkQuota(context.engine, reply, "fetch");
      const format = (query.value_format ?? "auto") as ValueFormat;
      const selection = (await withStoredKey(context, topic.name, query))!;
      const keys = selectKeys(limit, selection);
      const own = await context.schemasOf(topic.name);
      const wanted = {
        topic,
        partitions: listedPartitions(topic, query.partitions),
        keys,
        keepsStored: format !== "auto" || own.key || own.value,
      };
      return gate.hold(reply, async () => {
        const { records, positions, hidden: all } = await readState(context, wanted, selection, gate.signalOf(reply));
        const { hidden, splitKey } = reportHidden(
          positions.size > 1 ? all.filter(({ key }) => keys === null || hasKey(keys, key)) : [],
        );
        const warning =
          splitKey === undefined || context.engine.extensions.has("key-index")
            ? undefined
            : `the key ${JSON.stringify(splitKey)} is in several partitions of ${topic.name}, so Apache Kafka's ` +
              "compaction can bring an old value back; give all producers one partitioner (librdkafka: murmur2_random)";
        const hiddenPages = selectedJson(context, topic.name, format, hidden, null);
        const pages = selectedJson(context, topic.name, format, records, keys);
        // Read before the response starts, so that an unavailable registry gets an error status.
        const first = (await pages.next()).value ?? [];
        throwIfRevoked(reply);
        if (query.key !== undefined) {
          const version = first.length === 0 ? ABSENT_VERSION : (JSON.parse(first[0]!) as ReadRecord).version!;
          reply.header("etag", `"${version}"`);
          // The tag does not cover `end`, so no cache may store the response and revalidate it (LV13).
          if (hasVersion(request.headers["if-none-match"], version))
            return reply.code(304).header("cache-control", "no-store, no-transform").send();
        }
        // The first page can be small because most of its keys are not selected.
        const isLarge = first.join().length >= COMPRESSED_BYTES_MIN || records.length > KEYS_PER_TURN;
        // The ETag of a single key promises identical bytes.
        const isCompressed = isLarge && query.key === undefined && acceptsGzip(request);
        const headers = isCompressed ? { "content-encoding": "gzip" } : {};
        const out = new StreamReply(request, reply, "application/json; charset=utf-8", headers);
        const keyIds = limit && query.key === undefined && { key_ids: keyIdsOf(limit) };
        const rest = { ...keyIds, warning, end: formatCursor(positions, topic.topicId) };
        try {
          await (isCompressed ? writeCompressed : writePlain)(out, bodyParts(first, pages, hiddenPages, rest));
          out.end();
        } finally {
          if (!out.ended) out.abort();
        }
      });
    },
  });
};

/** The caller's records, in pages that are not empty. Other requests run between them. */
async function* selectedJson(
  context: RequestContext,
  topic: string,
  format: ValueFormat,
  records: readonly LatestRecord[],
  keys: KeySet | null,
): AsyncGenerator<readonly string[], undefined> {
  for (let at = 0; at < records.length;) {
    await takeTurn();
    const page: LatestRecord[] = [];
    const end = Math.min(records.length, at + KEYS_PER_TURN);
    for (let chars = 0; at < end && chars < CHARS_PER_TURN; at++) {
      const record = records[at]!;
      if (keys !== null && !hasKey(keys, record.key)) continue;
      page.push(record);
      chars += record.json.length;
    }
    if (page.length === 0) continue;
    if (page[0]!.stored === null) yield page.map(({ json }) => json);
    else {
      const stored = page.map((record) => record.stored!);
      const decoded = await inFormatEach(context, topic, format, stored);
      yield decoded.map(({ record, partition }) => readRecord(record, partition, format));
    }
  }
}

/** The cursor comes last, so that a response that was cut off has none. */
async function* bodyParts(first: readonly string[], later: Pages, hidden: Pages, rest: object): AsyncIterable<string> {
  let text = `{"records":[${first.join(",")}`;
  for (const pages of [later, hidden]) {
    let separator = pages === hidden ? '],"hidden":[' : ",";
    for await (const page of pages) {
      yield text;
      [text, separator] = [separator + page.join(","), ","];
    }
  }
  yield `${text}],${JSON.stringify(rest).slice(1)}\n`;
}

async function writePlain(out: StreamReply, parts: AsyncIterable<string>): Promise<void> {
  for await (const part of parts) {
    if (!out.write(part)) await out.drained();
    if (out.ended) return;
  }
}
