/** Decimals as Avro, Protobuf and Connect store them: the unscaled value in big-endian two's complement. */
import { normalizeDecimal } from "./decimal.ts";

export function unscaledOf(bytes: Uint8Array): bigint {
  if (bytes.length === 0) return 0n;
  const hex = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
  return BigInt.asIntN(bytes.length * 8, BigInt(`0x${hex}`));
}

/** The shortest form, sign-extended to at least `sizeBytes`. */
export function twosComplement(unscaled: bigint, sizeBytes = 1): Uint8Array {
  const small = Number(unscaled);
  // Most values fit into 32 bits, and need no detour through hexadecimal text.
  if (sizeBytes === 1 && (small | 0) === small) {
    const bytes = Buffer.allocUnsafe(((32 - Math.clz32(small < 0 ? ~small : small)) >> 3) + 1);
    bytes.writeIntBE(small, 0, bytes.length);
    return bytes;
  }
  const magnitude = (unscaled < 0n ? ~unscaled : unscaled).toString(16);
  const digits = magnitude.length + (magnitude >= "8" ? 1 : 0);
  const length = Math.max(sizeBytes, Math.ceil(digits / 2));
  const hex = BigInt.asUintN(length * 8, unscaled).toString(16);
  return Buffer.from(hex.padStart(length * 2, "0"), "hex");
}

/** Null if the text is not a number, or has more fraction digits than `scale`. The caller limits the exponent. */
export function decimalBytes(text: string, scale: number): Uint8Array | null {
  const number = normalizeDecimal(text);
  if (number === null || (number.sign !== 0 && number.exponent + scale < 0)) return null;
  const magnitude = BigInt(number.digits) * 10n ** BigInt(Math.max(0, number.exponent + scale));
  return twosComplement(number.sign < 0 ? -magnitude : magnitude);
}
