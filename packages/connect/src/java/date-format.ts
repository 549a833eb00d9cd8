/** Java date patterns such as `yyyy-MM-dd HH:mm:ss.SSS`, in English. */
import { zoneRulesOf } from "@vitrine/formats/time-zone";
import { areConflicting, DAY_MS, FIELD_READERS, localMsOf, MONTHS, WEEKDAYS } from "./date-fields.ts";

export interface JavaDateFormat {
  /** Throws if the time is outside the range of a JavaScript date. */
  readonly format: (timeMs: number) => string;
  /** Throws unless the whole text is a valid date in this pattern. Missing fields are those of 1970-01-01T00:00. */
  readonly parse: (text: string) => number;
}

export interface JavaDateOptions {
  /** An IANA name such as `Europe/Paris`, or an offset such as `+02:00`. Default UTC. */
  readonly timeZone?: string;
  /**
   * `simple` (default) is `SimpleDateFormat`, used by Kafka's transforms: `Y` is the week-based year. `joda` is
   * Joda-Time, used by Confluent's partitioners: `Y` is the calendar year, and weeks are ISO weeks.
   */
  readonly dialect?: "simple" | "joda";
}

interface Field {
  readonly letter: string;
  readonly width: number;
  /** As the pattern has it. */
  readonly source: string;
}

type Part = string | Field;

/** Pairs of a Java letter and the letter of `date-fields.ts` with the same meaning; z, Z and X are handled here. */
const COMMON_LETTERS = "GG yy MM dd DD EE aa HH kk KK hh mm ss SS zz ZZ";
const LETTERS = {
  simple: letterMap(`${COMMON_LETTERS} YY LM ww ui XX`),
  joda: letterMap(`${COMMON_LETTERS} Yy xR wI ei`),
};
const ZONE_LETTERS = "zZX";
const MINUTE_MS = 60_000;

function letterMap(pairs: string): ReadonlyMap<string, string> {
  return new Map(pairs.split(" ").map((pair) => [pair[0]!, pair[1]!]));
}

/** Throws if the pattern or the time zone is invalid. */
export function javaDateFormat(pattern: string, options: JavaDateOptions = {}): JavaDateFormat {
  const { timeZone = "UTC", dialect = "simple" } = options;
  const parts = partsOf(pattern, LETTERS[dialect]);
  const offsetMsAt = zoneOffsets(timeZone);
  const writers = parts.map((part) =>
    typeof part === "string" ? () => part : reusing(part, writer(part, timeZone, dialect)),
  );
  const read = reader(parts, offsetMsAt);
  return {
    format(timeMs) {
      if (Number.isNaN(new Date(timeMs).getTime())) throw new Error(`the timestamp ${timeMs} ms is out of range`);
      const offsetMs = offsetMsAt(timeMs);
      return writers.map((write) => write(timeMs, offsetMs)).join("");
    },
    parse(text) {
      const timeMs = read(text.trim());
      if (!Number.isNaN(timeMs)) return timeMs;
      throw new Error(`${JSON.stringify(text.slice(0, 100))} is not a valid date in the pattern ${pattern}`);
    },
  };
}

/** For a setting's `check`: why the pattern or time zone is not usable, or null. */
export function javaDateFormatError(pattern: string, options: JavaDateOptions = {}): string | null {
  try {
    javaDateFormat(pattern, options);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

function partsOf(pattern: string, letters: ReadonlyMap<string, string>): Part[] {
  return [...pattern.matchAll(/''|'((?:[^']|'')*)'|([a-zA-Z])\2*|[^a-zA-Z']+|'/g)].map(([whole, quoted, letter]) => {
    if (whole === "'") throw new Error(`the date pattern ${pattern} has an unterminated quote`);
    if (letter === undefined) return (quoted ?? whole).replaceAll("''", "'");
    const translated = letters.get(letter);
    if (translated !== undefined) return { letter: translated, width: whole.length, source: whole };
    throw new Error(
      `the date pattern ${pattern} has the unsupported letter ${letter}; put literal text in single quotes, and use the letters ${[...letters.keys()].join(" ")}`,
    );
  });
}

function zoneOffsets(timeZone: string): (timeMs: number) => number {
  const fixedMs = parseOffsetMs(timeZone);
  if (!Number.isNaN(fixedMs)) return () => fixedMs;
  try {
    const rules = zoneRulesOf(timeZone);
    return (timeMs) => rules.offsetMs(timeMs);
  } catch (error) {
    throw new Error(`unknown time zone ${timeZone}; use a name such as UTC or Europe/Paris`, { cause: error });
  }
}

/** The zone names of RFC 822, and the unambiguous European ones. */
const ZONE_HOURS = new Map(
  Object.entries({ Z: 0, UTC: 0, GMT: 0, EST: -5, EDT: -4, CST: -6, CDT: -5, MST: -7, MDT: -6, PST: -8, PDT: -7 }),
)
  .set("CET", 1)
  .set("CEST", 2)
  .set("EET", 2)
  .set("EEST", 3);

function parseOffsetMs(zone: string): number {
  const [, sign, hours, minutes = "0"] = /^(?:GMT|UTC)?([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?$/i.exec(zone) ?? [];
  if (sign === undefined) return (ZONE_HOURS.get(zone.toUpperCase()) ?? NaN) * 60 * MINUTE_MS;
  return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE_MS;
}

function isText({ letter, width }: Field): boolean {
  return "GEa".includes(letter) || (letter === "M" && width >= 3);
}

type Writer = (timeMs: number, offsetMs: number) => string;

/** Consecutive records mostly share their day, hour and minute, and a zone name or a week takes microseconds. */
function reusing({ letter }: Field, write: Writer): Writer {
  const periodMs = letter === "S" ? 1 : letter === "s" ? 1_000 : "HkKhamz".includes(letter) ? MINUTE_MS : DAY_MS;
  let last = { period: NaN, offsetMs: NaN, text: "" };
  return (timeMs, offsetMs) => {
    const period = Math.floor((timeMs + offsetMs) / periodMs);
    if (period !== last.period || offsetMs !== last.offsetMs)
      last = { period, offsetMs, text: write(timeMs, offsetMs) };
    return last.text;
  };
}

function writer(field: Field, timeZone: string, dialect: string): Writer {
  const { letter, width } = field;
  if (letter === "z") {
    if (timeZone === "UTC") return () => (width >= 4 ? "Coordinated Universal Time" : "UTC");
    const names = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: width >= 4 ? "long" : "short" });
    return (timeMs) => names.formatToParts(timeMs).find(({ type }) => type === "timeZoneName")!.value;
  }
  if (letter === "Z" && dialect === "joda" && width >= 3) return () => timeZone;
  if (letter === "Z" || letter === "X") {
    const colon = letter === "X" ? width >= 3 : dialect === "joda" && width === 2;
    return (_timeMs, offsetMs) => {
      if (letter === "X" && offsetMs === 0) return "Z";
      const [hours, minutes] = [pad(Math.abs(offsetMs) / 3_600_000, 2), pad((Math.abs(offsetMs) / MINUTE_MS) % 60, 2)];
      const sign = offsetMs < 0 ? "-" : "+";
      return letter === "X" && width === 1 ? sign + hours : `${sign}${hours}${colon ? ":" : ""}${minutes}`;
    };
  }
  const read = FIELD_READERS.get(letter)!;
  const write = valueWriter(field, dialect);
  return (timeMs, offsetMs) => {
    const localMs = new Date(timeMs + offsetMs).getTime();
    if (Number.isNaN(localMs)) throw new Error(`the timestamp ${timeMs} ms is out of range`);
    return write(read(localMs));
  };
}

const pad = (value: number, width: number) => String(Math.floor(value)).padStart(width, "0");

function valueWriter(field: Field, dialect: string): (value: number) => string {
  const { letter, width } = field;
  if (letter === "S") {
    // SimpleDateFormat never drops milliseconds, however short the field is.
    const digits = dialect === "simple" ? Math.max(width, 3) : width;
    return (ms) => pad(ms, 3).padEnd(digits, "0").slice(0, digits);
  }
  if (letter === "G") return (era) => (era === 0 ? "BC" : "AD");
  if (letter === "a") return (half) => (half === 0 ? "AM" : "PM");
  if (isText(field)) return (value) => (letter === "M" ? MONTHS : WEEKDAYS)[value - 1]!.slice(0, width < 4 ? 3 : 9);
  return (value) => pad("yY".includes(letter) && width === 2 ? value % 100 : value, width);
}

const spellings = (names: readonly string[], lengths: readonly number[]) =>
  new Map(names.flatMap((name, at) => lengths.map((length) => [name.slice(0, length).toLowerCase(), at + 1] as const)));

/** By letter, the value of each lowercase name. */
const NAME_VALUES = new Map([
  ["G", new Map(Object.entries({ bc: 0, ad: 1, ce: 1 }))],
  ["a", new Map(Object.entries({ am: 0, pm: 1, midnight: 0, mi: 0, noon: 1 }))],
  ["M", spellings(MONTHS, [3, 9])],
  ["E", spellings(WEEKDAYS, [2, 3, 9])],
]);

/** NaN if the text is not a value of the field. Only the `unbounded` letters may have any number of digits. */
function valueOf(field: Field, text: string, unbounded: string): number {
  const { letter, width } = field;
  if (isText(field)) return NAME_VALUES.get(letter)!.get(text.toLowerCase()) ?? NaN;
  if (letter === "S") return Number(text.padEnd(3, "0").slice(0, 3));
  if ("yY".includes(letter) && width <= 2 && text.length === 2) return fullYear(Number(text));
  return unbounded.includes(letter) || text.length <= (letter === "D" ? 3 : 2) ? Number(text) : NaN;
}

/** Why the fields cannot be combined into one time, or null. */
function conflictOf(fields: readonly Field[]): string | null {
  // The number of a weekday counts within an ISO week or a week-based year.
  const hasYear = fields.some(({ letter }) => letter === "Y");
  const conflict = (a: string, b: string) => areConflicting(a, b) || (!hasYear && ["wi", "iw"].includes(a + b));
  for (const [at, { letter, source }] of fields.entries()) {
    const other = fields.slice(0, at).find((earlier) => conflict(earlier.letter, letter));
    if (other !== undefined) return `it mustn't contain \`${other.source}\` and \`${source}\` at the same time`;
  }
  return null;
}

/** Splits the text by Java's rules for field widths, then validates and combines the fields. */
function reader(parts: readonly Part[], offsetMsAt: (timeMs: number) => number): (text: string) => number {
  const regex = new RegExp(`^${parts.map((part, at) => syntaxOf(part, parts[at + 1])).join("")}$`, "i");
  const fields = parts.filter((part) => typeof part !== "string");
  const has = (letters: string) => fields.some(({ letter }) => letters.includes(letter));
  // A day overrides a weekday, and an hour of the day overrides AM or PM.
  const ignored = (has("dD") ? "Ei" : "") + (has("Hk") ? "a" : "");
  const conflict = conflictOf(fields.filter(({ letter }) => !`${ignored}${ZONE_LETTERS}S`.includes(letter)));
  const hasMarker = has("a");
  const unbounded = has("Y") ? "Yi" : "yR";
  return (text) => {
    const match = text.length > 200 ? null : regex.exec(text);
    if (match === null) return NaN;
    if (conflict !== null)
      throw new Error(`the date pattern cannot be used for parsing: ${conflict}; the calendar year is yyyy`);
    const values = new Map<string, number>();
    let zone: string | null = null;
    let isEndOfDay = false;
    for (const [at, field] of fields.entries()) {
      const { letter } = field;
      const value = match[at + 1]!;
      if (ZONE_LETTERS.includes(letter)) zone = value;
      else if (letter === "H" && value === "24") isEndOfDay = true;
      // Without an AM/PM marker, 12 o'clock is midnight in Java.
      else if (letter === "h" && !hasMarker) values.set("H", value === "12" ? 0 : valueOf(field, value, unbounded));
      else if (!ignored.includes(letter)) values.set(letter, valueOf(field, value, unbounded));
    }
    let localMs = localMsOf(values);
    if (Number.isNaN(localMs) || (isEndOfDay && localMs % DAY_MS !== 0)) return NaN;
    if (isEndOfDay) localMs += DAY_MS;
    if (zone !== null) return localMs - parseOffsetMs(zone);
    // As in Java, a local time that occurs twice is the later one, and one that is skipped moves forward.
    const laterMs = offsetMsAt(localMs + DAY_MS);
    return localMs - (offsetMsAt(localMs - laterMs) === laterMs ? laterMs : offsetMsAt(localMs - DAY_MS));
  };
}

function syntaxOf(part: Part, next: Part | undefined): string {
  if (typeof part === "string") return RegExp.escape(part);
  if (ZONE_LETTERS.includes(part.letter)) return String.raw` *((?:GMT|UTC)?[+-]\d{1,2}(?::?\d{2})?|[a-z]{1,4})`;
  if (isText(part)) return " *([a-z]{2,9})";
  // A number that is directly followed by another one has exactly the width of its field.
  const isAdjacent = typeof next === "object" && !isText(next) && !ZONE_LETTERS.includes(next.letter);
  return isAdjacent ? String.raw`(\d{${part.width}})` : String.raw` *(\d{1,9})`;
}

/** Java puts a two-digit year within 80 years before and 20 years after today. */
function fullYear(twoDigits: number): number {
  const first = new Date().getUTCFullYear() - 80;
  return first + ((twoDigits - (first % 100) + 100) % 100);
}
