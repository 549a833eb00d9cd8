/**
 * Adds the replaced rows to the store of a table that is read ahead of the streams that join it (SM7). Each has its own
 * key in the table's changelog, because compaction keeps only the latest row of the table's key (SM12).
 */
import type { ValueAndTimestamp } from "../api/stores.ts";
import type { ByteTable, StoreHost, TaskStore } from "../core/state.ts";
import { type BinaryString, int64At, int64String } from "../serdes/binary-string.ts";
import { delimited, prefixEnd, REPLACED_ROW_PREFIX } from "../stores/key-ranges.ts";
import type { TypedKeyValueStore } from "../stores/key-value-store.ts";
import { RowIterator } from "../stores/row-iterator.ts";
import { decodeOrNull } from "../stores/store-codecs.ts";

type Row = ValueAndTimestamp<unknown>;
export type PlainRows = TypedKeyValueStore<unknown, Row>;

/** In a task's metadata: the latest time at which a row of a table with history got another value (SM20). */
export const CHANGED_KEY = "~changed";
/** Likewise, the earliest time of any of its rows (SM21). */
export const FIRST_ROW_KEY = "~first";

/** Shorter than any row. */
const DELETED = "\0";

/** An entry is the time at which a row was replaced, and then its key. */
const keyFirst = (entry: BinaryString) => delimited(entry.slice(8)) + entry.slice(0, 8);

export class TableHistory implements TaskStore<PlainRows> {
  readonly api: PlainRows;
  readonly #host: StoreHost;
  /** A key and the time at which its row was replaced, to that row. */
  readonly #byKey: ByteTable;
  readonly #byTime: ByteTable;
  /** No row was replaced later; -1 if there is none. */
  #newestMs: number;

  constructor(store: PlainRows, host: StoreHost) {
    this.api = store;
    this.#host = host;
    this.#byKey = host.table("replaced-by-key");
    this.#byTime = host.table("replaced-by-time");
    // A state file of an earlier release may have replaced rows among the table's own.
    host.table().deleteRange(REPLACED_ROW_PREFIX, prefixEnd(REPLACED_ROW_PREFIX)!);
    const [newest] = this.#byTime.scan("", null, 1, true);
    this.#newestMs = newest === undefined ? -1 : int64At(newest[0], 0);
  }

  get(key: unknown, asOfMs = Infinity): Row | null {
    const { keys, rows, values } = this.api;
    const bytes = keys.encode(key);
    const row = rows.get(bytes);
    const isCurrent = row !== null && int64At(row, 0) <= asOfMs;
    const replaced = isCurrent ? undefined : this.#firstReplacedAfter(bytes, asOfMs);
    return replaced === DELETED ? null : decodeOrNull(values, replaced ?? row);
  }

  /** `deletedMs` is the time of the key's last tombstone, or -1. Returns whether the key had another value. */
  put(key: BinaryString, value: unknown, timestampMs: number, deletedMs: number): boolean {
    const { rows, values } = this.api;
    const row = values.encode(value === null ? null : { value, timestampMs });
    const old = rows.get(key);
    const replaced = this.#rowToRetain(key, old, row, timestampMs, deletedMs);
    if (replaced !== null) this.#record(key, timestampMs, replaced);
    rows.put(key, row);
    return old === null ? deletedMs >= 0 : old.slice(8) !== row?.slice(8);
  }

  /** A key without a row gets a tombstone. An older update that arrives later ends there. */
  noteRepeatedDeletion(key: BinaryString, timestampMs: number): void {
    if (this.#byTime.get(int64String(timestampMs) + key) === null) this.#record(key, timestampMs, DELETED);
  }

  /** Adds an update that precedes the key's latest one. */
  insertEarlier(key: BinaryString, value: unknown, timestampMs: number, deletedMs: number): void {
    // The entry of that tombstone has expired, and no stream needs what preceded it.
    if (timestampMs < deletedMs && deletedMs <= this.#host.clock!.historyFromMs) return;
    const row = this.api.values.encode(value === null ? null : { value, timestampMs }) ?? DELETED;
    const prefix = delimited(key);
    const [next] = this.#byKey.scan(prefix + int64String(timestampMs + 1), prefixEnd(prefix), 1);
    const old = next?.[1] ?? this.api.rows.get(key) ?? DELETED;
    // A key's first row replaced nothing, so it has no entry.
    if (old !== DELETED && int64At(old, 0) > timestampMs) {
      this.#record(key, int64At(old, 0), row);
      if (row === DELETED) this.noteRepeatedDeletion(key, timestampMs);
    } else if (next !== undefined) {
      if (this.#byTime.get(int64String(timestampMs) + key) === null) this.#record(key, timestampMs, old);
      this.#record(key, int64At(next[0], prefix.length), row);
    }
  }

  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    if (!key.startsWith(REPLACED_ROW_PREFIX)) return this.api.restore(key, value, timestampMs);
    const entry = key.slice(REPLACED_ROW_PREFIX.length);
    // Without transactions a tombstone can be ahead of the committed offsets, so only the committed time expires a row.
    if (value !== null && int64At(entry, 0) > this.#host.clock!.historyFromMs) this.#retain(entry, value);
  }

  expire(): void {
    if (this.#newestMs < 0) return;
    const { historyFromMs, isRestoring } = this.#host.clock!;
    const untilMs = Math.min(historyFromMs, this.#newestMs);
    const end = int64String(untilMs + 1);
    for (const [entry] of new RowIterator(this.#byTime, "", end)) {
      this.#byKey.put(keyFirst(entry), null);
      if (!isRestoring) this.#host.log(REPLACED_ROW_PREFIX + entry, null, int64At(entry, 0));
    }
    this.#byTime.deleteRange("", end);
    if (untilMs === this.#newestMs) this.#newestMs = -1;
  }

  flush(): boolean {
    return this.api.flush();
  }

  close(): void {
    this.api.close();
  }

  #firstReplacedAfter(key: BinaryString, timeMs: number): BinaryString | undefined {
    if (timeMs >= this.#newestMs) return undefined;
    const prefix = delimited(key);
    return this.#byKey.scan(prefix + int64String(timeMs + 1), prefixEnd(prefix), 1)[0]?.[1];
  }

  /** What `row` replaces; null if no stream can need that, or if it is retained already. */
  #rowToRetain(
    key: BinaryString,
    old: BinaryString | null,
    row: BinaryString | null,
    timestampMs: number,
    deletedMs: number,
  ): BinaryString | null {
    const clock = this.#host.clock!;
    if (timestampMs <= clock.historyFromMs || clock.isFuture(timestampMs)) return null;
    if (old === row || (old !== null && int64At(old, 0) >= timestampMs)) return null;
    const [prefix, time] = [delimited(key), int64String(timestampMs)];
    const isFirst =
      old === null && deletedMs < 0 && (this.#newestMs < 0 || this.#byKey.scan(prefix, prefix + time, 1).length === 0);
    return isFirst || this.#byTime.get(time + key) !== null ? null : (old ?? DELETED);
  }

  #record(key: BinaryString, replacedMs: number, replaced: BinaryString): void {
    const clock = this.#host.clock!;
    if (replacedMs <= clock.historyFromMs || clock.isFuture(replacedMs)) return;
    const entry = int64String(replacedMs) + key;
    this.#retain(entry, replaced);
    this.#host.log(REPLACED_ROW_PREFIX + entry, replaced, replacedMs);
  }

  #retain(entry: BinaryString, replaced: BinaryString): void {
    this.#byKey.put(keyFirst(entry), replaced);
    this.#byTime.put(entry, "");
    this.#newestMs = Math.max(this.#newestMs, int64At(entry, 0));
  }
}
