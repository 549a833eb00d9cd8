/**
 * Adds an index by update time to the store of a table with `ttlMs` (SD7 to SD9). The index has no changelog, because
 * each record of the store's changelog has the row's timestamp. It has one entry for each row. To keep updates cheap,
 * the entry may be older than the row; it is moved when it becomes due.
 */
import type { ByteTable, StoreDefinition, StoreHost, TaskStore } from "../core/state.ts";
import { type BinaryString, int64At, int64String } from "../serdes/binary-string.ts";
import type { Rows } from "../stores/record-cache.ts";
import { RowIterator } from "../stores/row-iterator.ts";

export class ExpiringStore<S> implements TaskStore<S> {
  readonly api: S;
  /** When the first entry is due, or earlier. */
  dueMs = 0;
  readonly #store: TaskStore<S>;
  readonly #ttlMs: number;
  readonly #isVersioned: boolean;
  /** Its keys are a timestamp followed by a row's key. */
  readonly #byTime: ByteTable;
  /** The timestamp of each row's entry in `#byTime`. */
  readonly #byKey: ByteTable;

  constructor(definition: StoreDefinition<S>, host: StoreHost, ttlMs: number) {
    this.#store = definition.create(host);
    this.api = this.#store.api;
    this.#ttlMs = ttlMs;
    this.#isVersioned = definition.kind === "versioned";
    this.#byTime = host.table("ttl-by-time");
    this.#byKey = host.table("ttl-by-key");
  }

  /** For a store that was written before the table had a TTL. Each of its values starts with the timestamp. */
  indexExistingRows(rows: Rows): void {
    if (this.#byKey.scan("", null, 1).length > 0) return;
    for (const [key, value] of new RowIterator(rows, "", null, false)) this.noteUpdate(key, int64At(value, 0));
  }

  /** `timestampMs` is null if the row was deleted. */
  noteUpdate(key: BinaryString, timestampMs: number | null): void {
    const indexed = this.#byKey.get(key);
    if (indexed === null || timestampMs === null || timestampMs < int64At(indexed, 0) || this.#isVersioned)
      this.#move(key, indexed, timestampMs);
  }

  /** Removes and returns the oldest entry if it is due. */
  takeDue(streamTimeMs: number): { readonly key: BinaryString; readonly timestampMs: number } | null {
    const entry = this.#byTime.scan("", null, 1)[0]?.[0];
    this.dueMs = entry === undefined ? Infinity : int64At(entry, 0) + this.#ttlMs;
    if (entry === undefined || this.dueMs > streamTimeMs) return null;
    const key = entry.slice(8);
    this.#move(key, entry.slice(0, 8), null);
    return { key, timestampMs: int64At(entry, 0) };
  }

  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    this.#store.restore(key, value, timestampMs);
    const indexed = this.#byKey.get(key);
    // A versioned store's changelog also has versions that were not the latest.
    if (this.#isVersioned && indexed !== null && timestampMs < int64At(indexed, 0)) return;
    this.#move(key, indexed, value === null ? null : timestampMs);
  }

  expire(): void {
    this.#store.expire?.();
  }

  flush(): boolean {
    return this.#store.flush();
  }

  close(): void {
    this.#store.close();
  }

  #move(key: BinaryString, indexed: BinaryString | null, timestampMs: number | null): void {
    if (indexed !== null) this.#byTime.put(indexed + key, null);
    if (timestampMs === null) return this.#byKey.put(key, null);
    const time = int64String(timestampMs);
    this.#byKey.put(key, time);
    this.#byTime.put(time + key, "");
    this.dueMs = Math.min(this.dueMs, timestampMs + this.#ttlMs);
  }
}
