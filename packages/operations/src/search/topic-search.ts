/**
 * Scans a topic, window by window, for records that match a filter. Records that do not match never leave this process.
 */
import { FilteredRecord } from "@vitrine/api";
import type { ErrorName, Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  Admin,
  Backoff,
  fetchFromLeader,
  isBatchError,
  type LogRecord,
  type PartitionChunk,
} from "@vitrine/kafka-client";
import { DecodedMatches } from "./decoded-matches.ts";
import { fetchKeyRanges, type PartitionFailure } from "./key-ranges.ts";
import { NewestKeys } from "./newest-keys.ts";
import { RecordTexts } from "./record-texts.ts";
import type { SearchPlan } from "./search-plan.ts";
import { type OffsetRange, RANGES_PER_STEP, SearchWindow } from "./search-window.ts";
import { type FoundRecord, heldBytesOf, TimeMerge } from "./time-merge.ts";

const FETCH_BYTES = 2 * 1024 * 1024;
const PARTITION_BYTES_MIN = 64 * 1024;
/** For a range whose records are known. A response always includes the first batch, whatever its size. */
const FETCH_BYTES_PER_OFFSET = 100;
/**
 * Matches that wait for the merge, shared by the unfinished partitions. A partition may exceed its share by one window.
 * A batch whose matches exceed the share is fetched again for each window, so a smaller budget costs more reads.
 */
const HELD_BYTES = 128 * 1024 * 1024;
/** The part of its share that a window aims to fill. A partition is read again when that much is free. */
const WINDOW_FILL = 0.8;
const PARTITION_HELD_BYTES_MAX = 2 * 1024 * 1024;
/** How long to wait for an unresponsive leader. */
const RETRY_TIMEOUT_MS = 10_000;
const BACKOFF_MS = 100;

export interface SearchProgress {
  /** Offsets scanned, out of `total`. */
  readonly looked: number;
  readonly total: number;
  readonly found: number;
  /** Offsets in damaged batches. */
  readonly skipped: number;
  /** Offsets that a key index covered. */
  readonly indexed: number;
  /** Records that the filter saw only as stored bytes, because decoding did not finish. Absent if there are none. */
  readonly undecoded?: number;
  /** Offsets that were deleted before they could be scanned. Absent if there are none. */
  readonly deleted?: number;
}

export type SearchStep =
  | { readonly kind: "found"; readonly records: readonly FoundRecord[] }
  /** A partition cannot be read now; the search can resume from `positions` later. */
  | ({ readonly kind: "failed" } & PartitionFailure);

interface Scan {
  readonly window: SearchWindow;
  readonly range: OffsetRange;
  /** Numbers the scans of one partition within a step. */
  readonly index: number;
  next: Position;
  bytes: number;
  skipped: number;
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

export class TopicSearch {
  /** Rounds of fetches so far. Records that the leaders select by key need none. */
  fetches = 0;
  readonly #engine: Engine;
  readonly #plan: SearchPlan;
  readonly #windows: readonly SearchWindow[];
  readonly #newestKeys: NewestKeys | null;
  readonly #merge: TimeMerge;
  /** Each unfinished partition's share of `HELD_BYTES` in this step. */
  #shareBytes = 0;
  #found = 0;
  #skipped = 0;
  #undecoded = 0;
  #deleted = 0;
  #hasHole = false;
  #scannedBytes = 0;

  constructor(engine: Engine, plan: SearchPlan) {
    this.#engine = engine;
    this.#plan = plan;
    this.#newestKeys = plan.isLatestByKey ? new NewestKeys() : null;
    this.#merge = new TimeMerge(plan.ranges.keys(), plan.order);
    this.#windows = Array.from(plan.ranges, ([partition, range]) => new SearchWindow(partition, range, plan.order));
    for (const window of this.#windows) {
      const runs = plan.selectedOffsets?.get(window.partition);
      if (runs === undefined) continue;
      const { from, until } = window.left;
      const [spans, reached] = plan.order === "newest" ? [runs.toReversed(), from] : [runs, until];
      window.restrictTo({ spans, reached, indexed: 0 });
    }
  }

  get isDone(): boolean {
    return this.#windows.every((window) => window.isDone && this.#merge.nextOffset(window.partition) === null);
  }

  get isFull(): boolean {
    return this.#found >= this.#plan.limit || this.#newestKeys?.isFull === true;
  }

  /** A search for the latest record per key ended before its limit, because it cannot remember more keys. */
  get hasTooManyKeys(): boolean {
    return this.#newestKeys?.isFull === true && this.#found < this.#plan.limit && !this.isDone;
  }

  /**
   * Records were deleted between matches that were found and those that follow. After any other deletion, the result
   * has everything that a later search would find, in one piece.
   */
  get hasHole(): boolean {
    return this.#hasHole;
  }

  /** An engine keeps its topics during an outage, so a missing topic was deleted. */
  get isDeleted(): boolean {
    return this.#engine.topicById(this.#plan.topic.topicId) === undefined;
  }

  get progress(): SearchProgress {
    const sum = (of: (window: SearchWindow) => number) => this.#windows.reduce((all, window) => all + of(window), 0);
    return {
      looked: sum((window) => window.looked - Math.abs(window.position - this.#positionOf(window))),
      total: sum((window) => window.total),
      found: this.#found,
      skipped: this.#skipped,
      indexed: sum((window) => window.indexed),
      ...(this.#undecoded > 0 && { undecoded: this.#undecoded }),
      ...(this.#deleted > 0 && { deleted: this.#deleted }),
    };
  }

  /** The size in memory of the records that were decoded only to be rejected by `allows` or the time range. */
  get scannedBytes(): number {
    return this.#scannedBytes;
  }

  /** Where the search resumes, by partition. */
  positions(): ReadonlyMap<number, Position> {
    return new Map(this.#windows.map((window) => [window.partition, { offset: this.#positionOf(window), epoch: -1 }]));
  }

  /** Matches that are still held count as not read. */
  #positionOf({ partition, position }: SearchWindow): number {
    const held = this.#merge.nextOffset(partition);
    if (held === null) return position;
    return this.#plan.order === "newest" ? held + 1 : held;
  }

  /** Scans the next window of every partition that has room. After an abort, the next step repeats them. */
  async step(signal: AbortSignal): Promise<SearchStep> {
    const backoff = new Backoff({ timeoutMs: RETRY_TIMEOUT_MS, backoffMs: BACKOFF_MS, wakeOn: this.#engine });
    const unknown = await this.#findKeyRanges(signal, backoff);
    if (unknown !== null) return { kind: "failed", ...unknown };
    this.#shareBytes = this.#share();
    const refillBelowBytes = this.#shareBytes * (1 - WINDOW_FILL);
    const withRoom = this.#windows.filter(({ partition }) => this.#merge.heldBytes(partition) < refillBelowBytes);
    const planned = withRoom.flatMap((window) =>
      window.next(this.#plan.limit - this.#found).map((range, index): Scan => ({
        window,
        range,
        index,
        next: { offset: range.from, epoch: -1 },
        bytes: 0,
        skipped: 0,
        deleted: null,
        decoded: new DecodedMatches(window.partition),
        found: [],
        foundBytes: 0,
        readToMs: null,
        cutAt: null,
      })),
    );
    const scans = await this.#readKeys(planned);
    for (let open = scans.filter(isOpen); open.length > 0 && !signal.aborted; open = open.filter(isOpen)) {
      if (this.isDeleted) return { kind: "failed", partition: open[0]!.window.partition, error: "UNKNOWN_TOPIC_ID" };
      const failure = await this.#round(open, signal);
      if (failure === null) continue;
      if (!(await backoff.wait())) return { kind: "failed", ...failure };
    }
    if (signal.aborted) return { kind: "found", records: [] };
    for (const ofPartition of Map.groupBy(scans, ({ window }) => window).values()) this.#hold(ofPartition);
    // A search that cannot remember more keys ends here, so it waits for no partition.
    const unfinished = this.#newestKeys?.isFull === true ? [] : this.#windows.filter((window) => !window.isDone);
    const records = this.#merge.take(
      unfinished.map(({ partition }) => partition),
      this.#plan.limit - this.#found,
    );
    this.#found += records.length;
    return { kind: "found", records };
  }

  /** A finished partition needs only what it still holds. */
  #share(): number {
    const finished = this.#windows.filter((window) => window.isDone);
    const { heldBytesMax = HELD_BYTES } = this.#plan;
    const freeBytes = finished.reduce((bytes, { partition }) => bytes - this.#merge.heldBytes(partition), heldBytesMax);
    const shareBytes = freeBytes / Math.max(1, this.#windows.length - finished.length);
    return Math.min(PARTITION_HELD_BYTES_MAX, Math.max(PARTITION_BYTES_MIN, shareBytes));
  }

  /** Queries the key index. A response covers a limited range and may be empty; the next step continues from there. */
  async #findKeyRanges(signal: AbortSignal, backoff: Backoff): Promise<PartitionFailure | null> {
    const { keyHashes: hashes, order, selectedOffsets } = this.#plan;
    if (hashes === null || selectedOffsets !== null) return null;
    for (;;) {
      const windows = this.#windows.filter((window) => window.needsRanges);
      if (windows.length === 0 || signal.aborted) return null;
      if (this.isDeleted) return { partition: windows[0]!.partition, error: "UNKNOWN_TOPIC_ID" };
      const failure = await fetchKeyRanges(this.#engine, this.#topic, windows, { hashes, order });
      if (failure === null) return null;
      if (!(await backoff.wait())) return failure;
    }
  }

  /** Has the leaders select the records in the key ranges. Returns the scans of this step; open ones need a fetch. */
  async #readKeys(scans: readonly Scan[]): Promise<readonly Scan[]> {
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
    const results = await new Admin(this.#engine).readKeys(this.#topic, new Map(reads));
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

  get #topic(): TopicInfo {
    return this.#engine.topicById(this.#plan.topic.topicId) ?? this.#plan.topic;
  }

  /** One fetch from each leader. Returns the first retriable failure. */
  async #round(scans: readonly Scan[], signal: AbortSignal): Promise<PartitionFailure | null> {
    this.fetches++;
    const topic = this.#topic;
    const leaderOf = ({ window }: Scan) => topic.partitions[window.partition]?.leader ?? -1;
    // A request names each partition once.
    const groups = Map.groupBy(scans, (scan) => `${leaderOf(scan)} ${scan.index}`);
    const failures = await Promise.all(
      Array.from(groups.values(), async (group) => {
        const leader = leaderOf(group[0]!);
        const first = group[0]!.window.partition;
        if (leader === -1) return { partition: first, error: "LEADER_NOT_AVAILABLE" as const };
        const hasRanges = group.every(({ window }) => window.hasRanges);
        const outcome = await fetchFromLeader(this.#engine, {
          topic,
          leader,
          positions: new Map(group.map(({ window, next }) => [window.partition, next])),
          waitMs: 0,
          bytes: FETCH_BYTES,
          partitionBytes: hasRanges
            ? Math.max(...group.map(fetchBytesOf))
            : Math.max(PARTITION_BYTES_MIN, Math.floor(FETCH_BYTES / group.length)),
          isolation: this.#plan.isolation,
          readBatch: hasRanges ? this.#plan.readMatches : undefined,
          signal,
        });
        if (!outcome.ok) return { partition: first, error: outcome.reason };
        const chunks = new Map(outcome.chunks.map((chunk) => [chunk.partition, chunk]));
        for (const scan of group) await this.#decode(scan, chunks.get(scan.window.partition)?.records ?? []);
        // A successful response that advances no partition has waited for the disk, so no records remain.
        const isAllRead = group.every(({ window, next }) => {
          const chunk = chunks.get(window.partition);
          return chunk?.error === "NONE" && chunk.next.offset <= next.offset;
        });
        const failures = group.flatMap((scan) => {
          const { partition } = scan.window;
          const error = this.#take(scan, chunks.get(partition), isAllRead);
          return error === null ? [] : [{ partition, error }];
        });
        return failures[0] ?? null;
      }),
    );
    return failures.find((failure) => failure !== null) ?? null;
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
    for (const record of records) {
      if (record.offset >= scan.range.until) break;
      if (!isNewest && scan.foundBytes > this.#shareBytes) {
        scan.cutAt = record.offset;
        break;
      }
      scan.bytes += (record.value?.length ?? 0) + (record.key?.length ?? 0);
      if (!isNewest || scan.readToMs === null) scan.readToMs = record.timestampMs;
      if (!this.#isCandidate(record)) {
        this.#scannedBytes += heldBytesOf(record);
        continue;
      }
      // The newest record per key is chosen later, in reverse offset order.
      if (this.#newestKeys === null && !this.#matches(scan, record)) continue;
      scan.found.push(record);
      scan.foundBytes += heldBytesOf(record);
    }
    if (isNewest) dropOldest(scan, this.#shareBytes);
  }

  #matches({ window, decoded }: Scan, record: LogRecord): boolean {
    if (this.#plan.decoder?.mayDecode(record) === true) return decoded.has(record);
    return this.#plan.matches(new FilteredRecord(new RecordTexts(window.partition, record, null)));
  }

  /**
   * Adds one partition's windows to the merge, up to the first that was truncated, met a deletion, or fills the
   * partition's share.
   */
  #hold(scans: readonly Scan[]): void {
    for (const scan of scans) {
      const { window, range, bytes, skipped, found, foundBytes, readToMs, cutAt } = scan;
      const { partition } = window;
      const hadMatches = window.hasMatches || this.#plan.isResumed === true;
      window.take(range, { bytes, fill: foundBytes / (this.#shareBytes * WINDOW_FILL), matches: found.length, cutAt });
      this.#countDeleted(scan, hadMatches);
      this.#skipped += skipped;
      // Offsets beyond `cutAt` are read again.
      const isTaken = (offset: number) =>
        cutAt === null || (this.#plan.order === "newest" ? offset >= cutAt : offset < cutAt);
      this.#undecoded += scan.decoded.undecoded.filter(isTaken).length;
      const inOrder = this.#plan.order === "newest" ? found.toReversed() : found;
      const keys = this.#newestKeys;
      const matches =
        keys === null
          ? inOrder
          : inOrder.filter((record) => keys.isNewest(partition, record) && this.#matches(scan, record));
      // With a single partition, matches never wait in the merge. They need a copy only if the caller holds them.
      const isHeld = this.#windows.length > 1 || this.#plan.heldBytesMax !== undefined;
      this.#merge.add(partition, isHeld ? matches.map(detached) : matches, readToMs);
      if (cutAt !== null || scan.deleted !== null || this.#merge.heldBytes(partition) > this.#shareBytes) return;
    }
  }

  #countDeleted({ window, deleted, cutAt }: Scan, hadMatches: boolean): void {
    if (deleted === null) return;
    const isNewest = this.#plan.order === "newest";
    // A newest-first scan reads forwards too, so its own matches may precede the deleted offsets.
    this.#hasHole ||= deleted.followsMatch || (hadMatches && !isNewest);
    // The next window covers the offsets below `cutAt` again, and counts them.
    if (isNewest && cutAt !== null) return;
    this.#deleted += deleted.count + window.skipDeleted(deleted.logStart);
  }
}

/** A range is usually one batch, and further batches would be read for nothing. */
function fetchBytesOf({ next, range }: Scan): number {
  if (next.offset > range.from) return PARTITION_BYTES_MIN;
  return Math.min(PARTITION_BYTES_MIN, (range.until - range.from) * FETCH_BYTES_PER_OFFSET);
}

function isOpen({ next, range }: Scan): boolean {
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

/** A copy, because a record's bytes are views that keep its whole fetch response in memory. */
export function detached(record: LogRecord): LogRecord {
  const copy = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes));
  const headers = record.headers.map(({ key, value }) => ({ key, value: copy(value) }));
  return { ...record, key: copy(record.key), value: copy(record.value), headers };
}
