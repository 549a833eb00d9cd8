/** Formats times and durations. The time zone is a preference: UTC, the browser's, or any IANA name. */

export type TimeZoneChoice = "UTC" | "local" | (string & {});

const formatters = new Map<string, Intl.DateTimeFormat>();
const maxFormatters = 24; // one per zone; the cache is cleared at this limit

function formatterFor(zone: TimeZoneChoice): Intl.DateTimeFormat {
  const known = formatters.get(zone);
  if (known) return known;
  if (formatters.size >= maxFormatters) formatters.clear();
  const options: Intl.DateTimeFormatOptions = {
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    fractionalSecondDigits: 3,
    hourCycle: "h23",
    ...(zone === "local" ? {} : { timeZone: zone }),
  };
  const created = new Intl.DateTimeFormat("en-CA", options);
  formatters.set(zone, created);
  return created;
}

/** `09:14:03.120` in the chosen zone, `11-20 09:14:03` for another day, or `2025-11-20 09:14` for another year. */
export function formatTime(timestampMs: number | null | undefined, zone: TimeZoneChoice, nowMs = Date.now()): string {
  if (timestampMs === null || timestampMs === undefined || timestampMs < 0) return "\u2013";
  const shown = formatDateTime(timestampMs, zone);
  const now = formatDateTime(nowMs, zone);
  if (shown.slice(0, 10) === now.slice(0, 10)) return shown.slice(11);
  return shown.slice(0, 4) === now.slice(0, 4) ? shown.slice(5, 19) : shown.slice(0, 16);
}

/** `formatTime` without milliseconds. */
export function formatSecond(timestampMs: number, zone: TimeZoneChoice): string {
  return formatTime(timestampMs, zone).replace(/\.\d+$/, "");
}

/** `2026-11-21 09:14:03.120` in the chosen zone. */
export function formatDateTime(timestampMs: number | null | undefined, zone: TimeZoneChoice): string {
  if (timestampMs === null || timestampMs === undefined || timestampMs < 0) return "\u2013";
  return formatterFor(zone).format(timestampMs).replace(", ", " ");
}

/** An age, with tenths below ten seconds so that small delays are visible. */
export function formatAge(ageMs: number): string {
  const seconds = Math.max(0, ageMs) / 1_000;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  return formatDuration(ageMs);
}

/** `41 s`, `4 min 05 s`, `3 h 12 min`, `2 d 4 h`: two units at most. */
export function formatDuration(durationMs: number | null | undefined): string {
  if (durationMs === null || durationMs === undefined || Number.isNaN(durationMs)) return "\u2013";
  const seconds = Math.max(0, Math.floor(durationMs / 1_000));
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min ${String(seconds % 60).padStart(2, "0")} s`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return `${hours} h ${String(minutes % 60).padStart(2, "0")} min`;
  return `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** A time lag; a dash if it is unknown. */
export function formatLagSeconds(seconds: number | null | undefined): string {
  if (seconds === null || seconds === undefined) return "\u2013";
  return seconds === 0 ? "0 s" : formatAge(seconds * 1_000);
}

/** A retention time; -1 means forever. */
export function formatRetention(retentionMs: number | null | undefined): string {
  if (retentionMs === null || retentionMs === undefined) return "\u2013";
  if (retentionMs < 0) return "forever";
  const units: [number, string][] = [
    [86_400_000, "d"],
    [3_600_000, "h"],
    [60_000, "min"],
    [1_000, "s"],
  ];
  for (const [sizeMs, unit] of units) {
    if (retentionMs >= sizeMs) {
      const amount = retentionMs / sizeMs;
      return `${Number.isInteger(amount) ? amount : amount.toFixed(1)} ${unit}`;
    }
  }
  return `${retentionMs} ms`;
}
