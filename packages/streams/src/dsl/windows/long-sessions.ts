/**
 * Sessions are stored by their end. While a watermark keeps weeks of them open, a search for a session that contains a
 * record would visit every segment. This index has the long sessions that end far ahead, so the search can stop early.
 */
import type { ByteTable, Row } from "../../core/state.ts";
import { type BinaryString, int64String } from "../../serdes/binary-string.ts";
import { delimited, prefixEnd } from "../../stores/key-ranges.ts";
import type { TypedSessionStore } from "../../stores/session-store.ts";

const SEGMENT_BYTES = 8;

export class LongSessions {
  /** A session is indexed if it ends more than this after both its start and the operator's time. */
  readonly lengthMs: number;
  readonly #store: TypedSessionStore<unknown, unknown>;
  /** From a row's key without its segment to that segment. It is rebuilt whenever the task starts. */
  readonly #index: ByteTable;
  #latestEndMs = -1;

  constructor(store: TypedSessionStore<unknown, unknown>, index: ByteTable, timeMs: number) {
    this.lengthMs = 2 * store.segments.segmentMs;
    this.#store = store;
    this.#index = index;
    this.#clear();
    const rows = store.select({ fromKey: null, toKey: null, fromMs: timeMs + this.lengthMs, toMs: Infinity });
    for (let row = rows.read(); row !== null; row = rows.read()) this.note(row[0], true, timeMs);
  }

  note(rowKey: BinaryString, isPresent: boolean, timeMs: number): void {
    const { startMs, endMs } = this.#store.windowOf(rowKey);
    if (this.#latestEndMs >= 0 && timeMs >= this.#latestEndMs) this.#clear();
    if (endMs <= Math.max(startMs, timeMs) + this.lengthMs) return;
    this.#latestEndMs = Math.max(this.#latestEndMs, endMs);
    this.#index.put(rowKey.slice(SEGMENT_BYTES), isPresent ? rowKey.slice(0, SEGMENT_BYTES) : null);
  }

  firstEndingAfter(key: BinaryString, timeMs: number): Row | null {
    if (timeMs >= this.#latestEndMs) return null;
    const prefix = delimited(key);
    const [entry] = this.#index.scan(prefix + int64String(timeMs + 1), prefixEnd(prefix), 1);
    if (entry === undefined) return null;
    const rowKey = entry[1] + entry[0];
    const value = this.#store.rows.get(rowKey);
    return value === null ? null : [rowKey, value];
  }

  #clear(): void {
    const [last] = this.#index.scan("", null, 1, true);
    if (last !== undefined) this.#index.deleteRange("", `${last[0]}\0`);
    this.#latestEndMs = -1;
  }
}
