import { crc32c } from "@vitrine/protocol/crc32c";
import type { BatchRow, EntryRow } from "./read-statements.ts";

/** Header of a record batch, format v2. */
const HEADER_BYTES = 61;
const LENGTH_AT = 8;
const LEADER_EPOCH_AT = 12;
const MAGIC_AT = 16;
const CRC_AT = 17;
const CRC_FROM = 21;

/** Describes a row's damage, or returns null. Also checks the header fields that the CRC does not cover. */
export function findRowDamage(row: EntryRow | BatchRow): string | null {
  if (row.leader_epoch === null) return "its row does not match its index entry";
  if (!("bytes" in row)) return null;
  const damage = findDamage(row.bytes, row.base_offset);
  if (damage !== null) return damage;
  const epoch = row.bytes.readInt32BE(LEADER_EPOCH_AT);
  return epoch === row.leader_epoch
    ? null
    : `its header specifies leader epoch ${epoch} instead of ${row.leader_epoch}`;
}

/** Checks a stored batch's length, base offset, format and CRC32C. Describes the damage, or returns null. */
export function findDamage(bytes: Buffer, baseOffset: number): string | null {
  // A damaged row can have any type in any column.
  if (!Buffer.isBuffer(bytes)) return "its bytes are missing";
  if (bytes.length < HEADER_BYTES) return `only ${bytes.length} bytes of it remain`;
  if (bytes.readInt32BE(LENGTH_AT) + 12 !== bytes.length)
    return `its header specifies ${bytes.readInt32BE(LENGTH_AT) + 12} bytes, but ${bytes.length} are stored`;
  if (Number(bytes.readBigInt64BE(0)) !== baseOffset) return `its header specifies offset ${bytes.readBigInt64BE(0)}`;
  if (bytes[MAGIC_AT] !== 2) return `its header specifies format ${bytes[MAGIC_AT]}`;
  const crc = crc32c(bytes.subarray(CRC_FROM));
  const expected = bytes.readUInt32BE(CRC_AT);
  return crc === expected ? null : `its checksum is ${hex(crc)}, but its header specifies ${hex(expected)}`;
}

function hex(value: number): string {
  return value.toString(16).padStart(8, "0");
}
