import type { Window, Windowed } from "../api/record.ts";
import type { Entries, WindowStore } from "../api/stores.ts";
import type { ByteTable, StoreHost } from "../core/state.ts";
import { type BinaryString, int32At, int32String } from "../serdes/binary-string.ts";
import { DecodingIterator } from "./row-iterator.ts";
import type { SegmentLayout } from "./segmented-rows.ts";
import { SegmentedStore } from "./segmented-store.ts";
import { checkedTime, decodeOrNull, type KeyCodec, type ValueCodec } from "./store-codecs.ts";

const NO_SEQUENCE = int32String(0);

export interface WindowLayout extends SegmentLayout {
  readonly windowSizeMs: number;
  /** For windows whose lengths vary. `windowSizeMs` is then their upper bound. */
  readonly endOf?: ((startMs: number) => number) | undefined;
  readonly retainDuplicates: boolean;
}

/** A plain or timestamped window store, with the additional methods that built-in operators use. */
export class TypedWindowStore<K, V> extends SegmentedStore<K, V> implements WindowStore<K, V> {
  readonly endOf: (startMs: number) => number;
  /** Holds the last sequence number, so that duplicates survive a restart (SS10). Null without duplicates. */
  readonly #clock: ByteTable | null;
  #sequence: number;
  /** The last row key and its parts: an aggregation writes the row that it has just read. */
  #lastKey: BinaryString | null = null;
  #lastStartMs = 0;
  #lastRowKey: BinaryString = "";

  constructor(host: StoreHost, keys: KeyCodec<K>, values: ValueCodec<V>, isCached: boolean, layout: WindowLayout) {
    super(host, keys, values, isCached && !layout.retainDuplicates, layout);
    this.endOf = layout.endOf ?? ((startMs) => startMs + layout.windowSizeMs);
    this.#clock = layout.retainDuplicates ? host.table("clock") : null;
    this.#sequence = int32At(this.#clock?.get("sequence") ?? NO_SEQUENCE, 0);
  }

  windowOf(rowKey: BinaryString): Window {
    const startMs = this.segments.timeOf(rowKey);
    return { startMs, endMs: this.endOf(startMs) };
  }

  /** With duplicates, the last one. */
  getEncoded(key: BinaryString, startMs: number): V | null {
    if (!Number.isSafeInteger(startMs) || startMs < 0) return null;
    if (this.#clock === null) return decodeOrNull(this.values, this.rows.get(this.#rowKey(key, startMs)));
    return this.fetchEncoded(key, startMs, startMs, true).next().value?.[1] ?? null;
  }

  /** With duplicates, null does nothing. */
  putEncoded(key: BinaryString, value: V | null, startMs: number): void {
    this.putBytes(key, this.values.encode(value), startMs);
  }

  putBytes(key: BinaryString, bytes: BinaryString | null, startMs: number): void {
    checkedTime("the window start", startMs);
    if (this.#clock === null) return this.putRow(this.#rowKey(key, startMs), startMs, bytes);
    if (bytes === null) return;
    this.#sequence = (this.#sequence + 1) & 0x7fffffff;
    const sequence = int32String(this.#sequence);
    this.#clock.put("sequence", sequence);
    this.putRow(this.segments.rowKey(key, startMs, sequence), startMs, bytes);
  }

  fetchEncoded(key: BinaryString, fromMs: number, toMs: number, isReverse = false): DecodingIterator<[number, V]> {
    const rows = this.select({ fromKey: key, toKey: key, fromMs, toMs, isReverse });
    return new DecodingIterator(rows, (row) => [this.segments.timeOf(row[0]), this.values.decode(row[1])]);
  }

  get(key: K, startMs: number): V | null {
    return this.getEncoded(this.keys.encode(key), startMs);
  }

  put(key: K, value: V | null, startMs: number): void {
    this.putEncoded(this.keys.encode(key), value, startMs);
  }

  fetch(key: K, fromMs: number, toMs: number): Entries<number, V> {
    return this.fetchEncoded(this.keys.encode(key), fromMs, toMs);
  }

  backwardFetch(key: K, fromMs: number, toMs: number): Entries<number, V> {
    return this.fetchEncoded(this.keys.encode(key), fromMs, toMs, true);
  }

  fetchRange(from: K | null, to: K | null, fromMs: number, toMs: number): Entries<Windowed<K>, V> {
    return this.entriesOf(this.select({ fromKey: this.encodeBound(from), toKey: this.encodeBound(to), fromMs, toMs }));
  }

  fetchAll(fromMs: number, toMs: number): Entries<Windowed<K>, V> {
    return this.fetchRange(null, null, fromMs, toMs);
  }

  all(): Entries<Windowed<K>, V> {
    return this.fetchAll(0, Infinity);
  }

  override restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    super.restore(key, value, timestampMs);
    if (this.#clock === null) return;
    this.#sequence = int32At(key, key.length - 4);
    this.#clock.put("sequence", key.slice(-4));
  }

  #rowKey(key: BinaryString, startMs: number): BinaryString {
    if (startMs !== this.#lastStartMs || key !== this.#lastKey) {
      this.#lastKey = key;
      this.#lastStartMs = startMs;
      this.#lastRowKey = this.segments.rowKey(key, startMs, NO_SEQUENCE);
    }
    return this.#lastRowKey;
  }
}
