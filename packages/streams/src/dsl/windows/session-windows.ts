import { NO_HEADERS, type Window, type Windowed } from "../../api/record.ts";
import type { SessionWindows } from "../../api/windows.ts";
import type { Row } from "../../core/state.ts";
import { type BinaryString, int64String } from "../../serdes/binary-string.ts";
import type { TypedSessionStore } from "../../stores/session-store.ts";
import { syncResult, type UserFunction } from "../arguments.ts";
import { type InputRecord, WindowedProcessor, type WindowedSettings } from "./windowed-processor.ts";

export type SessionAggregates = TypedSessionStore<unknown, unknown>;

/** Aggregates sessions. As in Java, null values are aggregated too. */
export class SessionWindowProcessor extends WindowedProcessor<unknown, SessionAggregates> {
  readonly #gapMs: number;
  readonly #merger: UserFunction;

  constructor(settings: WindowedSettings<SessionAggregates>, { gapMs, graceMs }: SessionWindows, merger: UserFunction) {
    super(settings, gapMs + graceMs + 1);
    this.#gapMs = gapMs;
    this.#merger = merger;
  }

  process(record: InputRecord): void {
    const { store, operator } = this;
    if (record.key === null) return operator.drop("null_key");
    const key = store.keys.encode(record.key);
    this.time.advance(record.timestampMs);
    const neighbours = this.#neighbours(key, record.timestampMs);
    let startMs = record.timestampMs;
    let endMs = startMs;
    let aggregate = this.initial();
    for (const row of neighbours) {
      const window = store.windowOf(row[0]);
      startMs = Math.min(startMs, window.startMs);
      endMs = Math.max(endMs, window.endMs);
      aggregate = syncResult(this.#merger(record.key, aggregate, store.values.decode(row[1])), operator);
    }
    if (endMs < this.openFromMs) return operator.drop("late");
    // What can fail comes first: if the record is skipped, its neighbours must remain.
    const value = this.add(record, aggregate);
    const bytes = store.values.encode(value);
    let oldValue: unknown = null;
    for (const row of neighbours) {
      const replaced = this.needsOldValues ? store.values.decode(row[1]) : null;
      if (startMs === endMs) oldValue = replaced;
      else {
        const window = store.windowOf(row[0]);
        store.putRow(row[0], window.endMs, null);
        this.#emitUpdate(record, window, null, replaced);
      }
    }
    store.putRow(store.segments.rowKey(key, endMs, int64String(startMs)), endMs, bytes);
    this.track(endMs);
    this.#emitUpdate(record, { startMs, endMs }, value, oldValue);
  }

  aggregateOf(stored: unknown): unknown {
    return stored;
  }

  timestampOf(key: Windowed<unknown>): number {
    return key.window.endMs;
  }

  /** The key's open sessions within the gap, of which there are at most two (SW6). */
  #neighbours(key: BinaryString, timeMs: number): Row[] {
    const fromMs = Math.max(timeMs - this.#gapMs, this.openFromMs);
    const reader = this.store.select({ fromKey: key, toKey: key, fromMs, toMs: Infinity });
    const rows: Row[] = [];
    // A key's open sessions do not overlap, so their order by end is their order by start.
    for (let row = reader.read(); row !== null; row = reader.read()) {
      if (this.store.windowOf(row[0]).startMs > timeMs + this.#gapMs) break;
      rows.push(row);
    }
    return rows;
  }

  #emitUpdate({ key }: InputRecord, window: Window, newValue: unknown, oldValue: unknown): void {
    if (this.emitsUpdates) this.emit({ key, window }, newValue, oldValue, window.endMs, NO_HEADERS);
  }
}
