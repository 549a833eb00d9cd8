/** Builds a search plan from the request: the record predicate and the range to scan in each partition. */
import { CONSUMER_OFFSETS_TOPIC, isInTopic, type Position } from "@vitrine/core";
import {
  formatCursor,
  parseCursor,
  parseRecordFilter,
  parseRecordRanges,
  type RecordFilter,
  type RecordRanges,
  requiredKey,
  serdesOf,
  throwProblem,
  type TopicSerdes,
} from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { hashOfKeyText } from "@vitrine/protocol";
import { fail, startPositions, noPartition } from "@vitrine/kafka-client";
import { durationMs } from "../../http/parse-date.ts";
import { rejectParameter } from "../../http/query.ts";
import type { TailStart } from "@vitrine/kafka-client";
import type { OffsetRange, SearchOrder, SearchPlan } from "@vitrine/operations";
import { keyFilterDenial, keyLimitOf } from "../../access/key-limit.ts";
import { withStoredKey } from "../../writing/keys/stored-key.ts";
import type { RequestContext } from "../../options.ts";
import { listedPartitions, timeParameter } from "../records/read-options.ts";
import { RecordDecoder } from "../../schemas/decoded-records.ts";
import { hasSerde } from "../serdes/decode-part.ts";
import { keyLookup } from "../shared-tail/key-lookup.ts";
import { isSelected, selectKeys } from "../shared-tail/state/key-index.ts";

const START_MS = 5_000;

/** The raw query parameters. */
export interface SearchTerms {
  readonly filter?: string;
  readonly key?: string;
  readonly key_prefix?: string;
  readonly records?: string;
  readonly latest_by_key?: boolean;
  readonly order?: string;
  readonly since?: string;
  readonly timestamp?: string;
  readonly until?: string;
  readonly skip_late?: boolean;
  readonly partitions?: string;
  readonly cursor?: string;
  readonly start?: string;
  readonly end?: string;
  readonly isolation?: string;
  readonly key_serde?: string;
  readonly key_window?: string;
  readonly value_serde?: string;
}

/** Validates the query, and lists the partitions' start and end offsets. */
export async function planOf(
  context: RequestContext,
  topic: TopicInfo,
  query: SearchTerms,
  limit: number,
): Promise<SearchPlan & { readonly serdes: TopicSerdes }> {
  const { engine } = context;
  const keyLimit = keyLimitOf(context, "READ", topic.name);
  const order: SearchOrder = query.order === "oldest" ? "oldest" : "newest";
  if (query.latest_by_key === true) checkLatestByKey(query, order);
  const matches = filterOf(query);
  // The progress of an index lookup would reveal where another visitor's records are.
  const key = query.key ?? requiredKey(query.filter ?? "");
  const denial = keyFilterDenial(keyLimit, { ...query, ...(key !== null && { key }) });
  if (denial !== null) throwProblem(denial);
  const isolation = query.isolation === "uncommitted" ? "uncommitted" : "committed";
  const [start, end] = [beginOf(query), endOf(query)];
  const recordRanges = recordRangesOf(query);
  const serdes = serdesOf(query, await context.declaredSerdes(topic.name));
  const storedKeys = selectKeys(keyLimit, await withStoredKey(context, topic.name, query));
  const { keyHash, decoder } = await decodingOf(context, topic.name, query, serdes);
  return {
    topic,
    serdes,
    ranges: await rangesOf(engine, { topic, query, selectedOffsets: recordRanges, order, isolation, start, end }),
    selectedOffsets: recordRanges,
    order,
    matches,
    allows: (record) => isSelected(storedKeys, record),
    decoder,
    ...keyLookup(keyHash === null || query.key !== undefined ? storedKeys : keyHash),
    isLatestByKey: query.latest_by_key === true,
    isolation,
    limit,
    isResumed: query.cursor !== undefined,
    fromMs: start.from === "timestamp" ? start.timestampMs : -Infinity,
    untilMs: end.from === "timestamp" ? end.timestampMs : Infinity,
  };
}

/** No text stands for the bytes of such a key (RM2), so an empty result would be misleading. */
export function rejectTypedKey(topic: string): never {
  return rejectParameter("?key", "cannot name a numeric or windowed key", `use /topics/${topic}/search?filter=key=KEY`);
}

/** The set of keys seen lasts for only one request, so such a search cannot be resumed. */
function checkLatestByKey({ cursor }: SearchTerms, order: SearchOrder): void {
  if (order === "oldest") rejectParameter("?order", "must be newest when latest_by_key is set");
  if (cursor !== undefined)
    rejectParameter("?cursor", "cannot be combined with latest_by_key", "raise limit, or use download");
}

function filterOf({ filter: text }: SearchTerms): RecordFilter {
  if (text === undefined) return () => true;
  const filter = parseRecordFilter(text);
  if (!filter.ok) rejectParameter("?filter", `${filter.detail}, at character ${filter.at + 1}`);
  return filter.matches;
}

function recordRangesOf({ records }: SearchTerms): RecordRanges | null {
  if (records === undefined) return null;
  const recordRanges = parseRecordRanges(records);
  if (recordRanges === null)
    rejectParameter("?records", "is not a valid record list", "use partition:offset pairs or ranges: 0:17,0:20-24,2:9");
  return recordRanges;
}

/** Invalid UTF-8 decodes to this character, so a key that contains it cannot be hashed for the index. */
const UNREADABLE = "\ufffd";

/** A key with a schema begins with one of these, and JSON has none. */
// oxlint-disable-next-line no-control-regex -- that is what it looks for
const BINARY = /[\0-\x08]/;

/**
 * A filter sees decoded keys and values. The key index knows only the stored bytes, so it cannot find a decoded key.
 */
async function decodingOf(
  context: RequestContext,
  topic: string,
  { filter }: SearchTerms,
  serdes: TopicSerdes,
): Promise<Pick<SearchPlan, "decoder"> & { readonly keyHash: number | null }> {
  if (filter === undefined) return { keyHash: null, decoder: null };
  const { schemas } = context;
  const text = requiredKey(filter);
  const keyHash = text === null || text.includes(UNREADABLE) ? null : hashOfKeyText(text);
  const hasFormat = (part: "key" | "value") => topic === CONSUMER_OFFSETS_TOPIC || hasSerde(serdes, part);
  const mayDecode = (part: "key" | "value") => schemas !== null || hasFormat(part);
  const mayDecodeTo = async (wanted: string) =>
    hasFormat("key") || (schemas !== null && (await schemas()).mayDecodeToKey(topic, wanted));
  // The stored bytes of a key with a schema still find it.
  const decodesKeys = text === null ? mayDecode("key") : !BINARY.test(text) && (await mayDecodeTo(text));
  const decodesValues = mayDecode("value");
  const parts = [...(decodesKeys ? (["key"] as const) : []), ...(decodesValues ? (["value"] as const) : [])];
  const decoder = new RecordDecoder(context, topic, { parts, serdes, literalKey: text });
  return { keyHash: decodesKeys ? null : keyHash, decoder: parts.length === 0 ? null : decoder };
}

interface RangeRequest {
  readonly topic: TopicInfo;
  readonly query: SearchTerms;
  readonly selectedOffsets: RecordRanges | null;
  readonly order: SearchOrder;
  readonly isolation: "committed" | "uncommitted";
  readonly start: TailStart;
  readonly end: TailStart;
}

/** The offset range to scan in each partition, bounded by the times, cursors and record list. */
async function rangesOf(
  engine: Engine,
  { topic, query, selectedOffsets: recordRanges, order, isolation, start: first, end }: RangeRequest,
): Promise<ReadonlyMap<number, OffsetRange>> {
  const listed = listedPartitions(topic, query.partitions);
  for (const partition of recordRanges?.keys() ?? [])
    if (topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
  const wanted = recordRanges === null ? listed : listed.filter((partition) => recordRanges.has(partition));
  const deadline = performance.now() + START_MS;
  const resolveStart = (start: TailStart) =>
    startPositions(engine, { topic, partitions: wanted, start, isolation, deadline });
  const cursor = cursorOf("?cursor", query.cursor, topic);
  const [lower, upper] = [cursorOf("?start", query.start, topic), cursorOf("?end", query.end, topic)];
  const [starts, latest, atTime] = await Promise.all([
    resolveStart(first),
    resolveStart({ from: "latest" }),
    // Producers set the timestamps and a batch stores only its highest, so any later offset can be before `until`.
    query.skip_late === true ? resolveStart(end) : null,
  ]);
  return new Map(
    wanted.map((partition): [number, OffsetRange] => {
      const runs = recordRanges?.get(partition);
      const lowest = Math.max(runs?.[0]?.from ?? 0, lower?.get(partition)?.offset ?? 0);
      const from = Math.max(starts.get(partition)!.offset, lowest);
      const until = Math.min(
        latest.get(partition)!.offset,
        atTime?.get(partition)?.offset ?? Infinity,
        runs?.at(-1)?.upTo ?? Infinity,
        // A partition that `end` does not name was added later.
        upper === null ? Infinity : (upper.get(partition)?.offset ?? 0),
      );
      const at = cursor?.get(partition)?.offset;
      if (at === undefined) return [partition, { from, until }];
      if (order === "newest") return [partition, { from, until: Math.min(until, at) }];
      // A cursor below the log start is kept, so that the search counts the offsets that were deleted since.
      return [partition, { from: Math.max(first.from === "earliest" ? lowest : from, at), until }];
    }),
  );
}

function beginOf({ since: ago, timestamp: time }: SearchTerms): TailStart {
  if (ago !== undefined && time !== undefined) rejectParameter("?timestamp", "cannot be combined with since");
  if (ago !== undefined) return { from: "timestamp", timestampMs: Math.max(0, Date.now() - (durationMs(ago) ?? 0)) };
  return time === undefined
    ? { from: "earliest" }
    : { from: "timestamp", timestampMs: timeParameter("?timestamp", time) };
}

function endOf({ until }: SearchTerms): TailStart {
  return until === undefined ? { from: "latest" } : { from: "timestamp", timestampMs: timeParameter("?until", until) };
}

function cursorOf(
  pointer: string,
  text: string | undefined,
  { name, topicId }: TopicInfo,
): ReadonlyMap<number, Position> | null {
  if (text === undefined) return null;
  const cursor = parseCursor(text);
  if (cursor === null) rejectParameter(pointer, "is not a valid cursor", "use `next` from an earlier search");
  if (![...cursor.values()].every((position) => isInTopic(position, topicId)))
    rejectParameter(pointer, `belongs to another topic, or to a deleted topic named ${name}`, "search without it");
  return cursor;
}

/** The cursor from which a forward read continues after the searched ranges. */
export function endCursorOf({ topic, ranges }: SearchPlan): string {
  const ends = new Map(Array.from(ranges, ([partition, { until }]) => [partition, { offset: until, epoch: -1 }]));
  return formatCursor(ends, topic.topicId);
}
