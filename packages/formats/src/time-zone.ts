/** Time zone offsets for SQL, streams and connectors. It uses `Temporal`, so browser code must not import it. */

export interface ZoneRules {
  /** Local time minus UTC. */
  offsetMs(instantMs: number): number;
}

const DAY_MS = 86_400_000;
/** The range of `Date` and `Temporal`. An instant beyond it gets the offset at the nearer end. */
export const DATE_MAX_MS = 8.64e15;
const CACHED_DAYS_MAX = 4_096;

/** Throws a `RangeError` if Node does not know the zone. */
export function zoneRulesOf(timeZone: string): ZoneRules {
  const exactOffsetMs = offsetLookupOf(timeZone);
  const lookUp = (ms: number) => exactOffsetMs(Math.max(-DATE_MAX_MS, Math.min(Math.floor(ms), DATE_MAX_MS)));
  // A lookup takes microseconds, and a UTC day that starts and ends with the same offset has no other.
  const midnights = new Map<number, number>();
  const atMidnight = (day: number) => lookUp(day * DAY_MS);
  return {
    offsetMs(instantMs) {
      if (midnights.size >= CACHED_DAYS_MAX) midnights.clear();
      const day = Math.floor(instantMs / DAY_MS);
      const offsetMs = midnights.getOrInsertComputed(day, atMidnight);
      return offsetMs === midnights.getOrInsertComputed(day + 1, atMidnight) ? offsetMs : lookUp(instantMs);
    },
  };
}

function offsetLookupOf(timeZone: string): (instantMs: number) => number {
  // Temporal accepts only IANA names. Intl also accepts Java's, and resolves one such as JST to Asia/Tokyo.
  const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "shortOffset" });
  const id = format.resolvedOptions().timeZone;
  // Java's SystemV zones have no IANA name. Their offsets are whole hours, printed as in "1/8/2027, GMT-5".
  if (id.startsWith("SystemV/")) return (ms) => Number(format.format(ms).split("GMT")[1]) * 3_600_000;
  return (ms) => new Temporal.ZonedDateTime(BigInt(ms) * 1_000_000n, id).offsetNanoseconds / 1e6;
}

/**
 * As in Java, a local time that occurs twice is the earlier one, and one that is skipped moves forward. Temporal's
 * `toZonedDateTime` has the same rule, but takes microseconds for each record.
 */
export function instantOf(localMs: number, zone: ZoneRules): number {
  const beforeMs = zone.offsetMs(localMs - DAY_MS);
  if (zone.offsetMs(localMs - beforeMs) === beforeMs) return localMs - beforeMs;
  const afterMs = zone.offsetMs(localMs + DAY_MS);
  return localMs - (zone.offsetMs(localMs - afterMs) === afterMs ? afterMs : beforeMs);
}
