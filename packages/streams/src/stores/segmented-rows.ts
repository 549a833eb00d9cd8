/**
 * The rows of a window or session store, below the cache. A row's key is the segment, the delimited user key, the time
 * (a window's start or a session's end) and a suffix (a window's sequence number or a session's start). A segment spans
 * half the retention, so a key's rows are in few ranges, and the expired rows are in one (SS8, SS9).
 */
import { StreamsError } from "../api/errors.ts";
import type { ByteTable, Row, StoreHost } from "../core/state.ts";
import { type BinaryString, int64At, int64String } from "../serdes/binary-string.ts";
import { delimited, keyAfter, undelimited } from "./key-ranges.ts";
import type { Rows } from "./record-cache.ts";
import { rowsAfter } from "./row-iterator.ts";
import type { ValueCodec } from "./store-codecs.ts";

const MIN_SEGMENT_MS = 60_000;
/** The expired rows that one write deletes at most, so that no record waits for a whole segment. */
const PURGE_ROWS = 64;

export interface SegmentLayout {
  readonly kind: "window" | "session";
  readonly retentionMs: number;
  /** Adds an index by time, for emitting final results. */
  readonly isTimeOrdered: boolean;
}

/** Deletes some of the rows before `end`. Returns whether there may be more. */
function purge(table: ByteTable, end: BinaryString): boolean {
  const rows = table.scan("", end, PURGE_ROWS);
  if (rows.length > 0) table.deleteRange("", keyAfter(rows.at(-1)![0]));
  return rows.length === PURGE_ROWS;
}

export class SegmentedRows implements Rows {
  readonly segmentMs: number;
  /** The largest time that was written. */
  newestMs: number;
  /** The same, as far as the task's clock allows. It decides what has expired. */
  observedMs: number;
  /** Null unless the store is time-ordered. Its keys are in the order of Java's time-ordered stores. */
  readonly timeIndex: ByteTable | null;
  readonly #layout: SegmentLayout;
  readonly #suffixBytes: number;
  readonly #table: ByteTable;
  readonly #clock: ByteTable;
  readonly #values: ValueCodec<unknown>;
  readonly #eventClock: StoreHost["clock"];
  readonly #operatorTimeMs: StoreHost["operatorTimeMs"];
  #mayHaveExpiredRows = true;

  constructor(host: StoreHost, values: ValueCodec<unknown>, layout: SegmentLayout) {
    this.#layout = layout;
    this.#suffixBytes = layout.kind === "window" ? 4 : 8;
    this.#values = values;
    this.#table = host.table();
    this.#clock = host.table("clock");
    this.timeIndex = layout.isTimeOrdered ? host.table("by-time") : null;
    // The segment size is part of the keys, so it stays the same if the application's retention changes.
    const clock = this.#clock.get("time");
    const segmentMs = Math.max(Math.floor(layout.retentionMs / 2), MIN_SEGMENT_MS);
    this.observedMs = clock === null ? -1 : int64At(clock, 0);
    // Files from before version 0.2.0 lack the third number.
    this.newestMs = clock === null || clock.length < 24 ? this.observedMs : int64At(clock, 16);
    this.#eventClock = host.clock;
    this.#operatorTimeMs = host.operatorTimeMs;
    this.segmentMs = clock === null ? segmentMs : int64At(clock, 8);
  }

  /** The earliest time that reads return. Java's time-ordered window store retains one millisecond more. */
  get visibleFromMs(): number {
    const { kind, retentionMs, isTimeOrdered } = this.#layout;
    return this.observedMs - retentionMs + (kind === "window" && isTimeOrdered ? 0 : 1);
  }

  /** The start of the oldest segment that has not expired. */
  get liveFromMs(): number {
    return this.segmentOf(Math.max(0, this.observedMs - this.#layout.retentionMs)) * this.segmentMs;
  }

  segmentOf(timeMs: number): number {
    return Math.floor(timeMs / this.segmentMs);
  }

  rowKey(key: BinaryString, timeMs: number, suffix: BinaryString): BinaryString {
    return int64String(this.segmentOf(timeMs)) + delimited(key) + int64String(timeMs) + suffix;
  }

  keyOf(rowKey: BinaryString): BinaryString {
    return undelimited(rowKey.slice(8, -8 - this.#suffixBytes));
  }

  timeOf(rowKey: BinaryString): number {
    return int64At(rowKey, rowKey.length - 8 - this.#suffixBytes);
  }

  /** Adds a row to the time index or removes it. The caller does this above the cache, so that the index covers it. */
  index(rowKey: BinaryString, isPresent: boolean): void {
    if (this.timeIndex === null) return;
    const time = rowKey.slice(-8 - this.#suffixBytes, -this.#suffixBytes);
    const suffix = rowKey.slice(-this.#suffixBytes);
    const key = this.keyOf(rowKey);
    this.timeIndex.put(time + (this.#layout.kind === "window" ? key + suffix : suffix + key), isPresent ? "" : null);
  }

  rowKeyOfIndexed(indexKey: BinaryString): BinaryString {
    return this.#layout.kind === "window"
      ? this.rowKey(indexKey.slice(8, -4), int64At(indexKey, 0), indexKey.slice(-4))
      : this.rowKey(indexKey.slice(16), int64At(indexKey, 0), indexKey.slice(8, 16));
  }

  get(rowKey: BinaryString): BinaryString | null {
    const timeMs = this.timeOf(rowKey);
    return timeMs < this.visibleFromMs || timeMs > this.newestMs ? null : this.#table.get(rowKey);
  }

  /** Also returns an expired row while its segment is live. */
  getIfLive(rowKey: BinaryString): BinaryString | null {
    return this.timeOf(rowKey) < this.liveFromMs ? null : this.#table.get(rowKey);
  }

  put(rowKey: BinaryString, value: BinaryString | null, isUpdate = false): void {
    this.#write(rowKey, value, isUpdate);
    this.#values.log(this.keyOf(rowKey) + rowKey.slice(-8 - this.#suffixBytes), value);
  }

  scan(from: BinaryString, to: BinaryString | null, limit: number, isReverse = false): Row[] {
    const live = int64String(this.segmentOf(this.liveFromMs));
    if (to !== null && to <= live) return [];
    if (from < live) from = live;
    const { visibleFromMs } = this;
    const page = this.#table.scan(from, to, limit, isReverse);
    const rows: Row[] = [];
    for (const row of page) if (this.timeOf(row[0]) >= visibleFromMs) rows.push(row);
    if (page.length < limit || rows.length === limit) return rows;
    const rest = rowsAfter(this.#table, from, to, isReverse, page.at(-1)![0]);
    for (const row of rest) if (this.timeOf(row[0]) >= visibleFromMs && rows.push(row) === limit) break;
    return rows;
  }

  /** Applies a changelog record, whose key is the user key, the time and the suffix. */
  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    const timeAt = key.length - 8 - this.#suffixBytes;
    if (timeAt < 0)
      throw new StreamsError(
        `a changelog key of ${key.length} bytes is not that of a ${this.#layout.kind} store; ` +
          "if the store's type has changed, rename the store or reset the application",
      );
    const rowKey = this.rowKey(key.slice(0, timeAt), int64At(key, timeAt), key.slice(timeAt + 8));
    this.index(rowKey, value !== null);
    this.#write(rowKey, this.#values.restored(value, timestampMs));
  }

  /** Follows the task's clock. Later writes delete the expired rows. */
  expire(): void {
    this.#observe(this.newestMs, this.#eventClock!.settledTimeOf(this.newestMs));
  }

  #observe(rowTimeMs: number, expiryTimeMs: number): void {
    // A row that was ahead of the wall clock has closed no windows, so it must not expire them later (SM19).
    if (expiryTimeMs > this.observedMs) expiryTimeMs = Math.min(expiryTimeMs, this.#operatorTimeMs?.() ?? Infinity);
    if (rowTimeMs <= this.newestMs && expiryTimeMs <= this.observedMs) return;
    const previousLiveMs = this.liveFromMs;
    this.newestMs = Math.max(this.newestMs, rowTimeMs);
    this.observedMs = Math.max(this.observedMs, expiryTimeMs);
    this.#clock.put("time", int64String(this.observedMs) + int64String(this.segmentMs) + int64String(this.newestMs));
    this.#mayHaveExpiredRows ||= this.liveFromMs !== previousLiveMs;
  }

  #write(rowKey: BinaryString, value: BinaryString | null, isUpdate = false): void {
    const timeMs = this.timeOf(rowKey);
    this.#observe(timeMs, this.#eventClock?.expiryTimeOf(timeMs) ?? timeMs);
    const { liveFromMs } = this;
    if (timeMs >= liveFromMs) this.#table.put(rowKey, value, isUpdate);
    if (!this.#mayHaveExpiredRows) return;
    const hasMoreIndexed = this.timeIndex !== null && purge(this.timeIndex, int64String(liveFromMs));
    this.#mayHaveExpiredRows = purge(this.#table, int64String(this.segmentOf(liveFromMs))) || hasMoreIndexed;
  }
}
