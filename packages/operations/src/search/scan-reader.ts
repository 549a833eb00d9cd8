/** Reads the offset ranges of one search step from their leaders, and collects the records that match. */
import { setImmediate } from "node:timers/promises";
import { FilteredRecord } from "@vitrine/api";
import type { ErrorName, NodeId, Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, fetchFromLeader, isBatchError, type LogRecord, type PartitionChunk } from "@vitrine/kafka-client";
import { DecodedMatches } from "./decoded-matches.ts";
import type { PartitionFailure } from "./key-ranges.ts";
import { RecordTexts } from "./record-texts.ts";
import type { SearchPlan } from "./search-plan.ts";
import { type OffsetRange, RANGES_PER_STEP, SearchWindow } from "./search-window.ts";
import { textScreenOf } from "./text-screen.ts";
import { heldBytesOf } from "./time-merge.ts";

const FETCH_BYTES = 2 * 1024 * 1024;
export const PARTITION_BYTES_MIN = 64 * 1024;
/** For a range whose records are known. A response always includes the first batch, whatever its size. */
const FETCH_BYTES_PER_OFFSET = 100;

/** A broker waits several seconds for its disk. A response that comes sooner than this has not given up on it. */
const EMPTY_RESPONSE_MS_MAX = 500;
/** What the log stores beside a record's key and value, if the record has a batch header to itself. */
const FRAMING_BYTES_MAX = 80;

export interface SkippedOffset extends PartitionFailure {
  readonly offset: number;
}

export interface Scan {
  readonly window: SearchWindow;
  range: OffsetRange;
  /** Numbers the scans of one partition within a step. */
  readonly index: number;
  /** The partition's share of the memory for matches in this step. */
  readonly shareBytes: number;
  /** Matches beyond this size are dropped, and read again in the next window. */
  readonly foundBytesMax: number;
  next: Position;
  bytes: number;
  skipped: number;
  /** The last of the `skipped` offsets, and why it cannot be read. */
  lastSkipped?: SkippedOffset;
  /** How many offsets of `range` were below the log start, and whether a match of this scan precedes them. */
  deleted: { readonly count: number; readonly logStart: number; readonly followsMatch: boolean } | null;
  readonly decoded: DecodedMatches;
  /** In offset order. */
  found: LogRecord[];
  foundBytes: number;
  /** Timestamp of the last record in search order; null: there was none. */
  readToMs: number | null;
  /** Where the next window begins because the matches did not fit; null: they did. */
  cutAt: number | null;
}

interface Source {
  readonly topic: TopicInfo;
  readonly leader: NodeId;
  readonly signal: AbortSignal;
}

export class ScanReader {
  scannedBytes = 0;
  readonly #engine: Engine;
  readonly #plan: SearchPlan;
  readonly #screen: ReturnType<typeof textScreenOf>;

  constructor(engine: Engine, plan: SearchPlan) {
    this.#engine = engine;
    this.#plan = plan;
    this.#screen = plan.isLatestByKey ? null : textScreenOf(plan.matches.requiredText ?? "");
  }

  /** Has the leaders select the records in the key ranges. Returns the scans of this step; open ones need a fetch. */
  async readKeys(scans: readonly Scan[]): Promise<readonly Scan[]> {
    const { keyHashes: hashes, isolation, decoder } = this.#plan;
    const wanted = Map.groupBy(
      scans.filter(({ window }) => window.readsKeys),
      ({ window }) => window.partition,
    );
    if (hashes === null || wanted.size === 0) return scans;
    const reads = Array.from(wanted, ([partition, own]) => {
      const ranges = own.map(({ range }) => ({ from: range.from, upTo: range.until }));
      return [partition, { hashes, ranges, isCommitted: isolation === "committed" }] as const;
    });
    const results = await new Admin(this.#engine).readKeys(this.topic, new Map(reads));
    for (const [partition, ofRanges] of results) {
      const own = wanted.get(partition)!;
      own[0]!.window.readsKeys = ofRanges.length > 0;
      for (const [index, records] of ofRanges.entries()) {
        const scan = own[index]!;
        if (decoder !== null) await this.#decode(scan, records);
        this.#collect(scan, records);
        scan.next = { offset: scan.range.until, epoch: -1 };
      }
    }
    return scans.filter((scan) => (scan.window.readsKeys ? !isOpen(scan) : scan.index < RANGES_PER_STEP));
  }

  get topic(): TopicInfo {
    return this.#engine.topicById(this.#plan.topic.topicId) ?? this.#plan.topic;
  }

  /** Fetches from each leader, at least once. Returns the first retriable failure. */
  async round(scans: readonly Scan[], signal: AbortSignal): Promise<PartitionFailure | null> {
    const topic = this.topic;
    const leaderOf = ({ window }: Scan) => topic.partitions[window.partition]?.leader ?? -1;
    // A request names each partition once.
    const groups = Map.groupBy(scans, (scan) => `${leaderOf(scan)} ${scan.index}`);
    const failures = await Promise.all(
      Array.from(groups.values(), (group) => this.#read({ topic, leader: leaderOf(group[0]!), signal }, group)),
    );
    return failures.find((failure) => failure !== null) ?? null;
  }

  /**
   * Sends each fetch before it filters the records of the previous one, so that the leader reads meanwhile. It returns
   * if a scan does not continue where that fetch starts, as after an error or when its matches are cut.
   */
  async #read(source: Source, scans: readonly Scan[]): Promise<PartitionFailure | null> {
    if (source.leader === -1) return { partition: scans[0]!.window.partition, error: "LEADER_NOT_AVAILABLE" };
    for (let group = scans, response = this.#fetch(source, scans); ;) {
      const { outcome, wasSlow } = await response;
      const first = group[0]!.window.partition;
      if (!outcome.ok) return { partition: first, error: outcome.reason };
      const chunks = new Map(outcome.chunks.map((chunk) => [chunk.partition, chunk]));
      // A successful response that advances no partition means that no records remain, as in a compacted gap. But a
      // broker also responds like that when it has given up waiting for its disk, which only the delay shows.
      const isAllRead = group.every(({ window, next }) => {
        const chunk = chunks.get(window.partition);
        return chunk?.error === "NONE" && chunk.next.offset <= next.offset;
      });
      if (isAllRead && wasSlow) return { partition: first, error: "REQUEST_TIMED_OUT" };
      for (const scan of group) extend(scan, chunks.get(scan.window.partition));
      const expected = isAllRead || source.signal.aborted ? [] : scansAfter(group, chunks);
      if (expected.length > 0) {
        response = this.#fetch(source, expected);
        // It may never be awaited.
        response.catch(() => {});
        // The engine sends it asynchronously.
        await setImmediate();
      }
      for (const scan of group) await this.#decode(scan, chunks.get(scan.window.partition)?.records ?? []);
      const failures = group.flatMap((scan) => {
        const { partition } = scan.window;
        const error = this.#take(scan, chunks.get(partition), isAllRead);
        return error === null ? [] : [{ partition, error }];
      });
      if (failures.length > 0) return failures[0]!;
      group = group.filter(isOpen);
      if (group.length === 0 || !isSamePlace(group, expected)) return null;
    }
  }

  async #fetch(source: Source, scans: readonly Scan[]) {
    const hasRanges = scans.every(({ window }) => window.hasRanges);
    const startMs = performance.now();
    const outcome = await fetchFromLeader(this.#engine, {
      ...source,
      positions: new Map(scans.map(({ window, next }) => [window.partition, next])),
      firstOffsets: new Map(scans.map((scan) => [scan.window.partition, firstOffsetOf(scan)])),
      waitMs: 0,
      bytes: FETCH_BYTES,
      partitionBytes: hasRanges ? Math.max(...scans.map(fetchBytesOf)) : partitionBytesOf(scans),
      recordsMax: Math.max(...scans.map(({ next, range }) => range.until - next.offset)),
      isolation: this.#plan.isolation,
      readBatch: hasRanges ? this.#plan.readMatches : undefined,
    });
    return { outcome, wasSlow: performance.now() - startMs >= EMPTY_RESPONSE_MS_MAX };
  }

  async #decode({ range, decoded }: Scan, records: readonly LogRecord[]): Promise<void> {
    const { decoder, matches } = this.#plan;
    if (decoder === null) return;
    // A fetch may return far more than the window.
    const wanted = records.filter((record) => record.offset < range.until && this.#isCandidate(record));
    await decoded.add(wanted, matches, decoder);
  }

  #isCandidate(record: LogRecord): boolean {
    const { fromMs, untilMs, allows } = this.#plan;
    return record.timestampMs >= fromMs && record.timestampMs < untilMs && allows?.(record) !== false;
  }

  /** Returns a retriable error, if any. */
  #take(scan: Scan, chunk: PartitionChunk | undefined, isAllRead: boolean): ErrorName | null {
    if (chunk === undefined) return "LEADER_NOT_AVAILABLE";
    const end = { offset: scan.range.until, epoch: -1 };
    if (chunk.error === "OFFSET_OUT_OF_RANGE") {
      // Either retention deleted these offsets, or the log was truncated below them.
      const { logStart } = chunk;
      const count = Math.min(logStart, end.offset) - scan.next.offset;
      if (count > 0)
        scan.deleted = { count: (scan.deleted?.count ?? 0) + count, logStart, followsMatch: scan.found.length > 0 };
      scan.next = count > 0 ? { offset: logStart, epoch: -1 } : end;
      return null;
    }
    // The batch cannot be decoded.
    if (isBatchError(chunk.error)) {
      const offset = Math.min(chunk.damaged?.upTo ?? Infinity, end.offset);
      scan.skipped += offset - scan.next.offset;
      scan.lastSkipped = {
        partition: scan.window.partition,
        offset: offset - 1,
        error: chunk.error,
        damaged: chunk.damaged,
      };
      scan.next = { offset, epoch: -1 };
      return null;
    }
    if (chunk.error !== "NONE") return chunk.error;
    // A new leader's high watermark lags until its followers have fetched.
    if (chunk.end <= scan.next.offset) return "OFFSET_NOT_AVAILABLE";
    this.#collect(scan, chunk.records);
    const isCut = this.#plan.order === "oldest" && scan.cutAt !== null;
    scan.next = isAllRead || isCut ? end : { offset: chunk.next.offset, epoch: -1 };
    return null;
  }

  #collect(scan: Scan, records: readonly LogRecord[]): void {
    const isNewest = this.#plan.order === "newest";
    const lacksText = this.#screen?.(records);
    for (let at = 0; at < records.length; at++) {
      const record = records[at]!;
      if (record.offset >= scan.range.until) break;
      if (!isNewest && scan.foundBytes > scan.foundBytesMax) {
        scan.cutAt = record.offset;
        break;
      }
      scan.bytes += (record.value?.length ?? 0) + (record.key?.length ?? 0);
      if (!isNewest || scan.readToMs === null) scan.readToMs = record.timestampMs;
      if (!this.#isCandidate(record)) {
        this.scannedBytes += heldBytesOf(record);
        continue;
      }
      if (lacksText?.[at] === 1 && this.#plan.decoder?.mayDecode(record) !== true) continue;
      // The newest record per key is chosen later, in reverse offset order.
      if (!this.#plan.isLatestByKey && !this.matches(scan, record)) continue;
      scan.found.push(record);
      scan.foundBytes += heldBytesOf(record);
    }
    if (isNewest) dropOldest(scan, scan.foundBytesMax);
  }

  matches({ window, decoded }: Scan, record: LogRecord): boolean {
    if (this.#plan.decoder?.mayDecode(record) === true) return decoded.has(record);
    return this.#plan.matches(new FilteredRecord(new RecordTexts(window.partition, record, null)));
  }
}

/** Only a scan that has read nothing can take earlier records, because its matches are in offset order. */
function firstOffsetOf({ window, range, next }: Scan): number {
  return next.offset === range.from ? window.reachOf(range).from : next.offset;
}

/** Adds the offsets that came with the range's first and last batch. */
function extend(scan: Scan, chunk: PartitionChunk | undefined): void {
  if (chunk === undefined) return;
  const { range, window } = scan;
  const from = Math.min(range.from, chunk.records[0]?.offset ?? Infinity);
  scan.range = { from, until: Math.min(window.reachOf(range).until, Math.max(range.until, chunk.next.offset)) };
  if (from < range.from) scan.next = { offset: from, epoch: -1 };
}

/** Copies of the scans that will be open after these chunks. None if a chunk has an error. */
function scansAfter(scans: readonly Scan[], chunks: ReadonlyMap<number, PartitionChunk>): Scan[] {
  if (scans.some(({ window }) => chunks.get(window.partition)?.error !== "NONE")) return [];
  return scans
    .map((scan) => ({ ...scan, next: { offset: chunks.get(scan.window.partition)!.next.offset, epoch: -1 } }))
    .filter(isOpen);
}

/** A subset is not enough: a response that another partition has filled would look like the end of the log. */
function isSamePlace(scans: readonly Scan[], others: readonly Scan[]): boolean {
  return (
    scans.length === others.length &&
    scans.every(({ window, next }, at) => window === others[at]!.window && next.offset === others[at]!.next.offset)
  );
}

/** A range is usually one batch, and further batches would be read for nothing. */
function fetchBytesOf({ next, range }: Scan): number {
  if (next.offset > range.from) return PARTITION_BYTES_MIN;
  return Math.min(PARTITION_BYTES_MIN, (range.until - range.from) * FETCH_BYTES_PER_OFFSET);
}

/**
 * A fetch cannot name an end offset, and a newest-first search has already scanned what follows its window. With a
 * fixed size, it would read most of the log twice, so a single window asks for about what it still has. Several share
 * the response equally: only the first may exceed its limit, so one below the size of a batch would starve the rest.
 */
function partitionBytesOf(scans: readonly Scan[]): number {
  const { window, next, range } = scans[0]!;
  const windowBytes = (range.until - next.offset) * ((window.bytesPerOffset ?? Infinity) + FRAMING_BYTES_MAX);
  const bytes = scans.length === 1 ? Math.min(FETCH_BYTES, windowBytes) : FETCH_BYTES / scans.length;
  return Math.max(PARTITION_BYTES_MIN, Math.floor(bytes));
}

export function isOpen({ next, range }: Scan): boolean {
  return next.offset < range.until;
}

/** A newest-first search still fetches forwards. The matches that do not fit are read again in the next window. */
function dropOldest(scan: Scan, bytesMax: number): void {
  let count = 0;
  while (scan.foundBytes > bytesMax && count < scan.found.length - 1)
    scan.foundBytes -= heldBytesOf(scan.found[count++]!);
  if (count === 0) return;
  scan.found = scan.found.slice(count);
  scan.cutAt = scan.found[0]!.offset;
  scan.readToMs = scan.found[0]!.timestampMs;
}
