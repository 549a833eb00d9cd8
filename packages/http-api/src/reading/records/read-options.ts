/** Query parameters of the read routes, and their interpretation. */
import { isInTopic } from "@vitrine/core";
import { KEY_WINDOWS, parseCursor, rejectRequest, SERDE_NAMES, serdesOf, type TopicSerdes } from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import Type from "typebox";
import type { Static } from "typebox";
import { awaitPartitions, fail, findTopic, noPartition } from "@vitrine/kafka-client";
import { DURATION, querySchema, rejectParameter } from "../../http/query.ts";
import type { TailStart } from "@vitrine/kafka-client";
import { durationMs, parseDateMs, timeAgoMs } from "../../http/parse-date.ts";
import { cursorAt } from "../reader/reader-state.ts";
import type { KeyFilter } from "../shared-tail/state/key-index.ts";
import { VALUE_FORMATS } from "./format.ts";
import type { ValueFormat } from "./format.ts";
import { decodeCompactCursor } from "./compact-cursor.ts";

const APPLIES = "in searches and with value_format=schema";
export const SERDE_PARAMETERS = {
  key_serde: Type.String({ enum: SERDE_NAMES, description: `read keys as binary numbers, ${APPLIES}` }),
  key_window: Type.String({ enum: KEY_WINDOWS, description: `read keys as windowed keys, ${APPLIES}` }),
  value_serde: Type.String({ enum: SERDE_NAMES, description: `read values as binary numbers, ${APPLIES}` }),
};

export const ReadQuery = querySchema({
  offset: Type.String({
    pattern: "^(earliest|latest|-?\\d{1,16})$",
    errorMessage: "must be a number, -N for the last N, earliest or latest",
    description: "a number, -N (the last N per partition), earliest (default; a tail starts at latest) or latest",
  }),
  since: Type.String({ ...DURATION, description: "start this long ago, for example 15m, 2h or 7d" }),
  timestamp: Type.String({
    maxLength: 40,
    description: "start at this time: ISO 8601, milliseconds since 1970, or a duration before now",
  }),
  cursor: Type.String({
    maxLength: 400_000,
    description:
      "`next` from an earlier read: comma-separated partition:offset@leaderEpoch, then ~ and a topic id prefix",
  }),
  until: Type.Integer({ minimum: 0, description: "stop before this offset; such a closed range can be cached" }),
  limit: Type.Integer({ minimum: 1, maximum: 10_000, description: "maximum number of records; default 500" }),
  max_bytes: Type.Integer({
    minimum: 1,
    maximum: 16_777_216,
    description: "maximum bytes, but at least one record is returned; default 1048576",
  }),
  wait: Type.String({
    ...DURATION,
    description: "long poll: how long to wait for the first record, at most 60s; or send Prefer: wait=30",
  }),
  partitions: Type.String({
    pattern: "^\\d{1,9}(,\\d{1,9})*$",
    errorMessage: "must be comma-separated partition numbers",
  }),
  ...SERDE_PARAMETERS,
  value_format: Type.String({
    enum: [...VALUE_FORMATS],
    description:
      "auto (default): decoded with the topic's schema, else JSON, else text, else base64. schema: also decodes " +
      "with other subjects and serdes. json, text and base64 never decode",
  }),
  isolation: Type.String({
    enum: ["committed", "uncommitted"],
    description:
      "committed (default): skip aborted records and stop at the first open transaction; uncommitted: all records",
  }),
  clamp: Type.Boolean({
    description: "move an out-of-range offset to the nearest end of the log instead of returning 410 or 416",
  }),
  versions: Type.Boolean({ description: "add `version` to each record that has a key; a lookup always has it" }),
  follow: Type.Boolean({ description: "keep streaming new records as they arrive (NDJSON, lines)" }),
  availability: Type.Boolean({
    description: "report unavailable partitions: a tail sends an event, and a long poll ends early; default 1 for SSE",
  }),
  ids: Type.Boolean({ description: "SSE: send cursors as ids; default 1" }),
  events: Type.String({
    enum: ["named", "unnamed"],
    description: "SSE: named (default) sends batches as `records` events; unnamed sends each record to `onmessage`",
  }),
  accept: Type.String({ maxLength: 200, description: "overrides the Accept header, for browser address bars" }),
});
export type ReadQuery = Static<typeof ReadQuery>;

export const ValuesReadQuery = querySchema({
  ...ReadQuery.properties,
  raw: Type.Boolean({ description: "concatenate values without separators" }),
});
export type ValuesReadQuery = Static<typeof ValuesReadQuery>;

export const WAIT_MS_MAX = 60_000;
export const LIMIT_DEFAULT = 500;
export const BYTES_DEFAULT = 1024 * 1024;

export interface ReadOptions {
  readonly partitions: readonly number[];
  /** Whether all partitions are read. A tail then includes partitions that are added later. */
  readonly whole: boolean;
  readonly start: TailStart;
  /** Whether an out-of-range offset fails with 410 or 416 instead of being clamped. */
  readonly strict: boolean;
  readonly until: number | null;
  readonly limit: number;
  readonly bytes: number;
  readonly waitMs: number;
  readonly isolation: "committed" | "uncommitted";
  readonly format: ValueFormat;
  readonly serdes: TopicSerdes;
  readonly hasVersions?: true;
  readonly filter?: KeyFilter;
  readonly reportsAvailability?: boolean | undefined;
}

/** `fallback` is the default start: earliest for a bounded read, latest for a tail. */
export function readOptions(
  query: ReadQuery & KeyFilter,
  context: {
    topic: TopicInfo;
    partition: number | null;
    fallback: "earliest" | "latest";
    prefer: string | undefined;
    resume: string | undefined;
  },
): ReadOptions {
  const { topic } = context;
  if (context.partition !== null && query.partitions !== undefined)
    rejectParameter("?partitions", "cannot be used when the path specifies a partition");
  const partitions = listedPartitions(topic, context.partition?.toString() ?? query.partitions);
  const start = startOf(query, context, partitions);
  return {
    partitions,
    whole: context.partition === null && query.partitions === undefined,
    start,
    strict: query.clamp !== true,
    until: query.until ?? null,
    ...pollOptions(query, preferredWait(context.prefer) ?? 0),
    serdes: serdesOf(query),
    ...(query.versions === true && { hasVersions: true }),
    reportsAvailability: query.availability,
    filter: { key: query.key, key_prefix: query.key_prefix },
  };
}

/** The parameters that reads share with the requests of group members. */
export function pollOptions(query: ReadQuery, defaultWaitMs = 0) {
  return {
    limit: query.limit ?? LIMIT_DEFAULT,
    bytes: query.max_bytes ?? BYTES_DEFAULT,
    waitMs: Math.min(WAIT_MS_MAX, query.wait === undefined ? defaultWaitMs : (durationMs(query.wait) ?? 0)),
    isolation: query.isolation === "uncommitted" ? "uncommitted" : "committed",
    format: (query.value_format ?? "auto") as ValueFormat,
  } as const;
}

/** Finds the topic of a read, and waits briefly for partitions that the request names and that may be new. */
export async function findTopicToRead(
  engine: Engine,
  { params, query }: { params: { topic: string; partition?: number }; query: object },
): Promise<TopicInfo> {
  const listed = "partitions" in query ? String(query.partitions).split(",").map(Number) : [];
  return awaitPartitions(engine, await findTopic(engine, params.topic), [params.partition, ...listed]);
}

/** The partitions in `?partitions=`, or all of them. */
export function listedPartitions(topic: TopicInfo, listed: string | undefined): readonly number[] {
  if (listed === undefined) return topic.partitions.map((row) => row.partition);
  const wanted = [...new Set(listed.split(",").map(Number))];
  for (const row of wanted) if (topic.partitions[row] === undefined) fail(noPartition(topic, row));
  return wanted;
}

/**
 * The event id used when the cursor is too long for a header. Resuming with it is rejected, because any position would
 * repeat or skip records.
 */
export const TOO_LONG_ID = "too-long";

const POSITIONS = ["offset", "since", "timestamp", "cursor"] as const;

function startOf(
  query: ReadQuery,
  context: { topic: TopicInfo; fallback: "earliest" | "latest"; resume: string | undefined },
  partitions: readonly number[],
): TailStart {
  // A reconnecting EventSource repeats its original URL, so Last-Event-ID takes precedence.
  if (context.resume !== undefined && context.resume !== "")
    return cursorStart(context.resume, "Last-Event-ID", context, partitions);
  const given = POSITIONS.filter((name) => query[name] !== undefined);
  if (given.length > 1) rejectParameter(`?${given[1]!}`, `cannot be combined with ${given[0]!}`);
  if (query.cursor !== undefined) return cursorStart(query.cursor, "?cursor", context, partitions);
  if (query.since !== undefined)
    return { from: "timestamp", timestampMs: Math.max(0, Date.now() - (durationMs(query.since) ?? 0)) };
  if (query.timestamp !== undefined)
    return { from: "timestamp", timestampMs: timeParameter("?timestamp", query.timestamp) };
  const offset = query.offset ?? context.fallback;
  if (offset === "earliest" || offset === "latest") return { from: offset };
  const number = Number(offset);
  if (!Number.isSafeInteger(number)) rejectParameter("?offset", "exceeds 2^53");
  if (offset.startsWith("-")) return { from: "last", count: -number };
  return cursorAt(new Map(partitions.map((partition) => [partition, { offset: number, epoch: -1 }])));
}

export function timeParameter(pointer: string, text: string): number {
  const ms = /^\d{1,16}$/.test(text) ? Number(text) : (timeAgoMs(text) ?? parseDateMs(text));
  if (!Number.isSafeInteger(ms)) rejectParameter(pointer, "must be an ISO 8601 time or milliseconds since 1970");
  return ms;
}

function cursorStart(
  text: string,
  pointer: string,
  context: { topic: TopicInfo },
  partitions: readonly number[],
): TailStart {
  if (text === TOO_LONG_ID)
    rejectParameter(
      pointer,
      "cannot resume this stream because it has too many partitions",
      "POST your stored cursor to .../records/read, select fewer partitions, or use the WebSocket",
    );
  const cursor = text.startsWith("b:") ? decodeCompactCursor(text) : parseCursor(text);
  if (cursor === null)
    rejectParameter(
      pointer,
      "is not a valid cursor",
      "use `next` from an earlier response, or comma-separated partition:offset pairs",
    );
  // A recreated topic may have fewer partitions than its predecessor.
  for (const [partition, position] of cursor)
    if (context.topic.partitions[partition] === undefined && isInTopic(position, context.topic.topicId))
      fail(noPartition(context.topic, partition));
  const wanted = new Set(partitions);
  const positions = new Map([...cursor].filter(([partition]) => wanted.has(partition)));
  // Partitions missing from the cursor were added later or never read, so they start at the earliest offset.
  return cursorAt(positions);
}

export function preferredWait(prefer: string | undefined): number | null {
  const match = /(?:^|[,;\s])wait=(\d{1,6})/.exec(prefer ?? "");
  return match === null ? null : Number(match[1]) * 1000;
}

/** Fails with 422 if a tail has parameters that apply only to bounded reads. */
export function rejectBoundedParameters(query: ReadQuery): void {
  const closed = (["until", "limit", "wait"] as const).filter((name) => query[name] !== undefined);
  if (closed.length > 0)
    rejectRequest("invalid-parameter", `?${closed[0]!} cannot be used on a tail, which has no end`);
}
