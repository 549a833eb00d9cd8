import { NO_HEADERS, type Window, type Windowed } from "../../api/record.ts";
import type { SessionWindows } from "../../api/windows.ts";
import type { Row } from "../../core/state.ts";
import { type BinaryString, int64String } from "../../serdes/binary-string.ts";
import type { TypedSessionStore } from "../../stores/session-store.ts";
import { syncResult, type UserFunction } from "../arguments.ts";
import { type InputRecord, WindowedProcessor, type WindowedSettings } from "./windowed-processor.ts";
import type { Operator } from "../../core/operator.ts";
import { LongSessions } from "./long-sessions.ts";

export type SessionAggregates = TypedSessionStore<unknown, unknown>;

/** The inputs of a cogroup share a store. */
const indexesByStore = new WeakMap<object, LongSessions>();

/** Aggregates sessions. As in Java, null values are aggregated too. */
export class SessionWindowProcessor extends WindowedProcessor<unknown, SessionAggregates> {
  readonly #gapMs: number;
  readonly #merger: UserFunction;
  readonly #storeName: string;
  /** Null without a watermark, because few segments are open then. */
  #long: LongSessions | null = null;

  constructor(settings: WindowedSettings<SessionAggregates>, { gapMs, graceMs }: SessionWindows, merger: UserFunction) {
    super(settings, gapMs + graceMs + 1);
    this.#gapMs = gapMs;
    this.#merger = merger;
    this.#storeName = settings.definition.name;
  }

  override init(operator: Operator): void {
    super.init(operator);
    if (operator.clock.watermarkMs === Infinity) return;
    const table = operator.task.host.storage.table(this.#storeName, "long-sessions");
    this.#long = indexesByStore.get(this.store) ?? new LongSessions(this.store, table, this.time.timeMs);
    indexesByStore.set(this.store, this.#long);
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
        this.#put(row[0], window.endMs, null);
        this.#emitUpdate(record, window, null, replaced);
      }
    }
    this.#put(store.segments.rowKey(key, endMs, int64String(startMs)), endMs, bytes);
    this.track(endMs);
    this.#emitUpdate(record, { startMs, endMs }, value, oldValue);
  }

  aggregateOf(stored: unknown): unknown {
    return stored;
  }

  timestampOf(key: Windowed<unknown>): number {
    return key.window.endMs;
  }

  #put(rowKey: BinaryString, endMs: number, value: BinaryString | null): void {
    this.#long?.note(rowKey, value !== null, this.time.timeMs);
    this.store.putRow(rowKey, endMs, value);
  }

  /** The key's open sessions within the gap, of which there are at most two (SW6). */
  #neighbours(key: BinaryString, timeMs: number): Row[] {
    const fromMs = Math.max(timeMs - this.#gapMs, this.openFromMs);
    const toMs = Math.max(timeMs + this.#gapMs, this.time.timeMs) + (this.#long?.lengthMs ?? Infinity);
    const reader = this.store.select({ fromKey: key, toKey: key, fromMs, toMs });
    const rows: Row[] = [];
    // A key's open sessions do not overlap, so their order by end is their order by start.
    for (let row = reader.read(); row !== null; row = reader.read()) {
      if (this.store.windowOf(row[0]).startMs > timeMs + this.#gapMs) return rows;
      rows.push(row);
    }
    const long = this.#long?.firstEndingAfter(key, toMs) ?? null;
    if (long !== null && this.store.windowOf(long[0]).startMs <= timeMs + this.#gapMs) rows.push(long);
    return rows;
  }

  #emitUpdate({ key }: InputRecord, window: Window, newValue: unknown, oldValue: unknown): void {
    if (this.emitsUpdates) this.emit({ key, window }, newValue, oldValue, window.endMs, NO_HEADERS);
  }
}
