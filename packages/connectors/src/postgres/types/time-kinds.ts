/** Dates, times and intervals in each `time.precision.mode`, from ISO output in UTC. */
import { DATE, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { epochDayOf } from "@vitrine/formats/epoch-days";
import type { PostgresSourceConfig } from "../settings.ts";
import { UnrepresentableValue, type ValueKind, int64, logical } from "./value-kind.ts";

type TimeMode = PostgresSourceConfig["time.precision.mode"];

const DAY_US = 86_400_000_000;
/** What Debezium sends for `infinity` and `-infinity`, in milliseconds or microseconds alike. */
const INFINITY = 9_223_372_036_825_200_000n;
const NEGATIVE_INFINITY = -9_223_372_036_832_400_000n;
/** Debezium counts a month of an interval as 365.25 / 12 days. */
const MONTH_US = 2_629_800_000_000n;

const connect = (type: Schema["type"], name: string): Schema => ({ type, name, version: 1 });
const isInfinite = (text: string) => text.endsWith("infinity");
const hasMillisecondPrecision = (typeModifier: number) => typeModifier >= 0 && typeModifier <= 3;

export function dateKind(mode: TimeMode): ValueKind {
  if (mode === "isostring")
    return {
      schema: logical("string", "time.IsoDate"),
      read: (text) => (isInfinite(text) ? text : `${isoDate(parse(text))}Z`),
      zero: "1970-01-01Z",
    };
  return {
    schema: mode === "connect" ? connect("int32", DATE) : logical("int32", "time.Date"),
    read: (text) => (text === "infinity" ? 2 ** 31 - 1 : text === "-infinity" ? -(2 ** 31) : epochDay(parse(text))),
    zero: 0,
  };
}

export function timeKind(typeModifier: number, mode: TimeMode): ValueKind {
  if (mode === "isostring")
    return { schema: logical("string", "time.IsoTime"), read: (text) => `${text}Z`, zero: "00:00:00Z" };
  if (mode !== "connect" && !(mode === "adaptive" && hasMillisecondPrecision(typeModifier)))
    return { schema: logical("int64", "time.MicroTime"), read: timeUs, zero: 0 };
  return {
    schema: mode === "connect" ? connect("int32", TIME) : logical("int32", "time.Time"),
    read: (text) => Math.floor(timeUs(text) / 1000),
    zero: 0,
  };
}

export function timestampKind(typeModifier: number, mode: TimeMode): ValueKind {
  if (mode === "isostring") return { ...zonedTimestampKind(0), schema: logical("string", "time.IsoTimestamp") };
  const isMicros = mode === "microseconds" || (mode !== "connect" && !hasMillisecondPrecision(typeModifier));
  const unitUs = isMicros ? 1 : 1000;
  const name = isMicros ? "time.MicroTimestamp" : "time.Timestamp";
  return {
    schema: mode === "connect" ? connect("int64", TIMESTAMP) : logical("int64", name),
    read(text) {
      if (isInfinite(text)) return int64((text === "infinity" ? INFINITY : NEGATIVE_INFINITY) / BigInt(unitUs));
      const parts = parse(text);
      const value = BigInt(epochDay(parts)) * BigInt(DAY_US / unitUs) + BigInt(Math.floor(timeUs(parts.time) / unitUs));
      if (value * BigInt(unitUs) === INFINITY) throw new UnrepresentableValue("its number stands for infinity");
      return int64(value);
    },
    zero: 0,
  };
}

/** The fraction has at least the column's precision. */
export function zonedTimestampKind(typeModifier: number): ValueKind {
  const digits = typeModifier < 0 ? 6 : typeModifier;
  return {
    schema: logical("string", "time.ZonedTimestamp"),
    read(text) {
      if (isInfinite(text)) return text;
      const parts = parse(text);
      const fraction = parts.time.slice(9).padEnd(digits, "0");
      return `${isoDate(parts)}T${parts.time.slice(0, 8)}${fraction === "" ? "" : "."}${fraction}Z`;
    },
    zero: "1970-01-01T00:00:00Z",
  };
}

export const ZONED_TIME: ValueKind = {
  schema: logical("string", "time.ZonedTime"),
  read(text) {
    if (text === "24:00:00+00") return "24:00:00Z";
    const [, time = "", fraction = "", sign, offset = ""] = /^([\d:]+)(\.\d+)?([+-])(.+)$/.exec(text) ?? [];
    const utcUs = timeUs(time) + (sign === "+" ? -1 : 1) * timeUs(offset);
    return `${new Date(utcUs / 1000).toISOString().slice(11, 19)}${fraction}Z`;
  },
  isAltered: (text) => !text.endsWith("+00"),
  zero: "00:00:00Z",
};

const INTERVAL = /^P(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?[\d.]+)S)?)?$/;

export function intervalKind(mode: PostgresSourceConfig["interval.handling.mode"]): ValueKind {
  const parts = (text: string) => {
    const match = INTERVAL.exec(text);
    if (match === null) throw new UnrepresentableValue("it is not a finite interval");
    const [, years = "0", months = "0", days = "0", hours = "0", minutes = "0", seconds = "0"] = match;
    return { years, months, days, hours, minutes, seconds };
  };
  if (mode === "string")
    return {
      schema: logical("string", "time.Interval"),
      read(text) {
        const { years, months, days, hours, minutes, seconds } = parts(text);
        return `P${years}Y${months}M${days}DT${hours}H${minutes}M${seconds}S`;
      },
      zero: "P0Y0M0DT0H0M0S",
    };
  return {
    schema: logical("int64", "time.MicroDuration"),
    read(text) {
      const { years, months, days, hours, minutes, seconds } = parts(text);
      const allMinutes = (BigInt(days) * 24n + BigInt(hours)) * 60n + BigInt(minutes);
      const secondsUs = BigInt(Math.round(Number(seconds) * 1e6));
      return int64((BigInt(years) * 12n + BigInt(months)) * MONTH_US + allMinutes * 60_000_000n + secondsUs);
    },
    // Months and days have no fixed length.
    isAltered: (text) => !text.startsWith("PT"),
    zero: 0,
  };
}

/** `HH[:MM[:SS[.ffffff]]]` */
function timeUs(text: string): number {
  const [hours = "0", minutes = "0", seconds = "0"] = text.split(":");
  return (Number(hours) * 60 + Number(minutes)) * 60_000_000 + Math.round(Number(seconds) * 1e6);
}

interface DateTime {
  /** 1 BC is the year 0. */
  readonly year: number;
  readonly month: string;
  readonly day: string;
  readonly time: string;
}

function parse(text: string): DateTime {
  const match = /^(\d+)-(\d\d)-(\d\d)(?: ([\d:.]+)(?:\+00)?)?( BC)?$/.exec(text);
  if (match === null) throw new UnrepresentableValue("it is not an ISO date in UTC");
  const [, year, month = "", day = "", time = "00:00:00", era] = match;
  return { year: era === undefined ? Number(year) : 1 - Number(year), month, day, time };
}

const epochDay = ({ year, month, day }: DateTime) => epochDayOf(year, Number(month), Number(day));

function isoDate({ year, month, day }: DateTime): string {
  const sign = year < 0 ? "-" : year > 9999 ? "+" : "";
  return `${sign}${String(Math.abs(year)).padStart(4, "0")}-${month}-${day}`;
}
