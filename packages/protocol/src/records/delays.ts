/** Reads the delays that producers set for queues with `DELAY_HEADER`. */
import { ProtocolError } from "../protocol-error.ts";
import { DELAY_HEADER, QUEUE_LIMITS } from "../queue-tags.ts";
import { iterateRecords } from "./read.ts";

/** Decompression blocks the broker's turn. */
const DECOMPRESSED_BYTES_MAX = 16 * 1024 * 1024;

interface DelayedRange {
  firstOffset: number;
  lastOffset: number;
  availableAtMs: number;
}

/** A cheap test of an uncompressed batch. A key or a value can match too. */
export function containsDelayHeader({ buffer, byteOffset, byteLength }: Uint8Array): boolean {
  return Buffer.from(buffer, byteOffset, byteLength).includes(DELAY_HEADER, 0, "latin1");
}

export function delaysOf(bytes: Uint8Array, wallMs: number): DelayedRange[] {
  const delays: DelayedRange[] = [];
  try {
    for (const { offset, timestampMs, headers } of iterateRecords(bytes, DECOMPRESSED_BYTES_MAX)) {
      const value = headers.findLast(({ key }) => key === DELAY_HEADER)?.value;
      const text = value ? Buffer.from(value).toString() : "";
      if (!/^[1-9]\d{0,14}$/.test(text)) continue;
      const availableAtMs = Math.ceil(
        Math.max(1, Math.min(timestampMs + Number(text), wallMs + QUEUE_LIMITS.delayMaxMs)),
      );
      const last = delays.at(-1);
      if (last?.lastOffset === offset - 1 && last.availableAtMs === availableAtMs) last.lastOffset = offset;
      else delays.push({ firstOffset: offset, lastOffset: offset, availableAtMs });
    }
  } catch (error) {
    // The consumer reports a batch that cannot be decoded.
    if (!(error instanceof ProtocolError)) throw error;
  }
  return delays;
}
