/** The patterns of Java's `DateTimeFormatter`, in US English, on js-joda's port of that class. */
import {
  ChronoField,
  type DateTimeFormatter,
  DateTimeFormatterBuilder,
  Instant,
  LocalDate,
  ParsePosition,
  type TemporalAccessor,
  TemporalQueries,
  ZonedDateTime,
  ZoneOffset,
} from "@js-joda/core";
import { errorMessageOf } from "@vitrine/core";
import { instantOf } from "@vitrine/formats/time-zone";
import { ValueError } from "../language/errors.ts";
import { abbreviate } from "../values/invalid-value.ts";
import { DAY_MS } from "../values/time.ts";
import { boundedCache } from "./bounded-cache.ts";
import { printerOf, type PrinterParser, textField, WEEK_LETTERS } from "./date-pattern-text.ts";
import { checkInstant, type TimeZone, timeZone } from "./time-zone.ts";

/** All methods throw a `ValueError`. The zone defaults to UTC. */
export interface DatePattern {
  format(ms: number, zone?: string): string;
  /** Missing fields are those of 1970-01-01T00:00. An offset or zone in the text overrides `zone`. */
  parse(text: string, zone?: string): number;
  /** As `parse`, but it ignores the text after the pattern. */
  parsePrefix(text: string): number;
}

const PATTERN_CHARS_MAX = 200;
const TOKEN = /'(?:[^']|'')*'|([a-zA-Z])\1*|./gs;
const ZONE = /[A-Z][\w+-]*(?:\/[\w+-]+)+|(?:GMT|UTC?)?[+-]\d\d:\d\d|[A-Z]{1,4}/y;
const JODA_LETTERS = "uyDMLdQqFhKkHmsSAnNXxZ";

/** Throws a `ValueError` if the pattern is invalid. */
export const datePattern = boundedCache((pattern): DatePattern => {
  try {
    return new JavaDatePattern(pattern);
  } catch (error) {
    const fix = "put literal text in single quotes, as in 'yyyy-MM-dd''T''HH:mm'";
    throw new ValueError(`the date pattern '${abbreviate(pattern)}' is invalid: ${errorMessageOf(error)}; ${fix}`);
  }
});

class JavaDatePattern implements DatePattern {
  readonly #pattern: string;
  readonly #formatter: DateTimeFormatter;
  #weekLetter: string | null = null;
  /** The zone being formatted or parsed. js-joda sees only its offset, because it has no zone database. */
  #zone: TimeZone = timeZone("UTC");

  constructor(pattern: string) {
    if (pattern.length > PATTERN_CHARS_MAX) throw new Error(`it has over ${PATTERN_CHARS_MAX} characters`);
    const builder = new DateTimeFormatterBuilder().parseCaseInsensitive();
    for (const [token, letter] of pattern.matchAll(TOKEN)) {
      const own = letter === undefined ? null : this.#ownField(letter, token.length);
      // The locale plugin adds its fields through the same method.
      if (own !== null) (builder as unknown as { _appendInternal(field: PrinterParser): void })._appendInternal(own);
      else if (letter === undefined || JODA_LETTERS.includes(letter)) builder.appendPattern(token);
      else throw new Error(`the letter ${letter} is not supported`);
    }
    this.#pattern = pattern;
    this.#formatter = builder.toFormatter();
  }

  format(ms: number, zone = "UTC"): string {
    this.#zone = timeZone(zone);
    const offset = ZoneOffset.ofTotalSeconds(this.#zone.offsetMs(checkInstant(ms)) / 1_000);
    try {
      return this.#formatter.format(ZonedDateTime.ofInstant(Instant.ofEpochMilli(ms), offset));
    } catch (error) {
      throw new ValueError(`${ms} ms cannot be formatted as '${this.#pattern}': ${errorMessageOf(error)}`);
    }
  }

  parse(text: string, zone = "UTC"): number {
    return this.#parse(text, zone, false);
  }

  parsePrefix(text: string): number {
    return this.#parse(text, "UTC", true);
  }

  #parse(text: string, zone: string, ignoresRest: boolean): number {
    if (this.#weekLetter !== null)
      throw new ValueError(
        `'${this.#pattern}' has the week-based letter ${this.#weekLetter}, which cannot be parsed; use yyyy, MM and dd`,
      );
    this.#zone = timeZone(zone);
    try {
      const parsed = this.#formatter.parse(ignoresRest ? this.#prefixOf(text) : text) as TemporalAccessor;
      const localMs = dateOf(parsed).toEpochDay() * DAY_MS + millisecondOfDay(parsed);
      if (!parsed.isSupported(ChronoField.OFFSET_SECONDS)) return checkInstant(instantOf(localMs, this.#zone));
      return checkInstant(localMs - parsed.get(ChronoField.OFFSET_SECONDS) * 1_000);
    } catch {
      const isPadded = / {2}\d/.test(text) && !this.#pattern.includes("[ ]");
      const fix = isPadded ? "; write [ ] for a space that pads a number, as in 'MMM [ ]d'" : "";
      throw new ValueError(`'${abbreviate(text)}' is not a valid date or time in the pattern '${this.#pattern}'${fix}`);
    }
  }

  #prefixOf(text: string): string {
    const position = new ParsePosition(0);
    this.#formatter.parseUnresolved(text, position);
    return text.slice(0, position.getIndex());
  }

  #ownField(letter: string, width: number): PrinterParser | null {
    if (letter === "z" || letter === "V") {
      const style = width >= 4 ? "long" : "short";
      const instantMs = (temporal: TemporalAccessor) => Instant.from(temporal).toEpochMilli();
      return printerOf(
        (temporal) => (letter === "V" ? this.#zone.id : this.#zone.name(instantMs(temporal), style)),
        (_context, text, position) => {
          ZONE.lastIndex = position;
          const id = ZONE.exec(text)?.[0];
          if (id === undefined) return ~position;
          this.#zone = timeZone(id);
          return position + id.length;
        },
      );
    }
    if (WEEK_LETTERS.includes(letter) && !("ec".includes(letter) && width >= 3)) this.#weekLetter = letter;
    return textField(letter, width);
  }
}

function fieldOf(parsed: TemporalAccessor, field: ChronoField): number | undefined {
  return parsed.isSupported(field) ? parsed.getLong(field) : undefined;
}

function dateOf(parsed: TemporalAccessor): LocalDate {
  const complete = parsed.query(TemporalQueries.localDate());
  if (complete !== null) return complete;
  const year = fieldOf(parsed, ChronoField.YEAR) ?? 1970;
  const dayOfYear = fieldOf(parsed, ChronoField.DAY_OF_YEAR);
  if (dayOfYear !== undefined) return LocalDate.ofYearDay(year, dayOfYear);
  return LocalDate.of(
    year,
    fieldOf(parsed, ChronoField.MONTH_OF_YEAR) ?? 1,
    fieldOf(parsed, ChronoField.DAY_OF_MONTH) ?? 1,
  );
}

function millisecondOfDay(parsed: TemporalAccessor): number {
  const complete = parsed.query(TemporalQueries.localTime());
  if (complete !== null) return complete.get(ChronoField.MILLI_OF_DAY);
  const part = (field: ChronoField) => fieldOf(parsed, field) ?? 0;
  const hours =
    fieldOf(parsed, ChronoField.HOUR_OF_DAY) ?? part(ChronoField.HOUR_OF_AMPM) + 12 * part(ChronoField.AMPM_OF_DAY);
  const seconds = (hours * 60 + part(ChronoField.MINUTE_OF_HOUR)) * 60 + part(ChronoField.SECOND_OF_MINUTE);
  return seconds * 1_000 + Math.floor(part(ChronoField.NANO_OF_SECOND) / 1e6);
}
