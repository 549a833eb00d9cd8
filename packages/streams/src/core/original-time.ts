/** Carries a timestamp that a broker no longer accepts, because a clock was set back, in a header (SU23). */
import type { OutputRecord } from "./task-host.ts";

const HEADER = "vitrine.timestamp";

export function restamped(record: OutputRecord, nowMs: number): OutputRecord {
  const header = { key: HEADER, value: new TextEncoder().encode(String(record.timestampMs)) };
  return { ...record, timestampMs: nowMs, headers: [...record.headers, header] };
}

/** Undoes `restamped`. */
export function originalTimeOf(record: OutputRecord): Pick<OutputRecord, "timestampMs" | "headers"> {
  const header = record.headers.at(-1);
  if (header?.key !== HEADER || header.value === null) return record;
  const timestampMs = Number(new TextDecoder().decode(header.value));
  const isValid = Number.isSafeInteger(timestampMs) && timestampMs > record.timestampMs;
  return isValid ? { timestampMs, headers: record.headers.slice(0, -1) } : record;
}
