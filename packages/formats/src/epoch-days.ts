/**
 * Days since 1970 as Gregorian dates, and back. `Date` and `Temporal` end in the year 275760, but PostgreSQL and Kafka
 * Connect go on for millions of years. The calendar repeats every 400 years, so whole eras are counted apart.
 */

const DAY_MS = 86_400_000;
const ERA_DAYS = 146_097;

/** As in ISO 8601, 1 BC is the year 0. */
export function dateOfEpochDay(days: number): { readonly year: number; readonly month: number; readonly day: number } {
  const eras = Math.floor(days / ERA_DAYS);
  const date = new Date((days - eras * ERA_DAYS) * DAY_MS);
  return { year: date.getUTCFullYear() + eras * 400, month: date.getUTCMonth() + 1, day: date.getUTCDate() };
}

/** NaN if the date does not exist. `day` has at most two digits. */
export function epochDayOf(year: number, month: number, day: number): number {
  const eras = Math.floor((year - 2_000) / 400);
  const date = new Date(Date.UTC(year - eras * 400, month - 1, day));
  // February 30 would become a day in March.
  return date.getUTCMonth() === month - 1 ? date.getTime() / DAY_MS + eras * ERA_DAYS : Number.NaN;
}

/** `2024-03-15`. A year before 0 or after 9999 has a sign. */
export function isoDateText(days: number): string {
  const { year, month, day } = dateOfEpochDay(days);
  const sign = year < 0 ? "-" : year > 9_999 ? "+" : "";
  return `${sign}${padded(Math.abs(year), 4)}-${padded(month, 2)}-${padded(day, 2)}`;
}

const padded = (number: number, digits: number) => String(number).padStart(digits, "0");
