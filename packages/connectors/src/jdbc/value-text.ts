/** Connect's encodings of decimals, dates and times as SQL literals, and back, without losing a digit. */
import { formatDecimal, normalizeDecimal, truncateToScale } from "@vitrine/formats/decimal";
import { unscaledOf } from "@vitrine/formats/decimal-bytes";
import { dateOfEpochDay, epochDayOf } from "@vitrine/formats/epoch-days";

const DAY_SECONDS = 86_400n;

const two = (number: number | bigint) => String(number).padStart(2, "0");

export const floorDivide = (value: bigint, divisor: bigint) => value / divisor - (value % divisor < 0n ? 1n : 0n);

/** `bytes` is a big-endian two's complement integer. */
export function decimalText(bytes: Uint8Array, scale: number): string {
  const decimal = { unscaled: unscaledOf(bytes), scale };
  return scale < 0 ? String(truncateToScale(decimal, 0)) : formatDecimal(decimal);
}

export function isSameNumber(one: string, other: string): boolean {
  const [a, b] = [normalizeDecimal(one), normalizeDecimal(other)];
  return a?.sign === b?.sign && a?.digits === b?.digits && a?.exponent === b?.exponent;
}

/** The shortest decimal that identifies a 32-bit float: 0.1 instead of 0.10000000149011612. */
export function shortestFloat32(value: number): number {
  if (value === 0 || !Number.isFinite(value)) return value;
  for (let digits = 1; digits < 10; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === Math.fround(value)) return short;
  }
  return value;
}

/** `2026-01-31`, with `time` appended before the era, as in `0044-03-15 12:00:00 BC`. */
export function dateText(epochDays: number, time = ""): string {
  const { year, month, day } = dateOfEpochDay(epochDays);
  const yearText = String(year > 0 ? year : 1 - year).padStart(4, "0");
  return `${yearText}-${two(month)}-${two(day)}${time}${year > 0 ? "" : " BC"}`;
}

/** `12:30:00.123456`, with nine digits only if they are needed. Hours are not limited to a day. */
export function timeText(nanoseconds: bigint): string {
  if (nanoseconds < 0n) return `-${timeText(-nanoseconds)}`;
  const seconds = nanoseconds / 1_000_000_000n;
  const fraction = String(nanoseconds % 1_000_000_000n).padStart(9, "0");
  const digits = fraction.endsWith("000") ? fraction.slice(0, 6) : fraction;
  return `${two(seconds / 3600n)}:${two((seconds / 60n) % 60n)}:${two(seconds % 60n)}.${digits}`;
}

/** `2026-01-31 12:30:00.123456`, in UTC. */
export function timestampText(epochNanoseconds: bigint, offset = ""): string {
  const dayNs = DAY_SECONDS * 1_000_000_000n;
  const days = floorDivide(epochNanoseconds, dayNs);
  return dateText(Number(days), ` ${timeText(epochNanoseconds - days * dayNs)}${offset}`);
}

/** Microseconds since midnight; null: the text is not a time of day. */
export function parseTimeUs(text: string): bigint | null {
  const [, hours, minutes = "0", seconds = "0", fraction = ""] =
    /^(\d\d):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,6})0*)?)?$/.exec(text) ?? [];
  if (hours === undefined) return null;
  const whole = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
  const microseconds = BigInt(whole * 1_000_000 + Number(fraction.padEnd(6, "0")));
  // PostgreSQL's last time of day is 24:00:00.
  return microseconds <= DAY_SECONDS * 1_000_000n ? microseconds : null;
}

export interface ParsedTimestamp {
  /** Since 1970. A text without an offset is read as UTC. */
  readonly microseconds: bigint;
  readonly hasOffset: boolean;
}

const TIMESTAMP = /^(\d{4,7})-(\d\d)-(\d\d)(?:[ T]([\d:.]+) ?(Z|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?)?( BC)?$/;

/** Reads a date or timestamp as PostgreSQL and SQLite write it; null: it is neither. */
export function parseTimestamp(text: string): ParsedTimestamp | null {
  const [, yearText, month, day, time = "00:00", offset, era] = TIMESTAMP.exec(text) ?? [];
  const timeUs = parseTimeUs(time);
  if (yearText === undefined || timeUs === null) return null;
  const year = era === undefined ? Number(yearText) : 1 - Number(yearText);
  const days = epochDayOf(year, Number(month), Number(day));
  if (Number.isNaN(days)) return null;
  const digits = (offset ?? "").replaceAll(/\D/g, "").padEnd(4, "0");
  const minutes = (Number(digits.slice(0, 2)) * 60 + Number(digits.slice(2))) * (offset?.startsWith("-") ? -1 : 1);
  const seconds = BigInt(days) * DAY_SECONDS - BigInt(minutes * 60);
  return { microseconds: seconds * 1_000_000n + timeUs, hasOffset: offset !== undefined };
}
