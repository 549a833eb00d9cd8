/** Java date patterns such as `yyyy-MM-dd HH:mm:ss.SSS`, in English. date-fns does the calendar work. */
import { tzOffset } from "@date-fns/tz/tzOffset";
import { UTCDateMini } from "@date-fns/utc/date/mini";
import { format } from "date-fns/format";
import { parse } from "date-fns/parse";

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
}

type Part = string | Field;

/** Pairs of a Java letter and the date-fns letter with the same meaning; z, Z and X are handled here. */
const COMMON_LETTERS = "GG yy MM dd DD EE aa HH kk KK hh mm ss SS zz ZZ";
const LETTERS = {
  simple: letterMap(`${COMMON_LETTERS} YY LM ww ui XX`),
  joda: letterMap(`${COMMON_LETTERS} Yy xR wI ei`),
};
const ZONE_LETTERS = "zZX";
const OPTIONS = {
  in: (value: Date | number | string) => new UTCDateMini(value),
  useAdditionalDayOfYearTokens: true,
  useAdditionalWeekYearTokens: true,
};
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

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
    if (translated !== undefined) return { letter: translated, width: whole.length };
    throw new Error(
      `the date pattern ${pattern} has the unsupported letter ${letter}; put literal text in single quotes, and use the letters ${[...letters.keys()].join(" ")}`,
    );
  });
}

function zoneOffsets(timeZone: string): (timeMs: number) => number {
  const fixedMs = parseOffsetMs(timeZone);
  if (!Number.isNaN(fixedMs)) return () => fixedMs;
  try {
    new Intl.DateTimeFormat("en-US", { timeZone }).resolvedOptions();
  } catch (error) {
    throw new Error(`unknown time zone ${timeZone}; use a name such as UTC or Europe/Paris`, { cause: error });
  }
  return (timeMs) => Math.round(tzOffset(timeZone, new Date(timeMs)) * MINUTE_MS);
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

/** Consecutive records mostly share their day, hour and minute, and date-fns takes microseconds for each field. */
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
  const token = (text: string) => (timeMs: number, offsetMs: number) => format(timeMs + offsetMs, text, OPTIONS);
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
      const digits = letter === "X" && width === 1 ? "HH" : colon ? "HH:mm" : "HHmm";
      return (offsetMs < 0 ? "-" : "+") + format(Math.abs(offsetMs), digits, OPTIONS);
    };
  }
  // SimpleDateFormat never drops milliseconds, however short the field is.
  if (letter === "S") return token("S".repeat(dialect === "simple" ? Math.max(width, 3) : width));
  if (isText(field)) return token(letter.repeat(width >= 4 && "ME".includes(letter) ? 4 : 3).replace("aaa", "a"));
  if ("yY".includes(letter) && width === 2) return token(letter.repeat(2));
  const number = token(letter === "D" ? "DDD" : letter === "Y" ? "YYY" : letter);
  return (timeMs, offsetMs) => String(Number(number(timeMs, offsetMs))).padStart(width, "0");
}

/** Splits the text by Java's rules for field widths, then lets date-fns validate and combine the fields. */
function reader(parts: readonly Part[], offsetMsAt: (timeMs: number) => number): (text: string) => number {
  const regex = new RegExp(`^${parts.map((part, at) => syntaxOf(part, parts[at + 1])).join("")}$`, "i");
  const fields = parts.filter((part) => typeof part !== "string");
  const has = (letters: string) => fields.some(({ letter }) => letters.includes(letter));
  return (text) => {
    const match = text.length > 200 ? null : regex.exec(text);
    if (match === null) return NaN;
    const [tokens, values] = [["'at'"], ["at"]];
    let zone: string | null = null;
    let fractionMs = 0;
    let isEndOfDay = false;
    for (const [at, field] of fields.entries()) {
      const { letter, width } = field;
      let value = match[at + 1]!;
      if (ZONE_LETTERS.includes(letter)) zone = value;
      else if (letter === "S") fractionMs = Number(value.padEnd(3, "0").slice(0, 3));
      else if (("Ei".includes(letter) && has("dD")) || (letter === "a" && has("Hk"))) continue;
      else if (letter === "H" && value === "24") isEndOfDay = true;
      else if (letter === "i" && has("Y")) {
        // With weeks that start on Sunday, date-fns needs the day counted from Sunday too.
        tokens.push("e");
        values.push(/^0*[1-7]$/.test(value) ? String((Number(value) % 7) + 1) : "0");
      } else {
        if ("yY".includes(letter) && width <= 2 && value.length === 2) value = String(fullYear(Number(value)));
        const digits = "yYR".includes(letter) ? Math.max(5, value.length) : letter === "D" ? 3 : 2;
        // Without an AM/PM marker, 12 o'clock stays noon in date-fns and is midnight in Java.
        if (letter === "h" && !has("a") && value === "12") value = "0";
        const name = letter === "h" && !has("a") ? "H" : letter;
        tokens.push(name.repeat(isText(field) ? ("ME".includes(letter) ? 4 : 1) : digits));
        values.push(value);
      }
    }
    let localMs: number;
    try {
      localMs = parse(values.join("|"), tokens.join("|"), 0, OPTIONS).getTime() + fractionMs;
    } catch (error) {
      const reason = (error as Error).message.replace("The format string", "it");
      throw new Error(`the date pattern cannot be used for parsing: ${reason}; the calendar year is yyyy`, {
        cause: error,
      });
    }
    if (Number.isNaN(localMs) || (isEndOfDay && localMs % DAY_MS !== 0)) return NaN;
    if (isEndOfDay) localMs += DAY_MS;
    if (zone !== null) return localMs - parseOffsetMs(zone);
    // As in Java, a local time that occurs twice is the later one, and one that is skipped moves forward.
    const laterMs = offsetMsAt(localMs + DAY_MS);
    return localMs - (offsetMsAt(localMs - laterMs) === laterMs ? laterMs : offsetMsAt(localMs - DAY_MS));
  };
}

function syntaxOf(part: Part, next: Part | undefined): string {
  if (typeof part === "string") return part.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&");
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
