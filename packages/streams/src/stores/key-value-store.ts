import type { Entries, KeyValueStore } from "../api/stores.ts";
import type { ByteTable, StoreHost, TaskStore } from "../core/state.ts";
import type { BinaryString } from "../serdes/binary-string.ts";
import { keyAfter, prefixEnd, REPLACED_ROW_PREFIX } from "./key-ranges.ts";
import { type FlushListener, RecordCache, type Rows } from "./record-cache.ts";
import { DecodingIterator, RowIterator } from "./row-iterator.ts";
import { decodeOrNull, decodingListener, type KeyCodec, type ValueCodec } from "./store-codecs.ts";

/** A plain or timestamped key-value store, with the additional methods that built-in operators use. */
export class TypedKeyValueStore<K, V> implements KeyValueStore<K, V>, TaskStore<TypedKeyValueStore<K, V>> {
  readonly api = this;
  readonly keys: KeyCodec<K>;
  readonly values: ValueCodec<V>;
  /** The serialized rows, including those in the cache. */
  readonly rows: Rows;
  readonly #table: ByteTable;
  readonly #cache: RecordCache | null;

  constructor(host: StoreHost, keys: KeyCodec<K>, values: ValueCodec<V>, isCached: boolean) {
    const table = host.table();
    const logged: Rows = {
      get: (key) => table.get(key),
      put(key, value, isUpdate) {
        table.put(key, value, isUpdate);
        values.log(key, value);
      },
      scan: (from, to, limit, isReverse) => table.scan(from, to, limit, isReverse),
    };
    this.keys = keys;
    this.values = values;
    this.#table = table;
    this.#cache = isCached && host.cacheBudget.maxBytes > 0 ? new RecordCache(logged, host, false) : null;
    this.rows = this.#cache ?? logged;
  }

  /** Returns false if the store has no cache, so that the operator must forward its changes itself. */
  setFlushListener(listener: FlushListener<K, V>, sendsOldValues: boolean): boolean {
    const decodeKey = (bytes: BinaryString) => this.keys.decode(bytes);
    this.#cache?.setListener(decodingListener(listener, decodeKey, this.values), sendsOldValues);
    return this.#cache !== null;
  }

  getEncoded(key: BinaryString): V | null {
    return decodeOrNull(this.values, this.rows.get(key));
  }

  putEncoded(key: BinaryString, value: V | null): void {
    this.rows.put(key, this.values.encode(value));
  }

  get(key: K): V | null {
    return this.getEncoded(this.keys.encode(key));
  }

  put(key: K, value: V | null): void {
    this.putEncoded(this.keys.encode(key), value);
  }

  putIfAbsent(key: K, value: V): V | null {
    const bytes = this.keys.encode(key);
    const previous = this.rows.get(bytes);
    if (previous === null) this.putEncoded(bytes, value);
    return decodeOrNull(this.values, previous);
  }

  delete(key: K): V | null {
    const bytes = this.keys.encode(key);
    const previous = this.getEncoded(bytes);
    this.rows.put(bytes, null);
    return previous;
  }

  range(from: K | null, to: K | null): Entries<K, V> {
    return this.#range(from, to, false);
  }

  reverseRange(from: K | null, to: K | null): Entries<K, V> {
    return this.#range(from, to, true);
  }

  all(): Entries<K, V> {
    return this.#entries("", null, false);
  }

  reverseAll(): Entries<K, V> {
    return this.#entries("", null, true);
  }

  prefixScan(prefix: K): Entries<K, V> {
    const bytes = this.keys.encode(prefix);
    return this.#entries(bytes, prefixEnd(bytes), false);
  }

  approximateNumEntries(): number {
    return this.#table.approximateCount();
  }

  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    // An earlier topology may have joined this table.
    if (key.startsWith(REPLACED_ROW_PREFIX)) return;
    this.#cache?.clear();
    this.#table.put(key, this.values.restored(value, timestampMs));
  }

  flush(): boolean {
    return this.#cache?.flush() ?? false;
  }

  close(): void {
    this.#cache?.close();
  }

  #range(from: K | null, to: K | null, isReverse: boolean): Entries<K, V> {
    const end = to === null ? null : keyAfter(this.keys.encode(to));
    return this.#entries(from === null ? "" : this.keys.encode(from), end, isReverse);
  }

  #entries(from: BinaryString, to: BinaryString | null, isReverse: boolean): Entries<K, V> {
    const rows = new RowIterator(this.rows, from, to, isReverse);
    return new DecodingIterator(rows, (row): [K, V] => [this.keys.decode(row[0]), this.values.decode(row[1])]);
  }
}
