import { type ZoneRules, zoneRulesOf } from "@vitrine/formats/time-zone";
import { ValueError } from "../language/errors.ts";
import { abbreviate } from "../values/invalid-value.ts";
import { boundedCache } from "./bounded-cache.ts";

export interface TimeZone extends ZoneRules {
  readonly id: string;
  name(instantMs: number, style: "short" | "long"): string;
}

const HOUR_MS = 3_600_000;
/** That of JavaScript's `Date`, less some days for offsets. */
export const INSTANT_MS_MAX = 8.6e15;

/** Abbreviations that mean one offset, whatever the date. */
const ABBREVIATION_HOURS = new Map(
  Object.entries({
    Z: 0,
    UT: 0,
    UTC: 0,
    GMT: 0,
    EST: -5,
    EDT: -4,
    CST: -6,
    CDT: -5,
    MST: -7,
    MDT: -6,
    PST: -8,
    PDT: -7,
    CEST: 2,
    EEST: 3,
  }),
);

/** An IANA name, an abbreviation or an offset such as `+02:00`. Throws a `ValueError`. */
export const timeZone = boundedCache((id): TimeZone => {
  const fixedMs = fixedOffsetMs(id);
  if (fixedMs === undefined) return regionalZone(id);
  if (Math.abs(fixedMs) > 18 * HOUR_MS)
    throw new ValueError(`the time zone offset '${id}' is out of range; use one from '-18:00' to '+18:00'`);
  return {
    id,
    offsetMs: () => fixedMs,
    name: (_, style) => (id === "UTC" && style === "long" ? "Coordinated Universal Time" : id),
  };
});

export function checkInstant(ms: number | bigint): number {
  if (typeof ms === "number" && Math.abs(ms) <= INSTANT_MS_MAX) return ms + 0;
  throw new ValueError(`${ms} ms is out of range for TIMESTAMP; check that the value is in milliseconds`);
}

function fixedOffsetMs(id: string): number | undefined {
  const [, sign, hours, minutes = "0"] = /^(?:GMT|UTC?)?([+-])(\d\d?)(?::?([0-5]\d))?$/.exec(id) ?? [];
  const signedHours =
    sign === undefined ? ABBREVIATION_HOURS.get(id) : Number(`${sign}1`) * (Number(hours) + Number(minutes) / 60);
  return signedHours === undefined ? undefined : Math.round(signedHours * HOUR_MS) + 0;
}

function regionalZone(id: string): TimeZone {
  const namer = (timeZoneName: "short" | "long") => new Intl.DateTimeFormat("en-US", { timeZone: id, timeZoneName });
  let names: Record<"short" | "long", Intl.DateTimeFormat>;
  try {
    names = { short: namer("short"), long: namer("long") };
  } catch {
    throw new ValueError(
      `unknown time zone '${abbreviate(id)}'; use a name such as 'Europe/Paris', or an offset such as '+02:00'`,
    );
  }
  const rules = zoneRulesOf(id);
  return {
    id,
    offsetMs: (ms) => rules.offsetMs(checkInstant(ms)),
    name: (ms, style) => names[style].formatToParts(ms).find(({ type }) => type === "timeZoneName")!.value,
  };
}
