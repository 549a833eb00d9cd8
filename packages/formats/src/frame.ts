/**
 * How a key or value names its schema (SR24): a prefix of 0 and a 4-byte id, or of 1 and a 16-byte GUID. The same bytes
 * may be in a record header instead; Protobuf's message indexes then follow them there.
 */
import type { SchemaType } from "./schema.ts";

const MAGIC_ID = 0;
const MAGIC_GUID = 1;
const ID_BYTES = 5;
const GUID_BYTES = 17;

export type RecordPart = "key" | "value";

export interface Frame {
  /** An id, or a GUID. */
  readonly schema: number | string;
  /** What the format decodes: Protobuf's message indexes, if any, and the data. */
  readonly payload: Uint8Array;
}

/**
 * Null if neither names a schema. The header takes precedence, as in Confluent's deserializers. Ids start at 1, so five
 * zero bytes are data.
 */
export function frameOf(bytes: Uint8Array, header: Uint8Array | null): Frame | null {
  if (header !== null) {
    const frame = frameOf(header, null);
    if (frame === null) return null;
    return { ...frame, payload: frame.payload.length === 0 ? bytes : Buffer.concat([frame.payload, bytes]) };
  }
  if (bytes[0] === MAGIC_GUID && bytes.length >= GUID_BYTES) {
    const hex = Buffer.from(bytes.subarray(1, GUID_BYTES)).toString("hex");
    return { schema: hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"), payload: bytes.subarray(GUID_BYTES) };
  }
  const id = idIn(bytes);
  return id === null ? null : { schema: id, payload: bytes.subarray(ID_BYTES) };
}

function idIn(bytes: Uint8Array): number | null {
  if (bytes.length < ID_BYTES || bytes[0] !== MAGIC_ID) return null;
  return ((bytes[1]! << 24) | (bytes[2]! << 16) | (bytes[3]! << 8) | bytes[4]!) >>> 0 || null;
}

/** `schema`: an id, or a GUID. */
export function framed(schema: number | string, value: Uint8Array): Uint8Array {
  if (typeof schema === "string")
    return Buffer.concat([Uint8Array.of(MAGIC_GUID), Buffer.from(schema.replaceAll("-", ""), "hex"), value]);
  const bytes = Buffer.allocUnsafe(ID_BYTES + value.length);
  bytes[0] = MAGIC_ID;
  bytes.writeUInt32BE(schema, 1);
  bytes.set(value, ID_BYTES);
  return bytes;
}

/** Moves the prefix of framed bytes into a header, as a GUID. */
export function withHeader(
  bytes: Uint8Array,
  guid: string,
  type: SchemaType,
): { readonly header: Uint8Array; readonly bytes: Uint8Array } {
  const { payload } = frameOf(bytes, null)!;
  const at = type === "PROTOBUF" ? indexesEnd(payload) : 0;
  return { header: framed(guid, payload.subarray(0, at)), bytes: payload.subarray(at) };
}

/** Message indexes are a count and that many numbers, all zigzag varints. */
function indexesEnd(payload: Uint8Array): number {
  let at = 0;
  const next = () => {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      value |= (payload[at]! & 0x7f) << shift;
      if (payload[at++]! < 0x80) return value >>> 1;
    }
  };
  for (let left = next(); left > 0; left--) next();
  return at;
}
