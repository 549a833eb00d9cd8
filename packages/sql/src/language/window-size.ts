/** The size of a window: a duration, or a unit of the calendar in a time zone. */
import { type Position, SqlError } from "./errors.ts";
import { UNIT_MS } from "./expression.ts";

export interface WindowCalendar {
  readonly unit: "day" | "week" | "month" | "quarter" | "year";
  readonly timeZone: string;
}

/** The units that only windows have, with their largest number of days. */
const LONG_UNITS = [
  ["week", 7],
  ["month", 31],
  ["quarter", 92],
  ["year", 366],
] as const;

export interface WrittenSize {
  readonly sizeMs: number;
  readonly unit: WindowCalendar["unit"] | null;
}

/** Null unless `word` is WEEK, MONTH, QUARTER or YEAR, or its plural. */
export function calendarSize(count: number, word: string, at: Position): WrittenSize | null {
  const found = LONG_UNITS.find(([unit]) => unit === word.toLowerCase().replace(/s$/, ""));
  if (found === undefined) return null;
  if (count === 1) return { unit: found[0], sizeMs: found[1] * UNIT_MS.DAYS };
  throw new SqlError(
    `a calendar window is 1 DAY, WEEK, MONTH, QUARTER or YEAR, not ${count} ${word}; use one of those, or DAYS`,
    at,
  );
}

/** The field that a calendar window adds to a window's definition. Other windows are stored without it. */
export function calendarField(
  type: string,
  { sizeMs, unit }: WrittenSize,
  timeZone: string | null,
  at: Position,
): { calendar?: WindowCalendar } {
  if (unit === null && timeZone === null) return {};
  if (type !== "TUMBLING")
    throw new SqlError(
      `a ${type} window cannot have a time zone or a calendar unit; use TUMBLING, or a time unit such as DAYS`,
      at,
    );
  if (unit === null && sizeMs !== UNIT_MS.DAYS)
    throw new SqlError(
      `a window of ${sizeMs} ms cannot have a time zone; use the size 1 DAY, WEEK, MONTH, QUARTER or YEAR`,
      at,
    );
  return { calendar: { unit: unit ?? "day", timeZone: timeZone ?? "UTC" } };
}
