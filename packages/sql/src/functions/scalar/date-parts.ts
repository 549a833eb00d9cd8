/** Truncates timestamps to a unit, and reads their fields. */
import { Calendar, CALENDAR_UNITS, type CalendarUnit } from "@vitrine/streams/calendar";
import type { Long } from "../../values/bigint.ts";
import { DAY_MS, timeOfTimestamp } from "../../values/time.ts";
import { boundedCache } from "../bounded-cache.ts";
import { EPOCH_MS_PARAMETER, type ScalarOverload } from "../definition.ts";
import { checkInstant, timeZone } from "../time-zone.ts";
import { checkingLiteral, choice, type Declaration, declare, fixed, withOptional } from "./declare.ts";

type OfInstant = (instantMs: number, zone: string) => number;

const localOf: OfInstant = (instantMs, zone) => instantMs + timeZone(zone).offsetMs(instantMs);

const toMultiple =
  (unitMs: number): OfInstant =>
  (instantMs, zone) =>
    instantMs - (timeOfTimestamp(localOf(instantMs, zone)) % unitMs);

function toPeriod(unit: CalendarUnit): OfInstant {
  const calendarOf = boundedCache((zone) => new Calendar(unit, timeZone(zone)));
  return (instantMs, zone) => calendarOf(zone).periodOf(instantMs).startMs;
}

const truncation = choice("unit", {
  second: toMultiple(1_000),
  minute: toMultiple(60_000),
  hour: toMultiple(3_600_000),
  ...Object.fromEntries(CALENDAR_UNITS.map((unit) => [unit, toPeriod(unit)])),
});

const ofLocal =
  (read: (local: Date) => number): OfInstant =>
  (instantMs, zone) =>
    read(new Date(localOf(instantMs, zone)));
const isoWeekday = (date: Date) => date.getUTCDay() || 7;
const dayOfYear = (date: Date) => 1 + (date.getTime() - new Date(date).setUTCMonth(0, 1)) / DAY_MS;

const field = choice("field", {
  year: ofLocal((date) => date.getUTCFullYear()),
  quarter: ofLocal((date) => 1 + Math.floor(date.getUTCMonth() / 3)),
  month: ofLocal((date) => 1 + date.getUTCMonth()),
  // An ISO week belongs to the year of its Thursday.
  week: ofLocal((date) => Math.ceil(dayOfYear(new Date(date.getTime() + (4 - isoWeekday(date)) * DAY_MS)) / 7)),
  day: ofLocal((date) => date.getUTCDate()),
  dow: ofLocal((date) => date.getUTCDay()),
  isodow: ofLocal(isoWeekday),
  doy: ofLocal(dayOfYear),
  hour: ofLocal((date) => date.getUTCHours()),
  minute: ofLocal((date) => date.getUTCMinutes()),
  second: ofLocal((date) => date.getUTCSeconds()),
});

/** BIGINT is for ROWTIME and the window bounds. */
const INSTANTS = ["value TIMESTAMP", EPOCH_MS_PARAMETER];

function overloadsOf(first: string, returns: string, choose: (name: string) => OfInstant): ScalarOverload[] {
  const run = (name: string, ms: Long, zone = "UTC") => choose(name)(checkInstant(ms), zone);
  return [
    ...INSTANTS.flatMap((instant) =>
      withOptional(checkingLiteral(fixed(`${first}, ${instant}`, returns, run), 2, timeZone), "zone STRING"),
    ),
    fixed(`${first}, value DATE`, returns, (name: string, days: number) => run(name, days * DAY_MS)),
  ].map((overload) => checkingLiteral(overload, 0, choose));
}

function fieldFunction([name, result]: readonly [string, number]): Declaration {
  const read = field(name);
  return [
    name,
    `The ${name.toLowerCase()} in UTC.`,
    [`${name}('2024-03-01T10:20:30')`, String(result)],
    ...INSTANTS.map((instant) => fixed(instant, "INTEGER", (ms: Long) => read(checkInstant(ms), "UTC"))),
    fixed("value DATE", "INTEGER", (days: number) => read(checkInstant(days * DAY_MS), "UTC")),
  ];
}

export const DATE_PART_FUNCTIONS = declare("Dates and times", [
  [
    "DATE_TRUNC",
    "The start of the second, minute, hour, day, week, month, quarter or year in `zone`, by default UTC. " +
      "Weeks start on Monday.",
    ["DATE_TRUNC('month', '2024-07-15T12:00', 'Europe/Paris')", '"2024-06-30T22:00:00.000"'],
    ...overloadsOf("unit STRING", "TIMESTAMP", truncation),
  ],
  [
    "DATE_PART",
    "The year, quarter, month, week (ISO), day, dow (Sunday is 0), isodow (Sunday is 7), doy, hour, minute or " +
      "second in `zone`, by default UTC.",
    ["DATE_PART('hour', '2024-07-15T12:00', 'Europe/Paris')", "14"],
    ...overloadsOf("field STRING", "INTEGER", field),
  ],
  ...Object.entries({ YEAR: 2024, MONTH: 3, DAY: 1, HOUR: 10, MINUTE: 20, SECOND: 30 }).map(fieldFunction),
]);
