/** Timestamps that a database stores without a time zone, read in the zone of `db.timezone`. */
import type { SqlValue } from "./database.ts";
import { floorDivide, parseTimestamp } from "./value-text.ts";

const DAY_US = 86_400_000_000n;
const DATE_MAX_MS = 8.64e15;
/** As seconds this is the year 5138, and as milliseconds 1973. */
const EPOCH_SECONDS_MAX = 100_000_000_000n;

const formats = new Map<string, Intl.DateTimeFormat>();

function formatOf(timeZone: string): Intl.DateTimeFormat {
  if (!formats.has(timeZone))
    formats.set(timeZone, new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" }));
  return formats.get(timeZone)!;
}

export function timeZoneProblem(zone: string): string | null {
  try {
    formatOf(zone);
    return null;
  } catch {
    return "not a time zone; use a name such as UTC or Europe/Paris";
  }
}

/** How far the zone's clocks are ahead of UTC at this instant. */
export function zoneOffsetUs(epochUs: bigint, zone: string): bigint {
  if (zone === "UTC") return 0n;
  const epochMs = Math.min(Number(floorDivide(epochUs, 1000n)), DATE_MAX_MS);
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /GMT([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(formatOf(zone).format(epochMs)) ?? [];
  const total = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
  return BigInt(sign === "-" ? -total : total) * 1_000_000n;
}

/**
 * Microseconds since 1970. SQLite has no timestamp type, so applications store text, seconds or milliseconds. A local
 * time that occurs twice is the earlier instant.
 */
export function epochUsOf(value: Exclude<SqlValue, null>, zone: string): bigint {
  if (typeof value === "bigint") return value * (value < EPOCH_SECONDS_MAX ? 1_000_000n : 1_000n);
  const parsed = typeof value === "string" ? parseTimestamp(value) : null;
  if (parsed === null) throw new Error(`${String(value).slice(0, 60)} is not a finite ISO 8601 or epoch timestamp`);
  const { microseconds: local, hasOffset } = parsed;
  if (hasOffset) return local;
  const [before, after] = [zoneOffsetUs(local - DAY_US, zone), zoneOffsetUs(local + DAY_US, zone)];
  const fits = (offset: bigint) => zoneOffsetUs(local - offset, zone) === offset;
  return local - (before === after || fits(before) || !fits(after) ? before : after);
}
