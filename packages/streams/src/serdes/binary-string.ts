/**
 * Stores hold bytes as strings with one character per byte. V8 creates, hashes and compares these much faster than
 * typed arrays, they can be the keys of a `Map`, and `<` orders them as unsigned bytes.
 */
import { NO_HEADERS } from "../api/record.ts";
import type { Serde, SerdeContext } from "../api/serde.ts";
import { syncSerdeResult } from "./sync-serde.ts";

export type BinaryString = string;

const TWO_TO_32 = 2 ** 32;

export function bufferOf(bytes: Uint8Array): Buffer {
  return bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function toBinaryString(bytes: Uint8Array | BinaryString): BinaryString {
  return typeof bytes === "string" ? bytes : bufferOf(bytes).toString("latin1");
}

export function fromBinaryString(bytes: Uint8Array | BinaryString): Uint8Array {
  return typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes;
}

/** Big-endian two's complement, so non-negative numbers sort correctly. */
export function int32String(value: number): BinaryString {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255);
}

/** As `int32String`, for a safe integer. */
export function int64String(value: number): BinaryString {
  const high = Math.floor(value / TWO_TO_32);
  const low = value >>> 0;
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 255,
    (high >>> 8) & 255,
    high & 255,
    low >>> 24,
    (low >>> 16) & 255,
    (low >>> 8) & 255,
    low & 255,
  );
}

export function int32At(bytes: BinaryString, at: number): number {
  const high = (bytes.charCodeAt(at) << 24) | (bytes.charCodeAt(at + 1) << 16);
  return high | (bytes.charCodeAt(at + 2) << 8) | bytes.charCodeAt(at + 3);
}

/** Exact only for safe integers. */
export function int64At(bytes: BinaryString, at: number): number {
  return int32At(bytes, at) * TWO_TO_32 + (int32At(bytes, at + 4) >>> 0);
}

/** The added methods are not enumerable, so they cannot bypass the overrides in `{ ...serde, deserialize }`. */
export function withBinaryStrings<T>(
  serde: Serde<T>,
  methods: Required<Pick<Serde<T>, "toBinaryString" | "fromBinaryString">>,
): Serde<T> {
  return Object.defineProperties(serde, {
    toBinaryString: { value: methods.toBinaryString },
    fromBinaryString: { value: methods.fromBinaryString },
  });
}

/** A serde that is bound to a topic and works on binary strings. */
export interface Codec<T> {
  /** Null for null and undefined. */
  encode(value: T | null): BinaryString | null;
  decode(bytes: BinaryString): T;
}

export function codecOf<T>(serde: Serde<T>, topic: string, isKey: boolean): Codec<T> {
  const context: SerdeContext = { topic, isKey, headers: NO_HEADERS };
  return {
    encode(value) {
      if (value === null || value === undefined) return null;
      if (serde.toBinaryString !== undefined) return serde.toBinaryString(value);
      const bytes = syncSerdeResult(serde.serialize(value, context), topic);
      return bytes === null ? null : toBinaryString(bytes);
    },
    decode: (bytes) =>
      serde.fromBinaryString === undefined
        ? syncSerdeResult(serde.deserialize(fromBinaryString(bytes), context), topic)
        : serde.fromBinaryString(bytes),
  };
}
