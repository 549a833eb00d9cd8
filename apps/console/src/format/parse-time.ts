/** Parses typed times, in the console's display time zone. */
import { parseDuration } from "./quantities.ts";
import { formatDateTime, formatDuration, type TimeZoneChoice } from "./time.ts";

export interface TimeContext {
  /** Applies to times without an explicit zone. */
  readonly zone: TimeZoneChoice;
  readonly nowMs: number;
}

export const TIME_EXAMPLES = "15:27, yesterday 9:00, 2 h ago, 2026-11-21 09:00";

const CLOCK = /^(\d{1,2}):(\d{2})(?::(\d{2})(?:\.(\d{1,3}))?)?$/;
const DATE = /^(\d{4})-(\d{2})-(\d{2})(?:[t ]+(.+?))?$/;
const ZONE = /(z|[+-]\d{2}:?\d{2})$/;

/**
 * Parses `15:27` (its most recent occurrence), `today 9:00`, `yesterday 9:00`, `2 h ago`, `2026-11-21`, `2026-11-21
 * 09:00`, ISO 8601 with a zone, `now`, or epoch seconds or milliseconds. Returns null for anything else.
 */
export function parseTime(text: string, { zone, nowMs }: TimeContext): number | null {
  const wanted = text.trim().toLowerCase();
  if (wanted === "now") return nowMs;
  if (/^\d{10}$/.test(wanted)) return Number(wanted) * 1_000;
  if (/^\d{13}$/.test(wanted)) return Number(wanted);
  const ago = /^(.+?)\s+ago$/.exec(wanted);
  if (ago) {
    const ms = parseDuration(ago[1]!);
    return ms === null || ms < 0 ? null : nowMs - ms;
  }
  const [year, month, day] = dayOf(nowMs, zone);
  const named = /^(today|yesterday)(?:\s+(?:at\s+)?(.+))?$/.exec(wanted);
  if (named) return toEpochMs({ year, month, day: named[1] === "today" ? day : day - 1 }, named[2] ?? "0:00", zone);
  if (CLOCK.test(wanted)) {
    const today = toEpochMs({ year, month, day }, wanted, zone);
    return today !== null && today > nowMs ? toEpochMs({ year, month, day: day - 1 }, wanted, zone) : today;
  }
  const date = DATE.exec(wanted);
  if (!date) return null;
  const written = { year: Number(date[1]), month: Number(date[2]), day: Number(date[3]) };
  if (!isDay(written)) return null;
  const clock = date[4] ?? "0:00";
  if (!ZONE.test(clock)) return toEpochMs(written, clock, zone);
  const utcMs = toEpochMs(written, clock.replace(ZONE, ""), "UTC");
  return utcMs === null ? null : utcMs - parseOffsetMs(ZONE.exec(clock)![1]!);
}

/** For example, `2026-11-21 09:00:00 UTC, 2 d 4 h ago`. */
export function describeTime(timestampMs: number, { zone, nowMs }: TimeContext): string {
  const apart = formatDuration(Math.abs(nowMs - timestampMs));
  const shown = formatDateTime(timestampMs, zone).slice(0, 19);
  return `${shown}${zone === "local" ? "" : ` ${zone}`}, ${timestampMs > nowMs ? `in ${apart}` : `${apart} ago`}`;
}

interface Day {
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

function isDay({ year, month, day }: Day): boolean {
  const created = new Date(Date.UTC(year, month - 1, day));
  return created.getUTCMonth() === month - 1 && created.getUTCDate() === day;
}

/** `day` can be outside the month: 0 is the last day of the previous month. */
function toEpochMs({ year, month, day }: Day, clock: string, zone: TimeZoneChoice): number | null {
  const match = CLOCK.exec(clock);
  if (!match) return null;
  const [hour, minute, second] = [Number(match[1]), Number(match[2]), Number(match[3] ?? 0)];
  if (hour > 23 || minute > 59 || second > 59) return null;
  const asUtcMs = Date.UTC(year, month - 1, day, hour, minute, second, Number((match[4] ?? "0").padEnd(3, "0")));
  // Two passes, because a daylight saving change can fall between the estimate and the result.
  return asUtcMs - zoneOffsetMs(asUtcMs - zoneOffsetMs(asUtcMs, zone), zone);
}

function dayOf(timestampMs: number, zone: TimeZoneChoice): [year: number, month: number, day: number] {
  const local = new Date(timestampMs + zoneOffsetMs(timestampMs, zone));
  return [local.getUTCFullYear(), local.getUTCMonth() + 1, local.getUTCDate()];
}

/** The zone's UTC offset at the given time. */
function zoneOffsetMs(timestampMs: number, zone: TimeZoneChoice): number {
  if (zone === "UTC") return 0;
  if (zone === "local") return -new Date(timestampMs).getTimezoneOffset() * 60_000;
  const shown = formatDateTime(timestampMs, zone).replace(" ", "T");
  return Date.parse(`${shown}Z`) - timestampMs;
}

function parseOffsetMs(offset: string): number {
  if (offset === "z") return 0;
  const minutes = Number(offset.slice(1, 3)) * 60 + Number(offset.slice(-2));
  return (offset.startsWith("-") ? -1 : 1) * minutes * 60_000;
}
