/** Windowed keys in Java's formats: the key and the start time, or for sessions the key, the end and the start. */
import type { Windowed } from "../api/record.ts";
import type { Serde } from "../api/serde.ts";
import { CalendarWindows, checkedDuration } from "../api/windows.ts";
import { LONG } from "./numbers.ts";
import { rejectValue } from "./reject-value.ts";
import { syncSerdeResult } from "./sync-serde.ts";

const TIME_BYTES = 8;

/** `endOf` is null for sessions. */
function windowed<K>(name: string, inner: Serde<K>, endOf: ((startMs: number) => number) | null): Serde<Windowed<K>> {
  const suffixBytes = endOf === null ? 2 * TIME_BYTES : TIME_BYTES;
  return {
    serialize(value, context) {
      const { key = null, window = null } = value as Partial<Windowed<K>>;
      const bytes =
        key === null || window === null ? null : syncSerdeResult(inner.serialize(key!, context), context.topic);
      if (bytes === null || window === null) return rejectValue(name, value, "expected { key, window }");
      const times = endOf === null ? [window.endMs, window.startMs] : [window.startMs];
      return Buffer.concat([bytes, ...times.map((timeMs) => LONG.serialize(timeMs, context)!)]);
    },
    deserialize(bytes, context) {
      const keyBytes = bytes.length - suffixBytes;
      if (keyBytes < 0)
        throw new TypeError(`serdes.${name}() needs at least ${suffixBytes} bytes, got ${bytes.length}`);
      const timeAt = (at: number) => LONG.deserialize(bytes.subarray(at, at + TIME_BYTES), context);
      const startMs = timeAt(bytes.length - TIME_BYTES);
      const endMs = endOf === null ? timeAt(keyBytes) : endOf(startMs);
      return {
        key: syncSerdeResult(inner.deserialize(bytes.subarray(0, keyBytes), context), context.topic),
        window: { startMs, endMs },
      };
    },
    // All windows of a key go to the key's partition.
    partitionKey: (bytes) => bytes.subarray(0, bytes.length - suffixBytes),
  };
}

/** The bytes have only a window's start, so its end comes from `size`: milliseconds, or the calendar windows. */
export function timeWindowed<K>(inner: Serde<K>, size: number | CalendarWindows): Serde<Windowed<K>> {
  if (size instanceof CalendarWindows)
    return windowed("timeWindowed", inner, (startMs) => size.windowOf(startMs).endMs);
  const sizeMs = checkedDuration("the window size", size);
  return windowed("timeWindowed", inner, (startMs) => startMs + sizeMs);
}

export function sessionWindowed<K>(inner: Serde<K>): Serde<Windowed<K>> {
  return windowed("sessionWindowed", inner, null);
}
