/**
 * The dates and times of Kafka Connect and Debezium, which count days or fractions of a second, as ISO 8601 text and
 * back. No digit is lost, and no text has a zone. It uses no Node API.
 */
import { epochDayOf, isoDateText } from "./epoch-days.ts";

export interface LogicalTime {
  /** `2024-03-15`, `10:00:00.5`, `-0043-03-15T10:00:00` or `infinity`. Each count has one text. */
  readonly textOf: (count: number | bigint) => string;
  /** Null if the text has another form, or more digits than the unit. A trailing `Z` is ignored. */
  readonly countOf: (text: string) => bigint | null;
}

const DAY_SECONDS = 86_400;
const DATE = /^(\d{4}|[+-]\d{4,9})-(\d\d)-(\d\d)$/;
const TIME = /^(-?)(\d{2,13}):([0-5]\d):([0-5]\d)(?:\.(\d{1,9}))?$/;

const two = (number: number) => (number < 10 ? `0${number}` : String(number));

function daysOf(text: string): bigint | null {
  const [, year, month, day] = DATE.exec(text) ?? [];
  const days = epochDayOf(Number(year), Number(month), Number(day));
  return Number.isNaN(days) ? null : BigInt(days);
}

/** Whole seconds, rounded down, and the remaining units. Most counts need no bigint arithmetic, which is slow. */
function split(count: number | bigint, digits: number): [seconds: number, units: number] {
  const unit = 10 ** digits;
  const [seconds, units] =
    typeof count === "number" && Number.isSafeInteger(count)
      ? [(count - (count % unit)) / unit, count % unit]
      : [Number(BigInt(count) / BigInt(unit)), Number(BigInt(count) % BigInt(unit))];
  return units < 0 ? [seconds - 1, units + unit] : [seconds, units];
}

/** The hours are not limited to a day, because PostgreSQL has 24:00:00 and MySQL 838:59:59. */
function clockText(seconds: number, units: number, digits: number): string {
  const clock = `${two(Math.floor(seconds / 3_600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
  return units === 0 ? clock : `${clock}.${String(units).padStart(digits, "0").replace(/0+$/, "")}`;
}

function clockCount(text: string, digits: number): bigint | null {
  const [, sign, hours, minutes, seconds, fraction = ""] = TIME.exec(text) ?? [];
  if (hours === undefined || /[1-9]/.test(fraction.slice(digits))) return null;
  const whole = BigInt(hours) * 3_600n + BigInt(Number(minutes) * 60 + Number(seconds));
  return BigInt(`${sign}${whole}${fraction.slice(0, digits).padEnd(digits, "0")}`);
}

function time(digits: number): LogicalTime {
  return {
    textOf: (count) => (count < 0 ? "-" : "") + clockText(...split(count < 0 ? -count : count, digits), digits),
    countOf: (text) => clockCount(text.replace(/Z$/, ""), digits),
  };
}

function timestamp(digits: number): LogicalTime {
  return {
    textOf(count) {
      const [seconds, units] = split(count, digits);
      const days = Math.floor(seconds / DAY_SECONDS);
      return `${isoDateText(days)}T${clockText(seconds - days * DAY_SECONDS, units, digits)}`;
    },
    countOf(text) {
      const [, date = "", clock = ""] = /^([^T]+)T((?:[01]\d|2[0-3]):[\d:.]+)Z?$/.exec(text) ?? [];
      const [days, units] = [daysOf(date), clockCount(clock, digits)];
      return days === null || units === null ? null : days * BigInt(DAY_SECONDS * 10 ** digits) + units;
    },
  };
}

type Infinities = readonly [positive: bigint, negative: bigint];

/** Each pair of counts stands for PostgreSQL's `infinity` and `-infinity`. The first is the one that Vitrine writes. */
function withInfinities(finite: LogicalTime, ...pairs: readonly [Infinities, ...Infinities[]]): LogicalTime {
  const texts = new Map(pairs.flat().map((count, at) => [count, at % 2 === 0 ? "infinity" : "-infinity"]));
  const rounded = new Set([...texts.keys()].map(Number));
  const [positive, negative] = pairs[0];
  return {
    textOf: (count) => (rounded.has(Number(count)) ? texts.get(BigInt(count)) : undefined) ?? finite.textOf(count),
    countOf: (text) => (text === "infinity" ? positive : text === "-infinity" ? negative : finite.countOf(text)),
  };
}

const DAYS: LogicalTime = {
  textOf: (count) => isoDateText(Number(count)),
  countOf: (text) => daysOf(text.replace(/Z$/, "")),
};
/** Debezium may or may not scale these microseconds to milliseconds. */
const INFINITE: Infinities = [9_223_372_036_825_200_000n, -9_223_372_036_832_400_000n];

/** By the last part of the schema name, which is also the label in a type header. */
export const LOGICAL_TIMES: ReadonlyMap<string, LogicalTime> = new Map([
  ["Date", withInfinities(DAYS, [2n ** 31n - 1n, -(2n ** 31n)], [-622_191_234n, -625_821_272n])],
  ["Time", time(3)],
  ["MicroTime", time(6)],
  ["NanoTime", time(9)],
  ["Timestamp", withInfinities(timestamp(3), [INFINITE[0] / 1_000n, INFINITE[1] / 1_000n], INFINITE)],
  ["MicroTimestamp", withInfinities(timestamp(6), INFINITE)],
  ["NanoTimestamp", withInfinities(timestamp(9), INFINITE)],
]);
