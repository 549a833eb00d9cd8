/**
 * Scans a topic, window by window, for records that match a filter. Records that do not match never leave this process.
 */
import type { Position } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Backoff, type LogRecord } from "@vitrine/kafka-client";
import { DecodedMatches } from "./decoded-matches.ts";
import { fetchKeyRanges, type PartitionFailure } from "./key-ranges.ts";
import { KeyOwners, NewestKeys } from "./newest-keys.ts";
import { isOpen, PARTITION_BYTES_MIN, type Scan, ScanReader, type SkippedOffset } from "./scan-reader.ts";
import type { SearchPlan } from "./search-plan.ts";
import { SearchWindow } from "./search-window.ts";
import { type FoundRecord, heldBytesOf, TimeMerge } from "./time-merge.ts";

/**
 * Matches that wait for the merge, shared by the unfinished partitions. A partition may exceed its share by one window.
 * A batch whose matches exceed the share is fetched again for each window, so a smaller budget costs more reads.
 */
const HELD_BYTES = 128 * 1024 * 1024;
/** The part of its share that a window aims to fill. A partition is read again when that much is free. */
const WINDOW_FILL = 0.8;
const PARTITION_HELD_BYTES_MAX = 2 * 1024 * 1024;
/** While there is room, a window that was extended over a large batch may hold this much. */
const EXTENDED_HELD_BYTES_MAX = 3.5 * 1024 * 1024;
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

export class TopicSearch {
  /** Rounds of fetches so far. Records that the leaders select by key need none. */
  fetches = 0;
  readonly #engine: Engine;
  readonly #plan: SearchPlan;
  readonly #reader: ScanReader;
  readonly #windows: readonly SearchWindow[];
  readonly #newestKeys: NewestKeys | null;
  /**
   * Finds the last record of each key in each partition, before this search returns any. The merge cannot tell which of
   * them is the newest, because a partition's timestamps can go backwards. Null once it has finished.
   */
  #survey: TopicSearch | null = null;
  readonly #owners = new KeyOwners();
  readonly #merge: TimeMerge;
  #found = 0;
  #skipped = 0;
  readonly #lastSkipped = new Map<number, SkippedOffset>();
  #undecoded = 0;
  #deleted = 0;
  #hasHole = false;

  constructor(engine: Engine, plan: SearchPlan, { isSurvey = false } = {}) {
    this.#engine = engine;
    this.#plan = plan;
    this.#reader = new ScanReader(engine, plan);
    this.#newestKeys = plan.isLatestByKey ? new NewestKeys() : null;
    if (plan.isLatestByKey && plan.ranges.size > 1 && !isSurvey) {
      const unfiltered = { ...plan, matches: () => true, decoder: null, limit: Infinity };
      this.#survey = new TopicSearch(engine, unfiltered, { isSurvey: true });
    }
    this.#merge = new TimeMerge(plan.ranges.keys(), plan.order);
    const windowBytes = (plan.stepBytes ?? 0) / plan.ranges.size;
    this.#windows = Array.from(plan.ranges, ([at, range]) => new SearchWindow(at, range, plan.order, windowBytes));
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

  /** Of each partition, the highest offset that was skipped because its batch is unreadable. */
  get lastSkipped(): readonly SkippedOffset[] {
    return [...this.#lastSkipped.values()];
  }

  /** The size in memory of the records that were decoded only to be rejected by `allows` or the time range. */
  get scannedBytes(): number {
    return this.#reader.scannedBytes;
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
    if (this.#survey !== null) return this.#stepSurvey(this.#survey, signal);
    const backoff = new Backoff({ timeoutMs: RETRY_TIMEOUT_MS, backoffMs: BACKOFF_MS, wakeOn: this.#engine });
    const unknown = await this.#findKeyRanges(signal, backoff);
    if (unknown !== null) return { kind: "failed", ...unknown };
    const shareBytes = Math.min(PARTITION_HELD_BYTES_MAX, this.#share());
    const foundBytesMax = Math.min(EXTENDED_HELD_BYTES_MAX, this.#share());
    const refillBelowBytes = shareBytes * (1 - WINDOW_FILL);
    const withRoom = this.#windows.filter(({ partition }) => this.#merge.heldBytes(partition) < refillBelowBytes);
    const planned = withRoom.flatMap((window) =>
      window.next(this.#plan.limit - this.#found).map((range, index): Scan => ({
        window,
        range,
        index,
        shareBytes,
        foundBytesMax,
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
    const scans = await this.#reader.readKeys(planned);
    for (let open = scans.filter(isOpen); open.length > 0 && !signal.aborted; open = open.filter(isOpen)) {
      if (this.isDeleted) return { kind: "failed", partition: open[0]!.window.partition, error: "UNKNOWN_TOPIC_ID" };
      this.fetches++;
      const failure = await this.#reader.round(open, signal);
      if (failure === null) continue;
      if (!(await backoff.wait())) return { kind: "failed", ...failure };
    }
    if (signal.aborted) return { kind: "found", records: [] };
    // A skipped batch may have the newest record of any key, whose older one would then pass for it.
    const hiding = this.#newestKeys && scans.find(({ lastSkipped }) => lastSkipped)?.lastSkipped;
    if (hiding) return { kind: "failed", ...hiding };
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

  async #stepSurvey(survey: TopicSearch, signal: AbortSignal): Promise<SearchStep> {
    const step = await survey.step(signal);
    if (step.kind === "failed") return step;
    for (const { partition, record } of step.records) this.#owners.add(partition, record);
    if (survey.isDone || survey.isFull) this.#survey = null;
    return { kind: "found", records: [] };
  }

  /** Each unfinished partition's share of `HELD_BYTES`. A finished partition needs only what it still holds. */
  #share(): number {
    const finished = this.#windows.filter((window) => window.isDone);
    const { heldBytesMax = HELD_BYTES } = this.#plan;
    const freeBytes = finished.reduce((bytes, { partition }) => bytes - this.#merge.heldBytes(partition), heldBytesMax);
    const shareBytes = freeBytes / Math.max(1, this.#windows.length - finished.length);
    return Math.max(PARTITION_BYTES_MIN, shareBytes);
  }

  /** Queries the key index. A response covers a limited range and may be empty; the next step continues from there. */
  async #findKeyRanges(signal: AbortSignal, backoff: Backoff): Promise<PartitionFailure | null> {
    const { keyHashes: hashes, order, selectedOffsets } = this.#plan;
    if (hashes === null || selectedOffsets !== null) return null;
    for (;;) {
      const windows = this.#windows.filter((window) => window.needsRanges);
      if (windows.length === 0 || signal.aborted) return null;
      if (this.isDeleted) return { partition: windows[0]!.partition, error: "UNKNOWN_TOPIC_ID" };
      const failure = await fetchKeyRanges(this.#engine, this.#reader.topic, windows, { hashes, order });
      if (failure === null) return null;
      if (!(await backoff.wait())) return failure;
    }
  }

  /**
   * Adds one partition's windows to the merge, up to the first that was truncated, met a deletion, or fills the
   * partition's share.
   */
  #hold(scans: readonly Scan[]): void {
    for (const scan of scans) {
      const { window, range, shareBytes, bytes, skipped, found, foundBytes, readToMs, cutAt } = scan;
      const { partition } = window;
      const hadMatches = window.hasMatches || this.#plan.isResumed === true;
      window.take(range, { bytes, fill: foundBytes / (shareBytes * WINDOW_FILL), matches: found.length, cutAt });
      this.#countDeleted(scan, hadMatches);
      this.#skipped += skipped;
      if (scan.lastSkipped && scan.lastSkipped.offset > (this.#lastSkipped.get(partition)?.offset ?? -1))
        this.#lastSkipped.set(partition, scan.lastSkipped);
      // Offsets beyond `cutAt` are read again.
      const isTaken = (offset: number) =>
        cutAt === null || (this.#plan.order === "newest" ? offset >= cutAt : offset < cutAt);
      this.#undecoded += scan.decoded.undecoded.filter(isTaken).length;
      const inOrder = this.#plan.order === "newest" ? found.toReversed() : found;
      const keys = this.#newestKeys;
      const matches =
        keys === null
          ? inOrder
          : inOrder.filter(
              (record) =>
                keys.isNewest(partition, record) &&
                this.#owners.isOwner(partition, record) &&
                this.#reader.matches(scan, record),
            );
      // With a single partition, matches never wait in the merge. They need a copy only if the caller holds them.
      const needsCopy = this.#plan.heldBytesMax !== undefined || (this.#windows.length > 1 && retainsMore(matches));
      this.#merge.add(partition, needsCopy ? matches.map(detached) : matches, readToMs);
      if (cutAt !== null || scan.deleted !== null || this.#merge.heldBytes(partition) > shareBytes) return;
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

/** Whether the records keep much more memory alive than their own, which is so unless they fill their responses. */
function retainsMore(records: readonly LogRecord[]): boolean {
  let spareBytes = 0;
  let last: ArrayBufferLike | null = null;
  for (const record of records) {
    const buffer = (record.value ?? record.key)?.buffer;
    if (buffer === undefined) return true;
    spareBytes += heldBytesOf(record) - (buffer === last ? 0 : buffer.byteLength);
    last = buffer;
  }
  return spareBytes < 0;
}

/** A copy, because a record's bytes are views that keep its whole fetch response in memory. */
export function detached(record: LogRecord): LogRecord {
  const copy = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes));
  const headers = record.headers.map(({ key, value }) => ({ key, value: copy(value) }));
  return { ...record, key: copy(record.key), value: copy(record.value), headers };
}
