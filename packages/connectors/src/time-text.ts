/** Parses ISO 8601 and RFC 1123 times without losing fraction digits. A time without a zone is UTC. */

const ISO =
  /^(\d{4}|[+-]\d{4,6})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?)?$/i;
const RFC_1123 = /^(?:[a-z]{3}, )?(\d\d?) ([a-z]{3}) (\d{4}) (\d\d:\d\d)(?::(\d\d))? (GMT|UTC?|Z|[+-]\d{4})$/i;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/** Nanoseconds since 1970, or null if the text is not a valid time in one of the two formats. */
export function epochNanosOf(text: string): bigint | null {
  const [, year, month, day, hour = 0, minute = 0, second = 0, fraction = "", zone = ""] = ISO.exec(asIso(text)) ?? [];
  if (year === undefined || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return null;
  const date = new Date(0);
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day));
  // February 30 would become a day in March.
  if (date.getUTCMonth() !== Number(month) - 1) return null;
  const localMs = date.getTime() + ((Number(hour) * 60 + Number(minute)) * 60 + Number(second)) * 1000;
  const [, sign = "+", hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  const offsetMs = (Number(hours) * 60 + Number(minutes)) * (sign === "-" ? -60_000 : 60_000);
  return BigInt(localMs - offsetMs) * 1_000_000n + BigInt(fraction.slice(0, 9).padEnd(9, "0"));
}

function asIso(text: string): string {
  const [, day, monthName = "", year, minute, second = "00", zone = ""] = RFC_1123.exec(text) ?? [];
  if (day === undefined) return text;
  const month = String(MONTHS.indexOf(monthName.toLowerCase()) + 1).padStart(2, "0");
  return `${year}-${month}-${day.padStart(2, "0")}T${minute}:${second}${/^[+-]/.test(zone) ? zone : "Z"}`;
}
