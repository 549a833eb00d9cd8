/** What time windows and sliding windows share: a timestamped window store. */
import type { Windowed } from "../../api/record.ts";
import type { ValueAndTimestamp } from "../../api/stores.ts";
import type { BinaryString } from "../../serdes/binary-string.ts";
import type { TypedWindowStore } from "../../stores/window-store.ts";
import { type InputRecord, WindowedProcessor, type WindowedSettings } from "./windowed-processor.ts";

export type Aggregate = ValueAndTimestamp<unknown>;
export type AggregateStore = TypedWindowStore<unknown, Aggregate>;

export abstract class FixedSizeProcessor extends WindowedProcessor<Aggregate, AggregateStore> {
  readonly sizeMs: number;

  constructor(settings: WindowedSettings<AggregateStore>, sizeMs: number, closesAfterMs: number) {
    super(settings, closesAfterMs);
    this.sizeMs = sizeMs;
  }

  aggregateOf(stored: Aggregate): unknown {
    return stored.value;
  }

  timestampOf(_key: Windowed<unknown>, stored: Aggregate | null): number {
    return stored?.timestampMs ?? this.operator.task.cursor.timestampMs;
  }

  /** Counts the record as late for this window, and returns whether it is. */
  dropsLate(startMs: number): boolean {
    if (startMs >= this.openFromMs) return false;
    this.operator.drop("late");
    return true;
  }

  write(record: InputRecord, key: BinaryString, startMs: number, row: Aggregate, oldValue: unknown): void {
    this.store.putEncoded(key, row, startMs);
    this.track(startMs);
    if (!this.emitsUpdates) return;
    const window = { startMs, endMs: this.store.endOf(startMs) };
    this.emit({ key: record.key, window }, row.value, oldValue, row.timestampMs, record.headers);
  }
}
