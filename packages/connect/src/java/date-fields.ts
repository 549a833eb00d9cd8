/**
 * The fields of a date pattern, read from a local time and combined into one. The letters are those of Unicode's date
 * patterns, plus R, I and i for the ISO week-based year, week and weekday. Y and w count weeks from Sunday.
 */

export const DAY_MS = 86_400_000;
export const MONTHS = "January February March April May June July August September October November December".split(
  " ",
);
export const WEEKDAYS = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split(" ");

type FieldReader = (localMs: number) => number;

const ofDate =
  (read: (date: Temporal.ZonedDateTime) => number): FieldReader =>
  (localMs) =>
    read(new Temporal.ZonedDateTime(BigInt(localMs) * 1_000_000n, "UTC"));
const yearOfEra = (year: number) => (year > 0 ? year : 1 - year);
/** A week that starts on Sunday belongs to the year of its Saturday. */
const saturdayOf = (date: Temporal.ZonedDateTime) => date.add({ days: 6 - (date.dayOfWeek % 7) });
const hourOf: FieldReader = (localMs) => new Date(localMs).getUTCHours();

/** The fields of most patterns use `Date`, which is several times faster than `Temporal`. */
export const FIELD_READERS: ReadonlyMap<string, FieldReader> = new Map(
  Object.entries<FieldReader>({
    G: (localMs) => (new Date(localMs).getUTCFullYear() > 0 ? 1 : 0),
    y: (localMs) => yearOfEra(new Date(localMs).getUTCFullYear()),
    M: (localMs) => new Date(localMs).getUTCMonth() + 1,
    d: (localMs) => new Date(localMs).getUTCDate(),
    D: ofDate((date) => date.dayOfYear),
    Y: ofDate((date) => yearOfEra(saturdayOf(date).year)),
    w: ofDate((date) => Math.ceil(saturdayOf(date).dayOfYear / 7)),
    R: ofDate((date) => date.yearOfWeek!),
    I: ofDate((date) => date.weekOfYear!),
    i: ofDate((date) => date.dayOfWeek),
    E: (localMs) => new Date(localMs).getUTCDay() || 7,
    a: (localMs) => (hourOf(localMs) < 12 ? 0 : 1),
    H: hourOf,
    k: (localMs) => hourOf(localMs) || 24,
    K: (localMs) => hourOf(localMs) % 12,
    h: (localMs) => hourOf(localMs) % 12 || 12,
    m: (localMs) => new Date(localMs).getUTCMinutes(),
    s: (localMs) => new Date(localMs).getUTCSeconds(),
    S: (localMs) => new Date(localMs).getUTCMilliseconds(),
  }),
);

/** In each pair, a letter of the first group and one of the second determine the same part of a time. */
const CONFLICTS = ["yMdD YRwIi", "Md D", "G R", "E i", "HkKh HkKh"].map((pair) => pair.split(" ") as [string, string]);

export function areConflicting(a: string, b: string): boolean {
  const isPair = (x: string, y: string) => CONFLICTS.some(([first, second]) => first.includes(x) && second.includes(y));
  return a === b || isPair(a, b) || isPair(b, a);
}

/** Temporal checks the month and the day of the month. */
const RANGES = new Map<string, readonly [min: number, max: number]>(
  Object.entries({
    y: [1, Infinity],
    Y: [1, Infinity],
    D: [1, 366],
    w: [1, 53],
    I: [1, 53],
    i: [1, 7],
    H: [0, 23],
    k: [1, 24],
    K: [0, 11],
    h: [1, 12],
    m: [0, 59],
    s: [0, 59],
  } as const),
);

/** NaN if the fields are not a valid time. Missing fields are those of 1970-01-01T00:00. */
export function localMsOf(fields: ReadonlyMap<string, number>): number {
  for (const [letter, value] of fields) {
    const [min, max] = RANGES.get(letter) ?? [0, Infinity];
    if (!(value >= min && value <= max)) return NaN;
  }
  const field = (letter: string) => fields.get(letter) ?? 0;
  const hours = field("H") + (field("k") % 24) + field("K") + (field("h") % 12) + 12 * field("a");
  const timeMs = ((hours * 60 + field("m")) * 60 + field("s")) * 1_000 + field("S");
  try {
    return new Date(dateOf(fields).toZonedDateTime("UTC").epochMilliseconds + timeMs).getTime();
  } catch {
    return NaN;
  }
}

/** Throws a `RangeError` if the date does not exist. */
function dateOf(fields: ReadonlyMap<string, number>): Temporal.PlainDate {
  const yearInEra = fields.get("y") ?? fields.get("Y") ?? (fields.has("G") ? 1 : 1970);
  const year = fields.get("R") ?? (fields.get("G") === 0 ? 1 - yearInEra : yearInEra);
  // January 4 is always in the first ISO week.
  const date = new Temporal.PlainDate(year, fields.get("M") ?? 1, fields.get("d") ?? (fields.has("R") ? 4 : 1));
  const dayOfYear = fields.get("D");
  if (dayOfYear !== undefined && dayOfYear > date.daysInYear) throw new RangeError(`${year} is not a leap year`);
  if (dayOfYear !== undefined) return date.add({ days: dayOfYear - 1 });

  const isSundayFirst = fields.has("Y") || fields.has("w");
  const isIso = fields.has("R") || fields.has("I");
  let start = date;
  if (isSundayFirst) start = date.add({ days: 7 * ((fields.get("w") ?? 1) - 1) - (date.dayOfWeek % 7) });
  if (isIso) start = date.add({ days: 7 * ((fields.get("I") ?? 1) - date.weekOfYear!) + 1 - date.dayOfWeek });
  const weekday = fields.get("E") ?? fields.get("i");
  if (weekday === undefined) return start;
  const countsFromSunday = isSundayFirst || fields.has("E");
  return start.add({ days: countsFromSunday ? (weekday % 7) - (start.dayOfWeek % 7) : weekday - start.dayOfWeek });
}
