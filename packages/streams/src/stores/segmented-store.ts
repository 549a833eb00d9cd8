/** What window and session stores share: the cache over `SegmentedRows`, selections, and the scan in time order. */
import { StreamsError } from "../api/errors.ts";
import type { Window, Windowed } from "../api/record.ts";
import type { Entries } from "../api/stores.ts";
import type { Row, StoreHost } from "../core/state.ts";
import { type BinaryString, int64String } from "../serdes/binary-string.ts";
import { type FlushListener, RecordCache, type Rows } from "./record-cache.ts";
import { DecodingIterator, RowIterator, type RowReader } from "./row-iterator.ts";
import { SegmentReader, type Selection } from "./segment-reader.ts";
import { SegmentedRows, type SegmentLayout } from "./segmented-rows.ts";
import { decodingListener, type KeyCodec, type ValueCodec } from "./store-codecs.ts";

export abstract class SegmentedStore<K, V> {
  readonly api = this;
  readonly keys: KeyCodec<K>;
  readonly values: ValueCodec<V>;
  readonly segments: SegmentedRows;
  /** The serialized rows, including those in the cache. Write with `putRow`. */
  readonly rows: Rows;
  readonly #cache: RecordCache | null;
  readonly #isSession: boolean;
  /** The largest time that was put. It is ahead of `segments` while that row is in the cache. */
  #latestMs = -1;

  constructor(host: StoreHost, keys: KeyCodec<K>, values: ValueCodec<V>, isCached: boolean, layout: SegmentLayout) {
    this.keys = keys;
    this.values = values;
    this.segments = new SegmentedRows(host, values, layout);
    this.#cache = isCached && host.cacheBudget.maxBytes > 0 ? new RecordCache(this.segments, host, true) : null;
    this.rows = this.#cache ?? this.segments;
    this.#isSession = layout.kind === "session";
  }

  abstract windowOf(rowKey: BinaryString): Window;

  /** Returns false if the store has no cache, so that the operator must forward its changes itself. */
  setFlushListener(listener: FlushListener<Windowed<K>, V>, sendsOldValues: boolean): boolean {
    const decodeKey = (rowKey: BinaryString) => this.windowedOf(rowKey);
    this.#cache?.setListener(decodingListener(listener, decodeKey, this.values), sendsOldValues);
    return this.#cache !== null;
  }

  /**
   * For a time-ordered store: windows by start and then key, or sessions by end, start and key. Both bounds are
   * inclusive. As in Java, a write far ahead expires older rows, so scan before that write to see them all.
   */
  fetchByTime(fromMs: number, toMs: number): Entries<Windowed<K>, V> {
    const { segments } = this;
    if (segments.timeIndex === null) throw new StreamsError("only a time-ordered store can be scanned by time");
    const to = int64String(Math.max(0, Math.min(toMs, Number.MAX_SAFE_INTEGER) + 1));
    const index = new RowIterator(segments.timeIndex, int64String(Math.max(0, fromMs)), to);
    const read = (): Row | null => {
      for (let indexed = index.read(); indexed !== null; indexed = index.read()) {
        const rowKey = segments.rowKeyOfIndexed(indexed[0]);
        const value = this.rows.get(rowKey) ?? (this.#isSession ? segments.getIfLive(rowKey) : null);
        if (value !== null) return [rowKey, value];
      }
      return null;
    };
    return this.entriesOf({ read });
  }

  putRow(rowKey: BinaryString, timeMs: number, value: BinaryString | null): void {
    if (timeMs > this.#latestMs) this.#latestMs = timeMs;
    if (this.segments.timeIndex !== null && (value === null || this.#cache?.holds(rowKey) !== true))
      this.segments.index(rowKey, value !== null);
    this.rows.put(rowKey, value);
  }

  select(selection: Selection): SegmentReader {
    const { segments } = this;
    // As in Java, a row in the cache stays visible after it has expired.
    const earliestMs = this.#cache === null ? segments.visibleFromMs : 0;
    return new SegmentReader(this.rows, segments, {
      fromKey: selection.fromKey,
      toKey: selection.toKey,
      fromMs: Math.max(0, earliestMs, Math.ceil(selection.fromMs)),
      toMs: Math.min(Math.max(this.#latestMs, segments.newestMs), Math.floor(selection.toMs)),
      latestStartMs: selection.latestStartMs,
      isReverse: selection.isReverse,
      after: selection.after,
    });
  }

  entriesOf(rows: RowReader): Entries<Windowed<K>, V> {
    return new DecodingIterator(rows, (row) => [this.windowedOf(row[0]), this.values.decode(row[1])]);
  }

  encodeBound(key: K | null): BinaryString | null {
    return key === null ? null : this.keys.encode(key);
  }

  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    this.#cache?.clear();
    this.segments.restore(key, value, timestampMs);
  }

  expire(): void {
    this.segments.expire();
  }

  flush(): boolean {
    return this.#cache?.flush() ?? false;
  }

  close(): void {
    this.#cache?.close();
  }

  windowedOf(rowKey: BinaryString): Windowed<K> {
    return { key: this.keys.decode(this.segments.keyOf(rowKey)), window: this.windowOf(rowKey) };
  }
}
