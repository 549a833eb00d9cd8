/**
 * Aggregates sliding windows (SW4). A record is added to the windows that contain it, and can create three more: the
 * one that ends at it, the one that starts after it, and the one that starts after the key's previous record. Updates
 * are emitted in Java's order.
 */
import type { SlidingWindows } from "../../api/windows.ts";
import { type BinaryString, int64At } from "../../serdes/binary-string.ts";
import type { RowReader } from "../../stores/row-iterator.ts";
import { dropsNull } from "../stream-aggregates.ts";
import { type AggregateStore, FixedSizeProcessor } from "./fixed-size-processor.ts";
import type { InputRecord, WindowedSettings } from "./windowed-processor.ts";

/** Aggregates stay serialized, because one can seed several windows, and an aggregator may change it in place. */
type RowValue = BinaryString;

/** The timestamp of a window's last record. */
const lastMsOf = (row: RowValue) => int64At(row, 0);

export class SlidingWindowProcessor extends FixedSizeProcessor {
  constructor(settings: WindowedSettings<AggregateStore>, { timeDifferenceMs, graceMs }: SlidingWindows) {
    super(settings, timeDifferenceMs, timeDifferenceMs + graceMs + 1);
  }

  process(record: InputRecord): void {
    if (dropsNull(record, this.operator)) return;
    const key = this.store.keys.encode(record.key);
    this.time.advance(record.timestampMs);
    if (this.dropsLate(record.timestampMs)) return;
    if (record.timestampMs < this.sizeMs) this.#addNearEpoch(record, key);
    else this.#add(record, key);
  }

  #add(record: InputRecord, key: BinaryString): void {
    const timeMs = record.timestampMs;
    const ownStartMs = timeMs - this.sizeMs;
    const starts = new Set<number>();
    let latestContaining: RowValue | null = null;
    let preceding: RowValue | null = null;
    let previousMs = -Infinity;
    const rows = this.#windows(key, ownStartMs - this.sizeMs, timeMs + 1, true);
    for (let row = rows.read(); row !== null; row = rows.read()) {
      const startMs = this.store.segments.timeOf(row[0]);
      starts.add(startMs);
      if (startMs > timeMs) continue;
      if (startMs >= ownStartMs) this.#update(record, key, startMs, row[1]);
      if (startMs > ownStartMs) {
        latestContaining ??= row[1];
        continue;
      }
      previousMs = lastMsOf(row[1]);
      // An earlier record with the same timestamp has created all windows.
      if (previousMs >= timeMs) return;
      if (startMs === ownStartMs) continue;
      preceding = row[1];
      break;
    }
    if (previousMs + 1 >= ownStartMs && !starts.has(previousMs + 1)) this.#update(record, key, previousMs + 1, null);
    if (!starts.has(ownStartMs)) this.#update(record, key, ownStartMs, previousMs >= ownStartMs ? preceding : null);
    if (!starts.has(timeMs + 1)) this.#createFollowing(record, key, latestContaining);
  }

  /** The record's own window would start before 0, so the window that starts at 0 takes its place. */
  #addNearEpoch(record: InputRecord, key: BinaryString): void {
    const timeMs = record.timestampMs;
    const starts = new Set<number>();
    let first: RowValue | null = null;
    let latestContaining: RowValue | null = null;
    const rows = this.#windows(key, 0, timeMs + 1, false);
    for (let row = rows.read(); row !== null; row = rows.read()) {
      const startMs = this.store.segments.timeOf(row[0]);
      starts.add(startMs);
      if (startMs > timeMs) continue;
      latestContaining = row[1];
      if (startMs === 0) first = row[1];
      else this.#update(record, key, startMs, row[1]);
    }
    if (!starts.has(timeMs + 1)) this.#createFollowing(record, key, latestContaining);
    const afterPreviousMs = first === null ? Infinity : lastMsOf(first) + 1;
    if (afterPreviousMs <= timeMs && !starts.has(afterPreviousMs)) this.#update(record, key, afterPreviousMs, null);
    this.#update(record, key, 0, first);
  }

  #windows(key: BinaryString, fromMs: number, toMs: number, isReverse: boolean): RowReader {
    return this.store.select({ fromKey: key, toKey: key, fromMs, toMs, isReverse });
  }

  /** If the latest window that contains the record has later records, those form the window that starts after it. */
  #createFollowing(record: InputRecord, key: BinaryString, latestContaining: RowValue | null): void {
    if (latestContaining === null || lastMsOf(latestContaining) <= record.timestampMs) return;
    this.write(record, key, record.timestampMs + 1, this.store.values.decode(latestContaining), null);
  }

  /** Writes the window with the record added to `base`; null is an empty window. */
  #update(record: InputRecord, key: BinaryString, startMs: number, base: RowValue | null): void {
    if (this.dropsLate(startMs)) return;
    const value = this.add(record, this.#aggregate(base));
    const timestampMs = base === null ? record.timestampMs : Math.max(record.timestampMs, lastMsOf(base));
    // `base` can be another window's row.
    const oldValue = this.needsOldValues ? (this.store.getEncoded(key, startMs)?.value ?? null) : null;
    this.write(record, key, startMs, { value, timestampMs }, oldValue);
  }

  #aggregate(row: RowValue | null): unknown {
    return row === null ? this.initial() : this.store.values.decode(row).value;
  }
}
