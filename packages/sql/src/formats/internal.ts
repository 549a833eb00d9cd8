/** The format of rows in stores and repartition topics (XF11). It is stored, so tags are permanent. */
import type { Serde } from "@vitrine/streams";
import { bufferOf } from "@vitrine/streams/shared-serdes";
import { Big } from "big.js";
import { ValueError } from "../language/errors.ts";
import type { SqlType } from "../language/types.ts";
import type { Row, Value } from "../values/value.ts";

const VERSION = 1;
const TAG = {
  null: 0,
  false: 1,
  true: 2,
  int32: 3,
  double: 4,
  bigint: 5,
  latin1: 6,
  utf16: 7,
  bytes: 8,
  decimal: 9,
  array: 10,
  map: 11,
} as const;

const SCRATCH_BYTES = 64 * 1024;
/** Up to this length, a loop is faster than a call into Node. */
const SHORT_CHARS_MAX = 48;
const NON_LATIN1 = /[\u0100-\uffff]/;

const scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
const float = new DataView(new ArrayBuffer(8));

// Writing and reading are synchronous and never nested, so all serdes share this state.
let output = scratch;
let length = 0;
let input = "";
let position = 0;

function reserve(sizeBytes: number): void {
  if (length + sizeBytes <= output.length) return;
  const larger = Buffer.allocUnsafeSlow(2 * (length + sizeBytes));
  output.copy(larger, 0, 0, length);
  output = larger;
}

function writeInt32(value: number): void {
  output[length++] = value >>> 24;
  output[length++] = value >>> 16;
  output[length++] = value >>> 8;
  output[length++] = value;
}

/** A tag and an unsigned varint. */
function writeHead(tag: number, count: number): void {
  output[length++] = tag;
  let left = count;
  for (; left > 0x7f; left >>>= 7) output[length++] = left | 0x80;
  output[length++] = left;
}

function writeText(tag: number, text: string, encoding: "latin1" | "utf16le"): void {
  const sizeBytes = encoding === "latin1" ? text.length : 2 * text.length;
  writeHead(tag, sizeBytes);
  reserve(sizeBytes);
  length += output.write(text, length, encoding);
}

function writeString(text: string): void {
  if (text.length <= SHORT_CHARS_MAX) {
    let bits = 0;
    for (let index = 0; index < text.length; index++) bits |= output[length + 2 + index] = text.charCodeAt(index);
    if (bits <= 0xff) {
      writeHead(TAG.latin1, text.length);
      length += text.length;
      return;
    }
  }
  if (NON_LATIN1.test(text)) writeText(TAG.utf16, text, "utf16le");
  else writeText(TAG.latin1, text, "latin1");
}

function writeNumber(value: number): void {
  if ((value | 0) === value && !Object.is(value, -0)) {
    output[length++] = TAG.int32;
    return writeInt32(value);
  }
  output[length++] = TAG.double;
  float.setFloat64(0, value);
  // Streams compares serialized rows, and NaN has many bit patterns.
  writeInt32(Number.isNaN(value) ? 0x7f_f8_00_00 : float.getInt32(0));
  writeInt32(Number.isNaN(value) ? 0 : float.getInt32(4));
}

function write(value: Value): void {
  reserve(SHORT_CHARS_MAX + 2);
  if (typeof value === "number") writeNumber(value);
  else if (typeof value === "string") writeString(value);
  else if (value === null) output[length++] = TAG.null;
  else if (typeof value === "boolean") output[length++] = value ? TAG.true : TAG.false;
  else if (typeof value === "bigint") writeText(TAG.bigint, String(value), "latin1");
  else if (Array.isArray(value)) {
    writeHead(TAG.array, value.length);
    for (const item of value as Row) write(item);
  } else if (value instanceof Map) {
    writeHead(TAG.map, value.size);
    for (const [key, item] of value as ReadonlyMap<Value, Value>) {
      write(key);
      write(item);
    }
  } else if (value instanceof Uint8Array) writeText(TAG.bytes, bufferOf(value).toString("latin1"), "latin1");
  else writeText(TAG.decimal, (value as Big).toString(), "latin1");
}

/** Returns the buffer whose first `length` bytes are the row. */
function writeRow(row: Row): Buffer {
  length = 0;
  scratch[length++] = VERSION;
  for (const value of row) write(value);
  const written = output;
  output = scratch;
  return written;
}

function damaged(): ValueError {
  return new ValueError("a record of an internal topic is damaged, or was written by a later release");
}

function readInt32(): number {
  const high = (input.charCodeAt(position++) << 24) | (input.charCodeAt(position++) << 16);
  return high | (input.charCodeAt(position++) << 8) | input.charCodeAt(position++);
}

/** Every counted item has at least one byte, which bounds what damaged data can allocate. */
function readCount(): number {
  let count = 0;
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = input.charCodeAt(position++);
    count |= (byte & 0x7f) << shift;
  }
  if (count < 0 || position + count > input.length) throw damaged();
  return count;
}

function readText(): string {
  const count = readCount();
  position += count;
  return input.slice(position - count, position);
}

function read(): Value {
  switch (input.charCodeAt(position++)) {
    case TAG.null:
      return null;
    case TAG.false:
      return false;
    case TAG.true:
      return true;
    case TAG.int32:
      return readInt32();
    case TAG.double:
      float.setInt32(0, readInt32());
      float.setInt32(4, readInt32());
      return float.getFloat64(0);
    case TAG.bigint:
      return BigInt(readText());
    case TAG.latin1:
      return readText();
    case TAG.utf16:
      return Buffer.from(readText(), "latin1").toString("utf16le");
    case TAG.bytes:
      return Buffer.from(readText(), "latin1");
    case TAG.decimal:
      return new Big(readText());
    case TAG.array: {
      const items: Value[] = [];
      for (let left = readCount(); left > 0; left--) items.push(read());
      return items;
    }
    case TAG.map: {
      const map = new Map<Value, Value>();
      for (let left = readCount(); left > 0; left--) map.set(read(), read());
      return map;
    }
    default:
      throw damaged();
  }
}

/** Values carry their own tags. A stored row with fewer columns than `types` is padded with NULL. */
export function internalSerde(types: readonly SqlType[]): Pick<Serde<Row>, "serialize" | "deserialize"> & {
  toBinaryString(row: Row): string;
  fromBinaryString(bytes: string): Row;
} {
  const nulls: Value[] = types.map(() => null);
  const fromBinaryString = (bytes: string): Row => {
    if (bytes.charCodeAt(0) !== VERSION) throw damaged();
    input = bytes;
    position = 1;
    const row = nulls.slice();
    for (let index = 0; index < row.length && position < bytes.length; index++) row[index] = read();
    if (position > bytes.length) throw damaged();
    return row;
  };
  return {
    serialize: (row) => Buffer.from(writeRow(row).subarray(0, length)),
    deserialize: (bytes) => fromBinaryString(bufferOf(bytes).toString("latin1")),
    toBinaryString: (row) => writeRow(row).toString("latin1", 0, length),
    fromBinaryString,
  };
}
