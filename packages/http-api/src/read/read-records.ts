/** A bounded read: takes records up to its limits or the log end or, in a long poll, until the first one arrives. */
import type { Problem } from "@vitrine/api";
import type { Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type LogRecord, recreationGaps, startPositions, unreadable } from "@vitrine/kafka-client";
import { problemOf, throwProblem } from "@vitrine/operations";
import { keyLimitOf } from "../access/key-limit.ts";
import { pollWhileAvailable } from "../availability/watch-availability.ts";
import { Latch } from "../latch.ts";
import { cursorAt, type GapEvent, ReaderState, type RecordsEvent } from "../reader/reader-state.ts";
import { runSoon } from "../shared-tail/delivery-queue.ts";
import { KeyHistory } from "../shared-tail/key-history.ts";
import { selectKeys } from "../shared-tail/state/key-index.ts";
import type { LogOffsets } from "../shared-tail/state/partition-buffer.ts";
import { type TailContext, TailMember } from "../shared-tail/tail-member.ts";
import { LogScan, type Page } from "./log-scan.ts";
import type { ReadOptions } from "./read-options.ts";

/** How long to retry resolving the start offsets. It is long enough for an unresponsive leader to be replaced. */
const START_RETRY_TIMEOUT_MS = 5_000;
const UNKNOWN_LOG: LogOffsets = { end: -1, highWatermark: -1, logStart: 0 };

/** `end` is -1 if the leader has not responded. */
interface PartRead extends LogOffsets {
  readonly partition: number;
  readonly records: readonly LogRecord[];
  readonly start: Position;
  readonly next: Position;
}

export interface ReadResult {
  /** In the requested order. */
  readonly parts: readonly PartRead[];
  readonly upToDate: boolean;
  /** Reading started at `to`: the topic was recreated, or the search for the last matching records ended there. */
  readonly gaps: readonly Omit<GapEvent, "type" | "next">[];
  /** Partitions that could not be read. Their positions do not advance. */
  readonly unavailable: readonly { readonly partition: number; readonly problem: Problem }[];
}

/** Reads the records that the caller's key limit and filter allow. */
export async function readForCaller(
  context: TailContext,
  topic: TopicInfo,
  options: ReadOptions,
  signal: AbortSignal,
): Promise<ReadResult> {
  if (!options.reportsAvailability || options.waitMs === 0) return readSelected(context, topic, options, signal);
  const watched = {
    topics: [topic.name],
    readsPartition: (_topic: string, at: number) => options.partitions.includes(at),
  };
  const { result, unavailable } = await pollWhileAvailable(context, watched, (ended) =>
    readSelected(context, topic, options, AbortSignal.any([signal, ended])),
  );
  const added = (unavailable.get(topic.name) ?? [])
    .filter((at) => !result.unavailable.some(({ partition }) => partition === at))
    .map((partition) => ({
      partition,
      problem: problemOf(unreadable(context.engine, topic.name, partition, "refused")),
    }));
  return { ...result, upToDate: result.upToDate && added.length === 0, unavailable: [...result.unavailable, ...added] };
}

async function readSelected(context: TailContext, topic: TopicInfo, options: ReadOptions, signal: AbortSignal) {
  const { partitions, isolation, filter } = options;
  const query = { topic, options, signal, keys: selectKeys(keyLimitOf(context, "READ", topic.name), filter) };
  if (options.waitMs === 0) return readRecords(context.engine, query);
  const ready = new Latch();
  const wake = () => ready.open();
  const owner = { notify: () => runSoon(topic.name, wake), close: wake };
  const member = new TailMember(context, { topic: topic.name, partitions, isolation, filter }, owner);
  signal.addEventListener("abort", wake);
  try {
    return await readRecords(context.engine, query, { member, ready });
  } finally {
    signal.removeEventListener("abort", wake);
    member.close();
  }
}

/** Drives a `ReaderState` for one response. In a long poll, `ready` opens when the member has something new (RD13). */
export async function readRecords(
  engine: Engine,
  read: Pick<Page, "topic" | "options" | "keys" | "signal">,
  { member, ready }: { readonly member?: TailMember; readonly ready?: Latch } = {},
): Promise<ReadResult> {
  const { topic, options, keys, signal } = read;
  const { partitions, isolation, start: given } = options;
  const page: Page = { topic, options, keys, signal, start: null, waitUntilMs: 0, count: 0, sizeBytes: 0 };
  const isSearch = keys !== null && given.from === "last";
  const history = isSearch ? await KeyHistory.last(engine, { ...read, partitions, isolation }, given.count) : null;
  const records = new Map(partitions.map((partition): [number, LogRecord[]] => [partition, []]));
  const reader = new ReaderState(history === null ? given : cursorAt(history.positions()));
  let scan: LogScan | null = null;
  do {
    const event = reader.peek();
    const request = reader.nextRequest();
    if (event !== null) {
      reader.take(event.type === "records" ? addRecords(page, event, records.get(event.partition)!) : Infinity);
    } else if (request === null) {
      const leftMs = page.waitUntilMs - performance.now();
      if (page.count === 0 && leftMs > 0) await ready!.wait(Math.ceil(leftMs));
      // A scan finds out why a partition is unavailable.
      else if (member!.hasErrors) member!.detach();
      else break;
    } else if (request.type === "load") {
      if (!(await scan!.load())) break;
      reader.completed(null);
    } else {
      const { type, start } = request;
      if (type !== "seek" || options.until !== null || !(await member?.attach(topic, start))) {
        member?.takePrivateSlot();
        const query = { topic, partitions, start, isolation, deadline: performance.now() + START_RETRY_TIMEOUT_MS };
        scan = new LogScan(engine, page, await startPositions(engine, query));
      }
      reader.completed(scan ?? member!);
      page.start ??= new Map(reader.positions());
      page.waitUntilMs ||= performance.now() + options.waitMs;
    }
  } while (!signal.aborted && page.count < options.limit && page.sizeBytes < options.bytes);
  const positions = reader.positions();
  const logOf = (partition: number) => (scan === null ? member!.logOf(partition) : scan.logs.get(partition));
  const isAtEnd = () => partitions.every((at) => positions.get(at)!.offset >= (logOf(at)?.end ?? Infinity));
  // A page may fill up exactly at a stale end. The shared tail lists the ends when it admits a reader.
  if (scan?.failures.size === 0 && isAtEnd()) await scan.confirmEnds(partitions);
  const parts = Array.from(records, ([partition, found]) => {
    const log = logOf(partition) ?? UNKNOWN_LOG;
    return { partition, records: found, start: page.start!.get(partition)!, next: positions.get(partition)!, ...log };
  });
  const unavailable = Array.from(scan?.failures ?? [], ([partition, why]) => ({ partition, problem: problemOf(why) }));
  if (unavailable.length === parts.length && page.count === 0) throwProblem(unavailable[0]!.problem);
  const upToDate = unavailable.length === 0 && isAtEnd();
  return { parts, unavailable, upToDate, gaps: history?.gaps ?? recreationGaps(topic, given, page.start!) };
}

/** Returns how many of the event's records fit. The first record of a response always does. */
function addRecords(page: Page, { records }: RecordsEvent, to: LogRecord[]): number {
  const before = to.length;
  for (const record of records) {
    page.sizeBytes += (record.value?.length ?? 0) + (record.key?.length ?? 0);
    if (page.count >= page.options.limit || (page.count > 0 && page.sizeBytes > page.options.bytes)) break;
    to.push(record);
    page.count++;
  }
  return to.length - before;
}
