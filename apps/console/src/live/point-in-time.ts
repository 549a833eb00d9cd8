/** The point in time that the pages show. It is stored in the URL as `?at=`, so historical views can be linked. */
import { useStore } from "zustand";
import { createStore } from "zustand/vanilla";

export interface PointInTime {
  /** The URL's value: a timestamp, a relative time or a metadata log offset. */
  readonly at: string;
  /** The offset and time of the last change up to this point; null until the gateway has responded. */
  readonly offset: number | null;
  readonly ts: number | null;
  /** Why the history could not be loaded. */
  readonly error: string | null;
}

interface PointInTimeState {
  /** Null for the live view. */
  readonly pointInTime: PointInTime | null;
  /** The keys of the rows affected by the last change up to this point, by view. */
  readonly changes: ReadonlyMap<string, ReadonlySet<string>>;
}

export const pointInTimeStore = createStore<PointInTimeState>(() => ({ pointInTime: null, changes: new Map() }));

export function usePointInTime(): PointInTime | null {
  return useStore(pointInTimeStore, ({ pointInTime }) => pointInTime);
}

export const historicalReason = "This is a historical view. Go back to live to make changes.";

/** Why changes are disabled; null in the live view. */
export function useHistoricalReason(): string | null {
  return useStore(pointInTimeStore, ({ pointInTime }) => (pointInTime === null ? null : historicalReason));
}

/** Whether the last change up to the displayed time affected this row. */
export function useIsChanged(view: string, row: string): boolean {
  return useStore(
    pointInTimeStore,
    ({ pointInTime, changes }) => pointInTime !== null && changes.get(view)?.has(row) === true,
  );
}

/** Whether `?at=` is a point in time. */
export function isPointInTime(text: string | undefined): text is string {
  return text !== undefined && /^(\d{1,15}|\d{4}-\d\d-\d\d[\d:.TZ+-]*|-\d+(\.\d+)?(ms|s|m|h|d|w)?)$/.test(text);
}
