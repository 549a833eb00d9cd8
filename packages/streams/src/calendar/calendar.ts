/** Divides time into the days, weeks, months, quarters or years of a time zone. See SPEC.md. */
import { LruMap } from "@vitrine/core";
import { instantOf, type ZoneRules } from "@vitrine/formats/time-zone";
import type { Window } from "../api/record.ts";
import type { CalendarUnit } from "./calendar-unit.ts";

export { CALENDAR_UNITS, type CalendarUnit } from "./calendar-unit.ts";

const DAY_MS = 86_400_000;
const MONTHS = { month: 1, quarter: 3, year: 12 };
/** Dates and weekdays repeat after 400 years, which extends the calendar beyond the range of `Date`. */
const CYCLE_MS = 146_097 * DAY_MS;
const DATE_MAX_MS = 8e15;
const CACHED_DAYS_MAX = 4_096;

/** The first day of the period that contains `day`, and that of the next, in days since 1970 (SK2). */
function daysOfPeriod(unit: CalendarUnit, day: number): readonly [first: number, next: number] {
  if (unit === "day") return [day, day + 1];
  const date = new Date(day * DAY_MS);
  if (unit === "week") {
    const monday = day - ((date.getUTCDay() + 6) % 7);
    return [monday, monday + 7];
  }
  const month = date.getUTCMonth() - (date.getUTCMonth() % MONTHS[unit]);
  return [date.setUTCMonth(month, 1) / DAY_MS, date.setUTCMonth(month + MONTHS[unit]) / DAY_MS];
}

export class Calendar {
  readonly #unit: CalendarUnit;
  readonly #zone: ZoneRules;
  /** By local day, so that most records need no date arithmetic. */
  readonly #periods = new LruMap<number, Window>(CACHED_DAYS_MAX);

  constructor(unit: CalendarUnit, zone: ZoneRules) {
    this.#unit = unit;
    this.#zone = zone;
  }

  /** The period that contains the instant. It starts with its first local day, not always at midnight (SK1). */
  periodOf(instantMs: number): Window {
    if (Math.abs(instantMs) > DATE_MAX_MS) {
      const shiftMs = (Math.trunc(instantMs / CYCLE_MS) - Math.sign(instantMs)) * CYCLE_MS;
      const { startMs, endMs } = this.periodOf(instantMs - shiftMs);
      return { startMs: startMs + shiftMs, endMs: endMs + shiftMs };
    }
    // The local day is that of UTC, or one next to it.
    let day = Math.floor(instantMs / DAY_MS);
    let period = this.#periodOfDay(day);
    while (instantMs < period.startMs) period = this.#periodOfDay(--day);
    while (instantMs >= period.endMs) period = this.#periodOfDay(++day);
    return period;
  }

  #periodOfDay(day: number): Window {
    const known = this.#periods.get(day);
    if (known !== undefined) return known;
    const [first, next] = daysOfPeriod(this.#unit, day);
    const period = { startMs: instantOf(first * DAY_MS, this.#zone), endMs: instantOf(next * DAY_MS, this.#zone) };
    return this.#periods.put(day, period);
  }
}
