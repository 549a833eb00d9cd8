import { CalendarWindows, TopologyError, type Window } from "@vitrine/streams";
import { type Position, SqlError } from "../language/errors.ts";
import type { WindowClause } from "../language/statement.ts";
import type { WindowCalendar } from "../language/window-size.ts";

/** Throws a `SqlError` if the time zone is unknown. */
export function calendarWindowsOf({ unit, timeZone }: WindowCalendar, graceMs = 0, at?: Position): CalendarWindows {
  try {
    return CalendarWindows.ofUnitAndGrace(unit, timeZone, graceMs);
  } catch (error) {
    throw error instanceof TopologyError ? new SqlError(error.message, at) : error;
  }
}

/** Returns the windows of a timestamp, as a streaming query assigns them. Not for sessions. */
export function windowAssigner({ sizeMs, advanceMs, calendar }: WindowClause): (timestampMs: number) => Window[] {
  if (calendar !== undefined) {
    const windows = calendarWindowsOf(calendar);
    return (timestampMs) => [windows.windowOf(timestampMs)];
  }
  const stepMs = advanceMs ?? sizeMs;
  return (timestampMs) => {
    const windows: Window[] = [];
    const boundMs = Math.max(0, timestampMs - sizeMs + stepMs);
    for (let startMs = boundMs - (boundMs % stepMs); startMs <= timestampMs; startMs += stepMs)
      windows.push({ startMs, endMs: startMs + sizeMs });
    return windows;
  };
}
