/**
 * Adds the replaced rows to the store of a table that is read ahead of the streams that join it (SM7). They have no
 * changelog of their own: each is written to the table's changelog, even if the cache would have merged it.
 */
import type { ValueAndTimestamp } from "../api/stores.ts";
import type { ByteTable, StoreHost, TaskStore } from "../core/state.ts";
import { type BinaryString, int64At, int64String } from "../serdes/binary-string.ts";
import { delimited, prefixEnd } from "../stores/key-ranges.ts";
import type { TypedKeyValueStore } from "../stores/key-value-store.ts";
import { RowIterator } from "../stores/row-iterator.ts";
import { decodeOrNull } from "../stores/store-codecs.ts";

type Row = ValueAndTimestamp<unknown>;
export type PlainRows = TypedKeyValueStore<unknown, Row>;

const DELETED = "";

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

  put(key: BinaryString, value: unknown, timestampMs: number): void {
    const { rows, values } = this.api;
    const row = values.encode(value === null ? null : { value, timestampMs });
    const replaced = this.#retain(key, row, timestampMs);
    if (replaced !== null) values.log(key, replaced);
    if (replaced !== null && row === null) values.log(key, null);
    rows.put(key, row);
  }

  restore(key: BinaryString, value: BinaryString | null, timestampMs: number): void {
    this.#retain(key, this.api.values.restored(value, timestampMs), timestampMs);
    this.api.restore(key, value, timestampMs);
  }

  expire(): void {
    if (this.#newestMs < 0) return;
    const untilMs = Math.min(this.#host.clock!.historyFromMs, this.#newestMs);
    const end = int64String(untilMs + 1);
    for (const [entry] of new RowIterator(this.#byTime, "", end))
      this.#byKey.put(delimited(entry.slice(8)) + entry.slice(0, 8), null);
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

  /** Returns the row that `row` replaces, if it is retained. */
  #retain(key: BinaryString, row: BinaryString | null, timestampMs: number): BinaryString | null {
    const clock = this.#host.clock!;
    if (timestampMs <= clock.historyFromMs || clock.isFuture(timestampMs)) return null;
    const old = this.api.rows.get(key);
    if (old === row || (old !== null && int64At(old, 0) >= timestampMs)) return null;
    if (old === null && this.#firstReplacedAfter(key, -1) === undefined) return null;
    const time = int64String(timestampMs);
    if (this.#byTime.get(time + key) !== null) return null;
    this.#byKey.put(delimited(key) + time, old ?? DELETED);
    this.#byTime.put(time + key, "");
    this.#newestMs = Math.max(this.#newestMs, timestampMs);
    return old;
  }
}
