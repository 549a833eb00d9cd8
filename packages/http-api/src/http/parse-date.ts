/** Like `Date.parse`, but NaN for an ISO date that does not exist, which `Date.parse` moves into the next month. */
export function parseDateMs(text: string): number {
  const date = /^\d{4}-\d\d-\d\d/.exec(text)?.[0];
  if (date !== undefined && !new Date(date).toJSON()?.startsWith(date)) return Number.NaN;
  return Date.parse(text);
}

const UNIT_MS = new Map(Object.entries({ ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 }));

/** `500ms`, `5s`, `15m`, `2h`, `7d`; a bare number is seconds, as in `Prefer: wait`. Milliseconds, or null. */
export function durationMs(text: string): number | null {
  const match = /^(\d{1,12}(?:\.\d{1,3})?)(ms|s|m|h|d|w)?$/.exec(text);
  return match === null ? null : Math.round(Number(match[1]) * UNIT_MS.get(match[2] ?? "s")!);
}

/** The time that a duration such as `1h` lies in the past. It needs a unit, because a bare number is a time. */
export function timeAgoMs(text: string): number | null {
  const agoMs = /\d$/.test(text) ? null : durationMs(text);
  return agoMs === null ? null : Math.max(0, Date.now() - agoMs);
}
