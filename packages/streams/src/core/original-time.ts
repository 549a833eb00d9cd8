/** Carries a timestamp that a broker no longer accepts, because a clock was set back, in a header (SU23). */
import type { OutputRecord } from "./task-host.ts";

const HEADER = "vitrine.timestamp";

export function restamped(record: OutputRecord, nowMs: number): OutputRecord {
  const header = { key: HEADER, value: new TextEncoder().encode(String(record.timestampMs)) };
  return { ...record, timestampMs: nowMs, headers: [...record.headers, header] };
}

/** Undoes `restamped`. Any producer can write the header, so it counts only up to `limitMs`, and is not forwarded. */
export function originalTimeOf(record: OutputRecord, limitMs: number): Pick<OutputRecord, "timestampMs" | "headers"> {
  const value = record.headers.findLast(({ key }) => key === HEADER)?.value;
  if (value === undefined) return record;
  const claimedMs = Number(value && new TextDecoder().decode(value));
  const timestampMs = Math.max(record.timestampMs, Number.isSafeInteger(claimedMs) ? Math.min(claimedMs, limitMs) : -1);
  return { timestampMs, headers: record.headers.filter(({ key }) => key !== HEADER) };
}
