/**
 * The pattern letters that js-joda leaves to its locale plugin, whose data would add megabytes: English names, US weeks
 * and zone names. They implement the interface of js-joda's own printer-parsers.
 */
import { ChronoField, DayOfWeek, LocalDate, Month, type TemporalAccessor } from "@js-joda/core";

export interface PrinterParser {
  print(context: { temporal(): TemporalAccessor }, out: { append(text: string): void }): boolean;
  /** Returns the position after the field, or the complement of `position` if the text does not match. */
  parse(context: ParseContext, text: string, position: number): number;
}

interface ParseContext {
  setParsedField(field: ChronoField, value: number, errorPosition: number, successPosition: number): number;
}

const titleCase = (constant: Month | DayOfWeek) => constant.name()[0]! + constant.name().slice(1).toLowerCase();
const MONTHS = Month.values().map(titleCase);
const DAYS = DayOfWeek.values().map(titleCase);

export function printerOf(print: (temporal: TemporalAccessor) => string, parse: PrinterParser["parse"]): PrinterParser {
  return {
    print(context, out) {
      out.append(print(context.temporal()));
      return true;
    },
    parse,
  };
}

function named(field: ChronoField, first: number, names: readonly string[]): PrinterParser {
  return printerOf(
    (temporal) => names[temporal.get(field) - first]!,
    (context, text, position) => {
      const index = names.findIndex(
        (name) => text.slice(position, position + name.length).toLowerCase() === name.toLowerCase(),
      );
      return index < 0
        ? ~position
        : context.setParsedField(field, first + index, position, position + names[index]!.length);
    },
  );
}

/** A US week starts on Sunday, and belongs to the year of its Saturday. */
function saturdayOf(temporal: TemporalAccessor): LocalDate {
  const date = LocalDate.from(temporal);
  return date.plusDays(6 - (date.dayOfWeek().value() % 7));
}

export const WEEK_LETTERS = "YwWec";

/** Null if js-joda has the field. */
export function textField(letter: string, width: number): PrinterParser | null {
  const inStyle = (names: readonly string[]) =>
    names.map((name) => (width === 4 ? name : name.slice(0, width === 5 ? 1 : 3)));
  const number = (of: (temporal: TemporalAccessor) => number) =>
    printerOf(
      (temporal) => String(of(temporal)).padStart(width, "0"),
      (_context, _text, position) => ~position,
    );
  if (letter === "a") return named(ChronoField.AMPM_OF_DAY, 0, ["AM", "PM"]);
  if (letter === "G")
    return named(ChronoField.ERA, 0, width === 4 ? ["Before Christ", "Anno Domini"] : inStyle(["BC", "AD"]));
  if ("ML".includes(letter) && width >= 3) return named(ChronoField.MONTH_OF_YEAR, 1, inStyle(MONTHS));
  if (letter === "E" || ("ec".includes(letter) && width >= 3)) return named(ChronoField.DAY_OF_WEEK, 1, inStyle(DAYS));
  if (letter === "Y") return number((temporal) => saturdayOf(temporal).year() % (width === 2 ? 100 : Infinity));
  if (letter === "w") return number((temporal) => Math.ceil(saturdayOf(temporal).dayOfYear() / 7));
  const weekday = (temporal: TemporalAccessor) => temporal.get(ChronoField.DAY_OF_WEEK) % 7;
  if (letter === "W")
    return number((temporal) => Math.ceil((temporal.get(ChronoField.DAY_OF_MONTH) + 6 - weekday(temporal)) / 7));
  return "ec".includes(letter) ? number((temporal) => weekday(temporal) + 1) : null;
}
