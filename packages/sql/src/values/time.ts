/** ISO 8601 text of DATE, TIME and TIMESTAMP values. The parsers throw a `ValueError`. */
import { isoDateText } from "@vitrine/formats/epoch-days";
import type { SqlType } from "../language/types.ts";
import { invalidText } from "./invalid-value.ts";

/** The difference of two times, and an undeclared field whose sample has only dates. Both are compared by identity. */
export const DURATION: SqlType = { kind: "BIGINT" };
export const DATE_TEXT: SqlType = { kind: "STRING" };
/** Computed from a DURATION. Other databases do not carry its hours into days, so its fields are unknown. */
export const COMPUTED_DURATION: SqlType = { kind: "BIGINT" };

export const isDateText = (value: unknown): boolean => typeof value === "string" && /^\d{4}-\d\d-\d\d$/.test(value);

export const DAY_MS = 86_400_000;

const DATE = String.raw`(\d{4}|[+-]\d{4,6})(?:-(\d\d)(?:-(\d\d))?)?`;
const TIME = String.raw`(\d\d)(?::(\d\d)(?::(\d\d)(?:\.(\d{0,9}))?)?)?`;
const DATE_PATTERN = new RegExp(`^${DATE}$`);
const TIME_PATTERN = new RegExp(`^${TIME}$`);
const TIMESTAMP_PATTERN = new RegExp(String.raw`^${DATE}(?:[T ](?:${TIME} ?(?:Z|([+-])(\d\d)(?::?(\d\d))?)?)?)?$`, "i");

/** NaN if the day does not exist. */
function daysOf(year: string | undefined, month = "1", day = "1"): number {
  const date = new Date(0);
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day));
  return date.getUTCMonth() === Number(month) - 1 ? date.getTime() / DAY_MS : Number.NaN;
}

/** NaN if the time does not exist. Digits beyond milliseconds are dropped. */
function millisecondsOf(hours = "0", minutes = "0", seconds = "0", fraction = ""): number {
  if (Number(hours) > 23 || Number(minutes) > 59 || Number(seconds) > 59) return Number.NaN;
  const wholeSeconds = (Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds);
  return wholeSeconds * 1_000 + Number(fraction.slice(0, 3).padEnd(3, "0"));
}

export function parseDate(text: string): number {
  const parts = DATE_PATTERN.exec(text);
  const days = parts === null ? Number.NaN : daysOf(parts[1], parts[2], parts[3]);
  if (Number.isNaN(days)) throw invalidText(text, "DATE", "yyyy-MM-dd");
  return days;
}

export function parseTime(text: string): number {
  const parts = TIME_PATTERN.exec(text);
  const ms = parts === null ? Number.NaN : millisecondsOf(parts[1], parts[2], parts[3], parts[4]);
  if (Number.isNaN(ms)) throw invalidText(text, "TIME", "HH:mm:ss");
  return ms;
}

/** Omitted trailing parts are the first month, day, hour and so on. Without an offset, the text is in UTC. */
export function timestampOrNaN(text: string): number {
  const parts = TIMESTAMP_PATTERN.exec(text);
  if (parts === null) return Number.NaN;
  const [, year, month, day, hours, minutes, seconds, fraction, sign, offsetHours, offsetMinutes] = parts;
  const offsetMs = millisecondsOf(offsetHours, offsetMinutes) * (sign === "-" ? -1 : 1);
  return daysOf(year, month, day) * DAY_MS + millisecondsOf(hours, minutes, seconds, fraction) - offsetMs;
}

export function parseTimestamp(text: string): number {
  const ms = timestampOrNaN(text);
  if (!Number.isNaN(ms)) return ms;
  throw invalidText(text, "TIMESTAMP", "yyyy-MM-ddTHH:mm:ss.SSS, optionally with an offset such as +02:00");
}

export function timeOfTimestamp(ms: number): number {
  return ((ms % DAY_MS) + DAY_MS) % DAY_MS;
}

export function dateOfTimestamp(ms: number): number {
  return (ms - timeOfTimestamp(ms)) / DAY_MS;
}

const pad = (value: number, digits: number): string => String(value).padStart(digits, "0");

function formatSeconds(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  return `${pad(Math.floor(seconds / 3_600), 2)}:${pad(Math.floor(seconds / 60) % 60, 2)}:${pad(seconds % 60, 2)}`;
}

export function formatTime(ms: number): string {
  return ms % 1_000 === 0 ? formatSeconds(ms) : `${formatSeconds(ms)}.${pad(ms % 1_000, 3)}`;
}

export function formatTimestamp(ms: number): string {
  const time = timeOfTimestamp(ms);
  return `${isoDateText(dateOfTimestamp(ms))}T${formatSeconds(time)}.${pad(time % 1_000, 3)}`;
}
