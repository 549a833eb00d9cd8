/** What all windowed aggregations share: the operator's time, and emitting updates or final results. */
import type { Header, StreamRecord, Windowed } from "../../api/record.ts";
import type { BuiltInProcessor, Operator } from "../../core/operator.ts";
import type { Change, StoreDefinition } from "../../core/state.ts";
import { int64At, int64String } from "../../serdes/binary-string.ts";
import type { SegmentedStore } from "../../stores/segmented-store.ts";
import { syncResult } from "../arguments.ts";
import type { Aggregation } from "../stream-aggregates.ts";
import { emissionError, OperatorTime } from "./operator-time.ts";

export type InputRecord = StreamRecord<unknown, unknown>;

export interface WindowedSettings<Store> {
  readonly definition: StoreDefinition<Store>;
  readonly aggregation: Aggregation;
  readonly emitsFinal: boolean;
  readonly sendsOldValues: boolean;
}

/** The inputs of a cogroup share a time, or one could start a window again that another has let expire (SW1). */
const timesByStore = new WeakMap<object, OperatorTime>();

/** A row's time is its window's start or its session's end. */
export abstract class WindowedProcessor<
  Stored,
  Store extends SegmentedStore<unknown, Stored>,
> implements BuiltInProcessor<unknown, unknown, unknown, unknown> {
  operator!: Operator;
  store!: Store;
  time!: OperatorTime;
  /** False if the cache emits the updates, or if only final results are emitted. */
  emitsUpdates = false;
  needsOldValues = false;
  readonly #settings: WindowedSettings<Store>;
  readonly #closesAfterMs: number;
  /** No open row has an earlier time. */
  #earliestOpenMs = 0;

  /** A row is closed once the operator's time has reached the row's time plus `closesAfterMs` (SW2). */
  constructor(settings: WindowedSettings<Store>, closesAfterMs: number) {
    this.#settings = settings;
    this.#closesAfterMs = closesAfterMs;
  }

  abstract process(record: InputRecord): void;
  abstract aggregateOf(stored: Stored): unknown;
  abstract timestampOf(key: Windowed<unknown>, stored: Stored | null): number;

  init(operator: Operator): void {
    const { definition, emitsFinal, sendsOldValues } = this.#settings;
    this.operator = operator;
    this.store = operator.getStateStore(definition);
    const onAdvance = emitsFinal ? (previousMs: number) => this.#emitClosed(previousMs) : null;
    this.time = timesByStore.get(this.store) ?? new OperatorTime(operator, definition.name, onAdvance);
    timesByStore.set(this.store, this.time);
    if (emitsFinal) return operator.reportHeld(() => this.#firstRowFrom(this.openFromMs));
    this.emitsUpdates = !this.store.setFlushListener(
      (key, now, old) => this.#emitStored(key, now, old),
      sendsOldValues,
    );
    this.needsOldValues = this.emitsUpdates && sendsOldValues;
  }

  /** The earliest time of a row that is not closed. */
  get openFromMs(): number {
    return this.openFromAt(this.time.timeMs);
  }

  openFromAt(timeMs: number): number {
    return timeMs - this.#closesAfterMs + 1;
  }

  initial(): unknown {
    const { initializer } = this.#settings.aggregation;
    return initializer === null ? null : syncResult(initializer(), this.operator);
  }

  /** May change `aggregate` in place. */
  add({ key, value }: InputRecord, aggregate: unknown): unknown {
    const { initializer, aggregator } = this.#settings.aggregation;
    if (initializer === null && aggregate === null) return value;
    return syncResult(aggregator(key, value, aggregate), this.operator);
  }

  /** Call it for each row that is written. */
  track(rowTimeMs: number): void {
    if (rowTimeMs < this.#earliestOpenMs) this.#earliestOpenMs = rowTimeMs;
  }

  emit(
    key: Windowed<unknown>,
    newValue: unknown,
    oldValue: unknown,
    timestampMs: number,
    headers: readonly Header[],
  ): void {
    const value: Change<unknown> = { newValue, oldValue, isLatest: true };
    this.operator.emit({ key, value, timestampMs, headers });
  }

  #emitStored(key: Windowed<unknown>, stored: Stored | null, old: Stored | null): void {
    const newValue = stored === null ? null : this.aggregateOf(stored);
    const oldValue = old === null ? null : this.aggregateOf(old);
    this.emit(key, newValue, oldValue, this.timestampOf(key, stored), this.operator.task.cursor.headers);
  }

  /** Emits each window that has closed. Precedes the record's own writes, which may expire the window (SW5). */
  #emitClosed(previousMs: number): void {
    const { store, openFromMs } = this;
    if (openFromMs <= this.#earliestOpenMs) return;
    try {
      for (const [key, stored] of store.fetchByTime(this.openFromAt(previousMs), openFromMs - 1))
        this.#emitStored(key, stored, null);
    } catch (error) {
      throw emissionError(this.operator, error);
    }
    this.#earliestOpenMs = this.#firstRowFrom(openFromMs);
  }

  /** The time of the first row from this time on; Infinity if there is none. No result has an earlier timestamp. */
  #firstRowFrom(timeMs: number): number {
    const [next] = this.store.segments.timeIndex!.scan(int64String(Math.max(0, timeMs)), null, 1);
    return next === undefined ? Infinity : int64At(next[0], 0);
  }
}
