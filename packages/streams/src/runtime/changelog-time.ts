/** Keeps the broker's clock from deleting or rejecting changelog records for their event time (SM11). */
import { originalTimeOf } from "../core/original-time.ts";
import { expiresByTime, type StoreKind } from "../core/state.ts";
import type { OutputRecord } from "../core/task-host.ts";

const HEADER = "ts";
/** Half of the margins that changelog retention and `message.timestamp.after.max.ms` have by default. */
const BEHIND_MAX_MS = 12 * 3_600_000;
const AHEAD_MAX_MS = 1_800_000;

export function stampedForBroker(record: OutputRecord, kind: StoreKind, nowMs: number): OutputRecord {
  const { key, value, timestampMs, headers } = record;
  const mayExpire = timestampMs < nowMs - BEHIND_MAX_MS && expiresByTime(kind);
  if (!mayExpire && timestampMs <= nowMs + AHEAD_MAX_MS) return record;
  const time = Buffer.allocUnsafe(8);
  time.writeDoubleBE(timestampMs);
  const header = { key: HEADER, value: time };
  return { key, value, timestampMs: nowMs, headers: headers.length === 0 ? [header] : [...headers, header] };
}

export function eventTimeOf(record: OutputRecord, reachedMs = -1): number {
  const header = record.headers.at(-1);
  if (header?.key !== HEADER || header.value?.length !== 8) return originalTimeOf(record, reachedMs).timestampMs;
  return new DataView(header.value.buffer, header.value.byteOffset).getFloat64(0);
}
