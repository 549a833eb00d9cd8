/** Big-endian numbers, as Java's serdes write them. */
import type { Serde } from "../api/serde.ts";
import { bufferOf, int64At, int64String, withBinaryStrings } from "./binary-string.ts";
import { rejectValue } from "./reject-value.ts";

interface Format<T> {
  readonly name: string;
  readonly sizeBytes: number;
  readonly expected: string;
  accepts(value: T): boolean;
  write(bytes: Buffer, value: T): void;
  read(bytes: Buffer): T;
}

function checkSize(name: string, sizeBytes: number, actualBytes: number): void {
  if (actualBytes === sizeBytes) return;
  throw new TypeError(`serdes.${name}() needs ${sizeBytes} bytes, got ${actualBytes}; read digits with serdes.json()`);
}

function fixedSize<T>(format: Format<T>): Serde<T> {
  return {
    serialize(value) {
      if (!format.accepts(value)) rejectValue(format.name, value, `expected ${format.expected}`);
      const bytes = Buffer.allocUnsafe(format.sizeBytes);
      format.write(bytes, value);
      return bytes;
    },
    deserialize(bytes) {
      checkSize(format.name, format.sizeBytes, bytes.length);
      return format.read(bufferOf(bytes));
    },
  };
}

function signed(name: string, sizeBytes: number): Serde<number> {
  const limit = 2 ** (sizeBytes * 8 - 1);
  return fixedSize({
    name,
    sizeBytes,
    expected: `an integer from ${-limit} to ${limit - 1}`,
    accepts: (value) => Number.isInteger(value) && value >= -limit && value < limit,
    write: (bytes, value) => bytes.writeIntBE(value, 0, sizeBytes),
    read: (bytes) => bytes.readIntBE(0, sizeBytes),
  });
}

function safe(value: number): number {
  if (Number.isSafeInteger(value)) return value;
  throw new RangeError(`serdes.long() cannot read a value of about ${value} exactly; use serdes.bigint()`);
}

const SAFE_INTEGER = "a safe integer; use serdes.bigint() for larger ones";

export const SHORT = signed("short", 2);
export const INTEGER = signed("integer", 4);

export const LONG = withBinaryStrings(
  fixedSize<number>({
    name: "long",
    sizeBytes: 8,
    expected: SAFE_INTEGER,
    accepts: Number.isSafeInteger,
    write: (bytes, value) => bytes.writeUInt32BE(value >>> 0, bytes.writeInt32BE(Math.floor(value / 2 ** 32))),
    read: (bytes) => safe(bytes.readInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4)),
  }),
  {
    toBinaryString: (value) =>
      Number.isSafeInteger(value) ? int64String(value) : rejectValue("long", value, `expected ${SAFE_INTEGER}`),
    fromBinaryString(bytes) {
      checkSize("long", 8, bytes.length);
      return safe(int64At(bytes, 0));
    },
  },
);

export const BIGINT = fixedSize<bigint>({
  name: "bigint",
  sizeBytes: 8,
  expected: "a bigint that fits 64 bits",
  accepts: (value) => typeof value === "bigint" && BigInt.asIntN(64, value) === value,
  write: (bytes, value) => bytes.writeBigInt64BE(value),
  read: (bytes) => bytes.readBigInt64BE(),
});

export const FLOAT = fixedSize<number>({
  name: "float",
  sizeBytes: 4,
  expected: "a number that a float holds exactly; round it with Math.fround, or use serdes.double()",
  accepts: (value) => typeof value === "number" && Object.is(Math.fround(value), value),
  write: (bytes, value) => bytes.writeFloatBE(value),
  read: (bytes) => bytes.readFloatBE(),
});

export const DOUBLE = fixedSize<number>({
  name: "double",
  sizeBytes: 8,
  expected: "a number",
  accepts: (value) => typeof value === "number",
  write: (bytes, value) => bytes.writeDoubleBE(value),
  read: (bytes) => bytes.readDoubleBE(),
});

export const BOOLEAN = fixedSize<boolean>({
  name: "boolean",
  sizeBytes: 1,
  expected: "true or false",
  accepts: (value) => typeof value === "boolean",
  write: (bytes, value) => bytes.writeUInt8(Number(value)),
  read(bytes) {
    if (bytes[0]! > 1) throw new RangeError(`serdes.boolean() needs the byte 0 or 1, got ${bytes[0]}`);
    return bytes[0] === 1;
  },
});
