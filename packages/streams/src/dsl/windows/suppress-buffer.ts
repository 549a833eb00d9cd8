/** The store of `suppress`: entries by key, an index by buffer time, and the totals. Only a cache is in memory. */
import { StreamsError } from "../../api/errors.ts";
import type { ByteTable, StoreHost, TaskStore } from "../../core/state.ts";
import { type BinaryString, type Codec, codecOf, int64At, int64String } from "../../serdes/binary-string.ts";
import { storedSerde } from "../../serdes/stored-json.ts";
import { RecordCache } from "../../stores/record-cache.ts";
import { RowIterator } from "../../stores/row-iterator.ts";
import { type KeyCodec, keyCodecOf } from "../../stores/store-codecs.ts";
import type { KnownSerdes } from "../context.ts";
import { type BufferEntry, decodeEntry, encodeEntry, entryBytes, FORMAT_HEADERS } from "./buffer-entry.ts";

const TOTALS = "totals";
/** Separate from `statestoreCacheMaxBytes`, which decides what is emitted and may be zero. */
const CACHE_BYTES = 256 * 1024;

export class SuppressBuffer implements TaskStore<SuppressBuffer> {
  readonly api = this;
  readonly keys: KeyCodec<unknown>;
  readonly values: Codec<unknown>;
  count: number;
  sizeBytes: number;
  /** No entry has an earlier buffer time. */
  earliestMs = 0;
  readonly #topic: string;
  readonly #table: ByteTable;
  readonly #byTime: ByteTable;
  readonly #totals: ByteTable;
  /** Combines the updates of a key, so that the changelog gets one per commit, as in Java. */
  readonly #cache: RecordCache;
  #areTotalsSaved = true;

  constructor(name: string, host: StoreHost, serdes: KnownSerdes) {
    this.keys = keyCodecOf(name, serdes.key, host.topic);
    this.values = codecOf(storedSerde(serdes.value), host.topic, false);
    this.#topic = host.topic;
    const table = (this.#table = host.table());
    this.#byTime = host.table("by-time");
    this.#totals = host.table(TOTALS);
    const totals = this.#totals.get(TOTALS);
    this.count = totals === null ? 0 : int64At(totals, 0);
    this.sizeBytes = totals === null ? 0 : int64At(totals, 8);
    this.#cache = new RecordCache(
      {
        get: (key) => table.get(key),
        scan: (from, to, limit, isReverse) => table.scan(from, to, limit, isReverse),
        put(key, value) {
          table.put(key, value);
          host.log(key, value, host.cursor.timestampMs, value === null ? undefined : FORMAT_HEADERS);
        },
      },
      { ...host, cacheBudget: { maxBytes: CACHE_BYTES, usedBytes: 0, cacheCount: 0 } },
      true,
    );
  }

  get(key: BinaryString): BufferEntry | null {
    return this.#decode(this.#cache.get(key));
  }

  /** Infinity if it is empty. */
  firstBufferTimeMs(): number {
    const [first] = this.#byTime.scan(int64String(this.earliestMs === Infinity ? 0 : this.earliestMs), null, 1);
    return first === undefined ? Infinity : int64At(first[0], 0);
  }

  /** `previous` is the key's current entry. */
  put(key: BinaryString, entry: BufferEntry | null, previous: BufferEntry | null): void {
    this.#account(key, entry, previous);
    this.#cache.put(key, entry && encodeEntry(entry));
  }

  /** Passes entries to `emit` and then removes them, in the order of SW7, while `isDue` accepts their buffer time. */
  evict(isDue: (bufferTimeMs: number) => boolean, emit: (key: BinaryString, entry: BufferEntry) => void): void {
    const index = new RowIterator(this.#byTime, int64String(this.earliestMs), null);
    for (let row = index.read(); row !== null; row = index.read()) {
      this.earliestMs = int64At(row[0], 0);
      if (!isDue(this.earliestMs)) return;
      const key = row[0].slice(8);
      const entry = this.get(key)!;
      emit(key, entry);
      this.put(key, null, entry);
    }
    this.earliestMs = Infinity;
  }

  restore(key: BinaryString, value: BinaryString | null): void {
    this.#cache.clear();
    this.#account(key, this.#decode(value), this.get(key));
    this.#table.put(key, value);
    this.#saveTotals();
  }

  flush(): boolean {
    this.#saveTotals();
    return this.#cache.flush();
  }

  close(): void {
    this.#cache.close();
  }

  #account(key: BinaryString, entry: BufferEntry | null, previous: BufferEntry | null): void {
    const isMoved = entry?.bufferTimeMs !== previous?.bufferTimeMs;
    if (previous !== null) {
      this.count--;
      this.sizeBytes -= entryBytes(key, previous);
      if (isMoved) this.#byTime.put(int64String(previous.bufferTimeMs) + key, null);
    }
    if (entry !== null) {
      this.count++;
      this.sizeBytes += entryBytes(key, entry);
      if (isMoved) this.#byTime.put(int64String(entry.bufferTimeMs) + key, "");
      this.earliestMs = Math.min(this.earliestMs, entry.bufferTimeMs);
    }
    this.#areTotalsSaved = false;
  }

  #saveTotals(): void {
    if (!this.#areTotalsSaved) this.#totals.put(TOTALS, int64String(this.count) + int64String(this.sizeBytes));
    this.#areTotalsSaved = true;
  }

  #decode(bytes: BinaryString | null): BufferEntry | null {
    if (bytes === null) return null;
    const entry = decodeEntry(bytes);
    if (entry !== null) return entry;
    throw new StreamsError(
      `a record of ${this.#topic} is not an entry of a suppression buffer; rename the operator or reset the application`,
    );
  }
}
