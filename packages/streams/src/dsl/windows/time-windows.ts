import type { CalendarWindows, TimeWindows } from "../../api/windows.ts";
import type { BinaryString } from "../../serdes/binary-string.ts";
import { type AggregateStore, FixedSizeProcessor } from "./fixed-size-processor.ts";
import type { InputRecord, WindowedSettings } from "./windowed-processor.ts";

/** Aggregates tumbling, hopping and calendar windows. As in Java, null values are aggregated too. */
export class TimeWindowProcessor extends FixedSizeProcessor {
  readonly #advanceMs: number;
  readonly #calendar: CalendarWindows | null;

  constructor(settings: WindowedSettings<AggregateStore>, windows: TimeWindows | CalendarWindows) {
    const sizeMs = windows.kind === "time" ? windows.sizeMs : windows.sizeMaxMs;
    super(settings, sizeMs, sizeMs + windows.graceMs);
    this.#advanceMs = windows.kind === "time" ? windows.advanceMs : sizeMs;
    this.#calendar = windows.kind === "calendar" ? windows : null;
  }

  override openFromAt(timeMs: number): number {
    const calendar = this.#calendar;
    return calendar === null ? super.openFromAt(timeMs) : calendar.windowOf(timeMs - calendar.graceMs).startMs;
  }

  process(record: InputRecord): void {
    if (record.key === null) return this.operator.drop("null_key");
    const { timestampMs } = record;
    const key = this.store.keys.encode(record.key);
    this.time.advance(timestampMs);
    if (this.#calendar !== null) {
      const { startMs } = this.#calendar.windowOf(timestampMs);
      if (!this.dropsLate(startMs)) this.#update(record, key, startMs);
      return;
    }
    const advanceMs = this.#advanceMs;
    const boundMs = Math.max(0, timestampMs - this.sizeMs + advanceMs);
    for (let startMs = boundMs - (boundMs % advanceMs); startMs <= timestampMs; startMs += advanceMs)
      if (!this.dropsLate(startMs)) this.#update(record, key, startMs);
  }

  #update(record: InputRecord, key: BinaryString, startMs: number): void {
    const row = this.store.getEncoded(key, startMs);
    const value = this.add(record, row === null ? this.initial() : row.value);
    const timestampMs = row === null ? record.timestampMs : Math.max(record.timestampMs, row.timestampMs);
    // The old value is created again because the aggregator may have changed it in place.
    const oldValue = this.needsOldValues ? (this.store.getEncoded(key, startMs)?.value ?? null) : null;
    this.write(record, key, startMs, { value, timestampMs }, oldValue);
  }
}
