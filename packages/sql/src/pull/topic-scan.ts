/** Reads the records that a topic had when the query started (XQ2, XQ3). */
import { errorMessageOf } from "@vitrine/core";
import type { StoredRecord } from "@vitrine/protocol";
import { type Serde, StreamsError } from "@vitrine/streams";
import { unsampledTests, widenLayout, withMissingFields } from "../formats/infer-wider.ts";
import { takeParsedString } from "../formats/json-reader.ts";
import { prefetchSchemas } from "../formats/registry/schema-cache.ts";
import { omittedField, unfitRecord, wantedFieldsOf, watchingFields } from "../formats/unsampled-records.ts";
import { SqlError } from "../language/errors.ts";
import { nullRow } from "../topology/flows.ts";
import { flawProblem, RowFlaws } from "../topology/row-flaws.ts";
import { sourceRows, withEpochUnitChecks, withRoundingChecks } from "../topology/source-rows.ts";
import { type InputPartition, offsetsAtTime, TopicReader } from "../transient/topic-reader.ts";
import { isNumeric } from "../values/cast.ts";
import type { Row } from "../values/value.ts";
import { nullKeyNotice } from "../views/change-reader.ts";
import { SCAN_STALL_MAX_MS } from "../views/limits.ts";
import type { TopicScan } from "./plan.ts";
import { type Context, type Rows, waitFor } from "./rows.ts";

/** A poll does not return for a transaction marker, which may be all that remains. */
const POLL_MS = 50;
const CODE = /"[+0]\d+"/;
const FIELDS_WITH_CODES = /"([^"]+)": ?"[+0]\d+"/g;

/** One partition's progress. */
interface Queue {
  readonly input: InputPartition;
  records: readonly StoredRecord<string>[];
  next: number;
  /** The decoded record that is returned next, and its ROWTIME. */
  row: Row | null;
  timeMs: number;
}

const bytesOf = (part: string | null) => Buffer.from(part!, "latin1");
const isEmpty = ({ records, next, row }: Queue) => row === null && next === records.length;
const isFetched = ({ input }: Queue) => input.position >= input.endOffset;

export function* scanTopic(scan: TopicScan, context: Context): Rows {
  const inputs = yield* waitFor(context, rangesOf(scan, context));
  const all = inputs.map((input): Queue => ({ input, records: [], next: 0, row: null, timeMs: 0 }));
  let queues = all.filter((queue) => !isFetched(queue));
  if (queues.length === 0) return;
  let decodeNext = decoderOf(scan, context);
  for (const watch of [watchingCodes, watchingUnsampled, watchingOmitted])
    decodeNext = watch(decodeNext, scan, context);
  const reader = TopicReader.forScan(context.engine, inputs, { isBulk: !scan.isOrdered });
  context.readers.add(reader);
  try {
    for (; queues.length > 0; queues = queues.filter((queue) => !isEmpty(queue) || !isFetched(queue))) {
      if (queues.some(isEmpty)) yield* waitFor(context, refill(reader, all, scan, context));
      if (scan.isOrdered) yield* merge(queues, decodeNext);
      else for (const queue of queues) while (!isEmpty(queue)) yield decodeNext(queue);
    }
  } finally {
    context.readers.delete(reader);
    reader.close();
  }
}

/** Returns rows by timestamp until a partition runs out. */
function* merge(queues: readonly Queue[], decodeNext: (queue: Queue) => Row | null): Rows {
  for (;;) {
    let first = queues[0]!;
    for (const queue of queues) {
      while (queue.row === null) {
        if (isEmpty(queue)) return;
        queue.row = decodeNext(queue);
        if (queue.row === null) yield null;
      }
      if (queue.timeMs < first.timeMs) first = queue;
    }
    yield first.row;
    first.row = null;
  }
}

/** Every partition, with the offsets to read from `position` to `endOffset`. */
async function rangesOf({ source, bounds }: TopicScan, context: Context): Promise<InputPartition[]> {
  const { partitions, offsets, timesMs } = bounds;
  const isSelected = (partition: number) =>
    partition >= partitions.low && partition <= partitions.high && partitions.values?.includes(partition) !== false;
  // The broker's index has the records' own timestamps.
  const canSeek = source.timestamp === null && Number.isSafeInteger(timesMs.low) && timesMs.low > 0;
  const starts = canSeek ? await offsetsAtTime(context.engine, source.topic, timesMs.low) : null;
  return context.partitions.get(source.topic)!.map((input) => {
    const start = Math.max(input.firstOffset, offsets.low, starts?.get(input.partition)?.offset ?? 0);
    const endOffset = isSelected(input.partition) ? Math.min(input.endOffset, offsets.high + 1) : 0;
    return { ...input, position: Math.min(start, input.endOffset), endOffset };
  });
}

/** Resolves once one of the empty partitions has advanced. */
async function refill(
  reader: TopicReader,
  queues: readonly Queue[],
  { source }: TopicScan,
  { engine, onProblem, registry }: Context,
): Promise<void> {
  const progress = () => queues.reduce((sum, { input }) => sum + input.position, 0);
  const before = progress();
  let deadlineMs = performance.now() + SCAN_STALL_MAX_MS;
  while (progress() === before && !reader.isClosed) {
    for (const input of reader.inputs) {
      const queue = queues[input.partition];
      reader.setPaused(input, queue === undefined || !isEmpty(queue) || isFetched(queue));
    }
    if ((engine.quota("fetch")?.waitMs ?? 0) > 0) deadlineMs = performance.now() + SCAN_STALL_MAX_MS;
    if (performance.now() > deadlineMs) {
      const { topic, partition } = reader.inputs.find(({ isPaused }) => !isPaused)!;
      const reason = `partition ${partition} of topic ${topic} returned nothing for ${SCAN_STALL_MAX_MS / 1_000} seconds`;
      throw new SqlError(`${reason}; retry when its leader is available`, undefined, "notReady");
    }
    for (const { input, records, reset } of await reader.read(POLL_MS)) {
      const { topic, partition, endOffset } = input;
      const queue = queues[partition];
      if (queue === undefined) continue;
      if (reset !== null && reset.from.offset < endOffset) {
        if (reset.reason !== "retention")
          throw new SqlError(`partition ${partition} of topic ${topic} was truncated; retry`, undefined, "notReady");
        const at = { topic, partition, offset: reset.from.offset };
        onProblem({ reason: "error", message: "records were deleted before the query had read them", at });
      }
      const wanted = input.position > endOffset ? records.filter(({ offset }) => offset < endOffset) : records;
      await prefetchSchemas(registry, source, wanted);
      queue.records = isEmpty(queue) ? wanted : [...queue.records.slice(queue.next), ...wanted];
      queue.next = 0;
    }
  }
}

/** Reports the first value of each field without a sampled type, so that numbers do not compare as text (XQ8). */
function watchingUnsampled(decodeNext: (queue: Queue) => Row | null, { source, columns }: TopicScan, context: Context) {
  const watched = new Set(
    columns.flatMap((column, slot) =>
      typeof column === "number"
        ? unsampledTests(source.columns[column]!.type).map((hasData) => ({ column, slot, hasData }))
        : [],
    ),
  );
  if (watched.size === 0) return decodeNext;
  return (queue: Queue) => {
    const { value } = queue.records[queue.next]!;
    const row = decodeNext(queue);
    if (row === null) return null;
    for (const part of watched) {
      if (!part.hasData(row[part.slot]!)) continue;
      watched.delete(part);
      context.onTypeMismatch(source, "unsampled", () => widenLayout(source, "value", bytesOf(value), part.column));
    }
    return row;
  };
}

/** Reports the first code such as "007" in each field whose sample has only numbers, which would read it as 7 (XQ8). */
function watchingCodes(decodeNext: (queue: Queue) => Row | null, { source, columns }: TopicScan, context: Context) {
  const watched = new Map<string, number>();
  for (const [column, { name, type, role }] of source.columns.entries())
    if (role === "value" && isNumeric(type) && columns.includes(column)) watched.set(name.toUpperCase(), column);
  if (watched.size === 0 || !context.inferred.has(source.name) || source.valueFormat.name !== "JSON") return decodeNext;
  return (queue: Queue) => {
    const { value } = queue.records[queue.next]!;
    const row = decodeNext(queue);
    if (!takeParsedString() || value === null || !CODE.test(value)) return row;
    for (const [, written] of Buffer.from(value, "latin1").toString().matchAll(FIELDS_WITH_CODES)) {
      const name = written!.toUpperCase();
      const column = watched.get(name);
      if (watched.delete(name))
        context.onTypeMismatch(source, "unsampled", () => widenLayout(source, "value", bytesOf(value), column));
    }
    return row;
  };
}

/** Adds a field that the result would omit because the sample lacks it, or else fails (XQ8). */
function watchingOmitted(decodeNext: (queue: Queue) => Row | null, { source, wantsAll }: TopicScan, context: Context) {
  const wanted = wantedFieldsOf(source, wantsAll === true, context.result);
  if (wanted === "none" || !context.inferred.has(source.name)) return decodeNext;
  return (queue: Queue) => {
    const { value } = queue.records[queue.next]!;
    const onOmitted = (name: string) => {
      context.onTypeMismatch(source, "omitted", () => withMissingFields(source, bytesOf(value), wanted === "all"));
      throw omittedField(source.topic, name);
    };
    return watchingFields(() => decodeNext(queue), wanted, onOmitted);
  };
}

/** The function takes a queue's next record, and sets `timeMs`. It returns null for a record that is skipped. */
function decoderOf({ source, columns, bounds }: TopicScan, context: Context): (queue: Queue) => Row | null {
  const { topic } = source;
  const { counts, onProblem } = context;
  const isTable = source.kind === "TABLE";
  // The columns of an undeclared topic are whatever some of its records have.
  const missingColumns = context.inferred.has(source.name) || isTable ? undefined : context.missingColumns;
  const flaws = isTable ? new RowFlaws() : undefined;
  const unchecked = sourceRows(source, columns, context.registry, missingColumns, flaws);
  const rows = context.inferred.has(source.name) ? withRoundingChecks(unchecked, source) : unchecked;
  const { rowOf, ...serdes } = withEpochUnitChecks(rows, source, columns);
  const timestampOf = serdes.timestampOf && (flaws?.tolerantTimes(serdes.timestampOf) ?? serdes.timestampOf);
  const readerOf = <Data>(serde: Serde<Data>, isKey: boolean) =>
    serde.fromBinaryString?.bind(serde) ??
    ((bytes: string, headers: StoredRecord<string>["headers"]) =>
      serde.deserialize(Buffer.from(bytes, "latin1"), { topic, isKey, headers }));
  const [readKey, readValue] = [readerOf(serdes.key, true), readerOf(serdes.value, false)];
  const needsKey =
    !context.inferred.has(source.name) ||
    columns.some((at) => typeof at === "number" && source.columns[at]!.role === "key");
  const { low, high } = bounds.timesMs;
  const noValue = nullRow(source.columns.length);
  /** By partition, the time of a row that has none, as in a persistent query (XT50). */
  const latestTimesMs: number[] = [];
  return (queue) => {
    const record = queue.records[queue.next++]!;
    const { offset, headers } = record;
    const { partition } = queue.input;
    counts.records++;
    if (timestampOf === null && (record.timestampMs < low || record.timestampMs > high)) {
      counts.WHERE++;
      return null;
    }
    let part: "key" | "value" | null = "key";
    try {
      const key = record.key !== null && needsKey ? readKey(record.key, headers) : null;
      if (isTable && key === null) {
        context.nullKeys.set(
          topic,
          nullKeyNotice((context.nullKeys.get(topic)?.count ?? 0) + 1, topic, partition, offset),
        );
        return null;
      }
      part = "value";
      const value = record.value === null ? null : readValue(record.value, headers);
      if (value === null && !isTable) {
        counts.tombstones++;
        return null;
      }
      part = null;
      queue.timeMs = timestampOf?.(key, value, record.timestampMs) ?? record.timestampMs;
      const flaw = flaws?.of(value);
      if (flaw?.lacksTime) queue.timeMs = latestTimesMs[partition] ?? 0;
      else if (isTable) latestTimesMs[partition] = Math.max(latestTimesMs[partition] ?? 0, queue.timeMs);
      const row = rowOf({ key, value: value ?? noValue, timestampMs: queue.timeMs, headers }, { partition, offset });
      if (!isTable) return row;
      if (flaw !== undefined) onProblem(flawProblem(flaw, { topic, partition, offset }));
      return [...row, value === null || flaw?.isDeleted === true];
    } catch (error) {
      if (error instanceof StreamsError) throw error;
      if (part !== null && context.inferred.has(source.name)) {
        const unfit = part;
        context.onTypeMismatch(source, "unreadable", () => widenLayout(source, unfit, bytesOf(record[unfit])));
        throw unfitRecord({ topic, partition, offset }, errorMessageOf(error));
      }
      const reason = part === null ? "invalid_timestamp" : "unreadable";
      onProblem({ reason, message: errorMessageOf(error), at: { topic, partition, offset } });
      return null;
    }
  };
}
