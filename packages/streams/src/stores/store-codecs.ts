/** Converts a store's keys and values to the bytes of its rows and of its changelog. */
import type { Serde } from "../api/serde.ts";
import type { ValueAndTimestamp } from "../api/stores.ts";
import type { StoreHost } from "../core/state.ts";
import { type BinaryString, type Codec, codecOf, int64At, int64String } from "../serdes/binary-string.ts";
import { storedSerde } from "../serdes/stored-json.ts";
import type { FlushListener } from "./record-cache.ts";

export function checkedTime(what: string, timeMs: number): number {
  if (Number.isSafeInteger(timeMs) && timeMs >= 0) return timeMs;
  throw new RangeError(`${what} must be a non-negative integer number of milliseconds; got ${timeMs}`);
}

export interface KeyCodec<K> {
  /** Throws for null. */
  encode(key: K): BinaryString;
  decode(bytes: BinaryString): K;
  readonly serde: Serde<K>;
}

export function keyCodecOf<K>(store: string, serde: Serde<K>, topic: string): KeyCodec<K> {
  const codec = codecOf(serde, topic, true);
  return {
    encode(key) {
      const bytes = codec.encode(key);
      if (bytes === null) throw new TypeError(`a key of store ${store} is null; filter out records without a key`);
      return bytes;
    },
    decode: (bytes) => codec.decode(bytes),
    serde,
  };
}

export interface ValueCodec<V> extends Codec<V> {
  readonly isTimestamped: boolean;
  /** Appends a row's value to the changelog. */
  log(key: BinaryString, value: BinaryString | null): void;
  /** The row's value for a changelog record. */
  restored(value: BinaryString | null, timestampMs: number): BinaryString | null;
}

export function plainValues<V>(serde: Serde<V>, host: StoreHost): ValueCodec<V> {
  return {
    ...codecOf(storedSerde(serde), host.topic, false),
    isTimestamped: false,
    log: (key, value) => host.log(key, value, host.cursor.timestampMs),
    restored: (value) => value,
  };
}

/** A row has the timestamp and then the value. In the changelog, the timestamp is the record's (SS7). */
export function timestampedValues<V>(serde: Serde<V>, host: StoreHost): ValueCodec<ValueAndTimestamp<V>> {
  const codec = codecOf(storedSerde(serde), host.topic, false);
  return {
    isTimestamped: true,
    encode(entry) {
      if (entry === null || entry === undefined) return null;
      const time = int64String(checkedTime("the timestampMs of a timestamped store's value", entry.timestampMs));
      const bytes = codec.encode(entry.value);
      // With `+`, V8 would keep both parts and a pair in the cache, and copy them at the next read.
      return bytes === null ? null : [time, bytes].join("");
    },
    decode: (bytes) => ({ timestampMs: int64At(bytes, 0), value: codec.decode(bytes.slice(8)) }),
    log(key, value) {
      if (value === null) host.log(key, null, host.cursor.timestampMs);
      else host.log(key, value.slice(8), int64At(value, 0));
    },
    restored: (value, timestampMs) => (value === null ? null : int64String(timestampMs) + value),
  };
}

export function decodeOrNull<V>(codec: Codec<V>, bytes: BinaryString | null): V | null {
  return bytes === null ? null : codec.decode(bytes);
}

export function decodingListener<K, V>(
  listener: FlushListener<K, V>,
  decodeKey: (bytes: BinaryString) => K,
  values: Codec<V>,
): FlushListener<BinaryString, BinaryString> {
  return (key, newValue, oldValue) =>
    listener(decodeKey(key), decodeOrNull(values, newValue), decodeOrNull(values, oldValue));
}
