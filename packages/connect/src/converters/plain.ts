/** Bytes, and single numbers as Kafka's serializers write them. */
import { exactDigits } from "../values/exact-digits.ts";
import { integerOfType, isIntegerType, shortestFloat32 } from "../values/numbers.ts";
import { kindOf } from "../values/typed-value.ts";
import type { ConverterPlugin } from "../plugin/converter.ts";
import type { Schema, SchemaAndValue, SchemaType } from "../plugin/schema.ts";

const BYTES: Schema = { type: "bytes", optional: true };

export const byteArrayConverter: ConverterPlugin = {
  type: "converter",
  name: "org.apache.kafka.connect.converters.ByteArrayConverter",
  aliases: ["ByteArrayConverter", "ByteArray"],
  version: "1.0",
  doc: "The bytes, unchanged.",
  create: () => ({
    toConnect: (_topic, bytes) => ({ schema: BYTES, value: bytes }),
    fromConnect(topic, { value }) {
      if (value === null || value instanceof Uint8Array) return value;
      throw new Error(`a record for ${topic} is ${kindOf(value)}, but ByteArrayConverter writes only bytes`);
    },
  }),
};

interface NumberFormat {
  readonly javaType: string;
  readonly type: SchemaType;
  readonly size: number;
  readonly read: (bytes: Buffer) => number | bigint | boolean;
  readonly write: (bytes: Buffer, value: number | bigint) => void;
}

const FORMATS: readonly NumberFormat[] = [
  {
    javaType: "Boolean",
    type: "boolean",
    size: 1,
    read(bytes) {
      if (bytes[0]! > 1) throw new Error(`BooleanConverter reads the byte 0 or 1, not ${bytes[0]}`);
      return bytes[0] === 1;
    },
    write: (bytes, value) => void bytes.writeUInt8(Number(value)),
  },
  {
    javaType: "Short",
    type: "int16",
    size: 2,
    read: (bytes) => bytes.readInt16BE(),
    write: (bytes, value) => void bytes.writeInt16BE(Number(value)),
  },
  {
    javaType: "Integer",
    type: "int32",
    size: 4,
    read: (bytes) => bytes.readInt32BE(),
    write: (bytes, value) => void bytes.writeInt32BE(Number(value)),
  },
  {
    javaType: "Long",
    type: "int64",
    size: 8,
    read(bytes) {
      const long = bytes.readBigInt64BE();
      return Number.isSafeInteger(Number(long)) ? Number(long) : long;
    },
    write: (bytes, value) => void bytes.writeBigInt64BE(BigInt(value)),
  },
  {
    javaType: "Float",
    type: "float32",
    size: 4,
    read: (bytes) => shortestFloat32(bytes.readFloatBE()),
    write: (bytes, value) => void bytes.writeFloatBE(Number(value)),
  },
  {
    javaType: "Double",
    type: "float64",
    size: 8,
    read: (bytes) => bytes.readDoubleBE(),
    write: (bytes, value) => void bytes.writeDoubleBE(Number(value)),
  },
];

export const numberConverters: readonly ConverterPlugin[] = FORMATS.map(({ javaType, type, size, read, write }) => {
  const schema: Schema = { type, optional: true };
  return {
    type: "converter",
    name: `org.apache.kafka.connect.converters.${javaType}Converter`,
    aliases: [`${javaType}Converter`, javaType],
    version: "1.0",
    doc: `One ${type} in ${size === 1 ? "a byte" : `${size} bytes`}, as Kafka's ${javaType}Serializer writes it.`,
    create: () => ({
      toConnect(topic, bytes) {
        if (bytes !== null && bytes.length !== size)
          throw new Error(`a record of ${topic} has ${bytes.length} bytes, but ${javaType}Converter reads ${size}`);
        return { schema, value: bytes === null ? null : read(Buffer.from(bytes.buffer, bytes.byteOffset, size)) };
      },
      fromConnect(topic, data) {
        const { value } = data;
        if (value === null) return null;
        if (!holds(type, data))
          throw new Error(
            `a record for ${topic} is ${kindOf(value)}, which ${javaType}Converter cannot write as ${type}; use Cast or another converter`,
          );
        const bytes = Buffer.alloc(size);
        write(bytes, typeof value === "bigint" ? value : Number(value));
        return bytes;
      },
    }),
  };
});

/** Whether the type can represent the value without rounding. */
function holds(type: SchemaType, data: SchemaAndValue): boolean {
  const { schema, value } = data;
  if (type === "boolean") return typeof value === "boolean";
  if (typeof value !== "number" && typeof value !== "bigint") return false;
  if (isIntegerType(type)) {
    const isInteger =
      typeof value === "bigint" || (Number.isInteger(value) && exactDigits(data, "value") === undefined);
    return isInteger && integerOfType(type, BigInt(value)) !== null;
  }
  const nearest = type === "float32" ? Math.fround(Number(value)) : Number(value);
  if (typeof value === "bigint") return Number.isFinite(nearest) && BigInt(nearest) === value;
  return Object.is(nearest, value) || schema?.type === type || shortestFloat32(value) === value;
}
