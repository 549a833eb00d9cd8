/** Timestamps that a database stores without a time zone, read in the zone of `db.timezone`. */
import { DATE_MAX_MS, instantOf, type ZoneRules, zoneRulesOf } from "@vitrine/formats/time-zone";
import type { SqlValue } from "./database.ts";
import { floorDivide, parseTimestamp } from "./value-text.ts";

/** As seconds this is the year 5138, and as milliseconds 1973. */
const EPOCH_SECONDS_MAX = 100_000_000_000n;

const zones = new Map<string, ZoneRules>();
const rulesOf = (zone: string) => zones.getOrInsertComputed(zone, zoneRulesOf);

/** Limited to the range of `Date`, beyond which a number would lose digits and offsets no longer change. */
const millisecondsOf = (us: bigint) => Math.max(-DATE_MAX_MS, Math.min(Number(floorDivide(us, 1000n)), DATE_MAX_MS));

export function timeZoneProblem(zone: string): string | null {
  try {
    rulesOf(zone);
    return null;
  } catch {
    return "not a time zone; use a name such as UTC or Europe/Paris";
  }
}

/** How far the zone's clocks are ahead of UTC at this instant. */
export function zoneOffsetUs(epochUs: bigint, zone: string): bigint {
  return BigInt(rulesOf(zone).offsetMs(millisecondsOf(epochUs))) * 1000n;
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
  if (hasOffset || zone === "UTC") return local;
  const localMs = millisecondsOf(local);
  return local + BigInt(instantOf(localMs, rulesOf(zone)) - localMs) * 1000n;
}
