/**
 * GET .../records?key=K and ?order=newest: the history of a key or a topic, paginated. The search route returns the
 * same records as a stream.
 */
import type { FastifyReply } from "fastify";
import { formatBackwardCursor, formatCursor, serdesOf } from "@vitrine/api";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import type { Static } from "typebox";
import { fail, unreadable } from "@vitrine/kafka-client";
import { type FoundRecord, TopicSearch } from "@vitrine/operations";
import { keyIdsOf, keyLimitOf } from "../access/key-limit.ts";
import { throwIfRevoked } from "../access/revocation.ts";
import type { RequestContext } from "../options.ts";
import { querySchema, rejectParameter } from "../http/query.ts";
import type { ValueFormat } from "../reading/records/format.ts";
import { readRecord, wireRecord, withVersion } from "../reading/records/record-json.ts";
import { inFormatEach } from "../schemas/decoded-records.ts";
import { POSITION_HEADERS_MAX } from "../reading/records/position-headers.ts";
import { BYTES_DEFAULT, LIMIT_DEFAULT, ReadQuery } from "../reading/records/read-options.ts";
import { pacedStep } from "../reading/search/paced-step.ts";
import { endCursorOf, planOf, rejectTypedKey } from "../reading/search/search-plan.ts";
import { hasSerde } from "../reading/serdes/decode-part.ts";

/** A page ends after this long, even if it is not full. Without a key index, all records must be scanned. */
const PAGE_MS = 5_000;
/** Including the turns of other searches. */
const PAGE_WITH_WAITS_MS = 20_000;
/** Read parameters that cannot be combined with a key lookup. */
const INCOMPATIBLE_PARAMETERS = ["offset", "until", "wait", "follow", "clamp", "ids", "events"] as const;

export const RecordsQuery = querySchema({
  ...ReadQuery.properties,
  key: Type.String({
    maxLength: 8_000,
    description:
      "only records with this key, newest first unless `order` is set; in log order with `offset`, `until`, " +
      "`wait` or the cursor of a forward read, and on a tail",
  }),
  key_prefix: Type.String({
    maxLength: 8_000,
    description: "only records whose stored key starts with this, in log order unless `order` is set",
  }),
  order: Type.String({
    enum: ["newest", "oldest"],
    description: "which end to start from; `next` continues in that direction. With `key`, the default is newest",
  }),
});
export type RecordsQuery = Static<typeof RecordsQuery>;

export interface KeyRead {
  readonly topic: TopicInfo;
  /** Null for all partitions, or those in `?partitions=`. */
  readonly partition: number | null;
  readonly query: RecordsQuery;
  readonly type: "application/json" | "application/x-ndjson";
  readonly signal: AbortSignal;
}

export async function recordsOfKey(
  context: RequestContext,
  reply: FastifyReply,
  { topic, partition, query, type, signal }: KeyRead,
): Promise<FastifyReply> {
  const { engine } = context;
  const { until: _until, ...terms } = query;
  const incompatible = INCOMPATIBLE_PARAMETERS.find((name) => query[name] !== undefined);
  if (incompatible !== undefined)
    rejectParameter(
      `?${incompatible}`,
      "does not apply to a lookup by key or order",
      "to read in log order, set offset and omit order",
    );
  const limit = query.limit ?? LIMIT_DEFAULT;
  const partitions = partition === null ? {} : { partitions: String(partition) };
  const isNewest = query.order !== "oldest";
  // A partition that the server's own cursor lacks was added later, so none of its records are before that cursor.
  const end = isNewest && query.cursor?.includes("~") === true && { end: query.cursor };
  const plan = await planOf(context, topic, { ...terms, ...partitions, ...end }, limit);
  const search = new TopicSearch(engine, plan);
  const found: FoundRecord[] = [];
  const endMs = performance.now() + PAGE_WITH_WAITS_MS;
  let [bytes, searchedMs] = [0, 0];
  const hasTime = () => searchedMs < PAGE_MS && performance.now() < endMs;
  while (!search.isDone && !search.isFull && bytes < (query.max_bytes ?? BYTES_DEFAULT) && hasTime()) {
    const { step, tookMs } = await pacedStep(search, signal);
    searchedMs += tookMs;
    if (step.kind === "failed") fail(unreadable(engine, topic.name, step.partition, step.error));
    // An unreadable batch may have any key, so the page could lack records, or present an old value as the newest.
    const [skipped] = search.lastSkipped;
    if (skipped) fail(unreadable(engine, topic.name, skipped.partition, skipped.error, -1, skipped.damaged));
    if (signal.aborted) break;
    found.push(...step.records);
    for (const { record } of step.records) bytes += record.value?.length ?? 0;
  }
  throwIfRevoked(reply);
  if (query.key !== undefined && query.cursor === undefined && found.length === 0 && hasSerde(plan.serdes, "key"))
    rejectTypedKey(topic.name);
  const format = (query.value_format ?? "auto") as ValueFormat;
  const versioned = found.map((one) => ({ ...one, record: withVersion(one.record, topic.topicId, one.partition) }));
  const shown = await inFormatEach(context, topic.name, format, versioned, serdesOf(query));
  const next = (isNewest ? formatBackwardCursor : formatCursor)(search.positions(), topic.topicId);
  reply.header("cache-control", "no-store");
  if (type === "application/x-ndjson") {
    const lines = shown.map(({ record, partition: of }) => `${wireRecord(record, { format, partition: of })}\n`);
    if (next.length <= POSITION_HEADERS_MAX) reply.header("next-cursor", next);
    return reply.header("content-type", type).send(Buffer.from(lines.join("")));
  }
  const records = shown.map(({ record, partition: of }) => readRecord(record, of, format)).join(",");
  const keyLimit = query.key === undefined && keyLimitOf(context, "READ", topic.name);
  const rest = {
    next,
    ...(keyLimit && { key_ids: keyIdsOf(keyLimit) }),
    ...(isNewest && { end: endCursorOf(plan) }),
    up_to_date: search.isDone,
    high_watermark: {},
    log_start: {},
    search: search.progress,
  };
  return reply
    .type("application/json; charset=utf-8")
    .send(`{"records":[${records}],${JSON.stringify(rest).slice(1)}\n`);
}
