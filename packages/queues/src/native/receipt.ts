/** A receipt has everything that the partition leader needs to settle a delivery, so any process can use it (QU13). */
import { hash } from "node:crypto";
import type { Uuid } from "@vitrine/core";

export interface Receipt {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly offset: number;
  readonly leaseId: Uuid;
  readonly deliveryCount: number;
  readonly stateEpoch: number;
}

const VERSION = 1;
/** Byte positions. The checksum covers the queue's name and the bytes before it. It detects mistakes, not forgery. */
const AT = { topicId: 1, partition: 17, offset: 21, leaseId: 29, deliveryCount: 45, stateEpoch: 47, checksum: 51 };
const UUID_BYTES = 16;
/** The bytes before the checksum fill whole base64 groups, so both parts are encoded separately. */
const CHECKSUM_CHARS = 8;
const TEXT = /^[\w-]{76}$/;

export function encodeReceipt(queue: string, receipt: Receipt): string {
  const bytes = bufferFor(queue);
  bytes[0] = VERSION;
  bytes.write(receipt.topicId, AT.topicId, UUID_BYTES, "base64url");
  bytes.writeInt32BE(receipt.partition, AT.partition);
  bytes.writeBigInt64BE(BigInt(receipt.offset), AT.offset);
  bytes.write(receipt.leaseId, AT.leaseId, UUID_BYTES, "base64url");
  bytes.writeInt16BE(receipt.deliveryCount, AT.deliveryCount);
  bytes.writeInt32BE(receipt.stateEpoch, AT.stateEpoch);
  return bytes.toString("base64url", 0, AT.checksum) + checksumOf(bytes);
}

/** Null if the text is not a receipt of this queue. */
export function decodeReceipt(queue: string, text: string): Receipt | null {
  if (!TEXT.test(text)) return null;
  const bytes = bufferFor(queue);
  bytes.write(text.slice(0, -CHECKSUM_CHARS), "base64url");
  if (bytes[0] !== VERSION || !text.endsWith(checksumOf(bytes))) return null;
  const receipt = {
    topicId: uuidAt(bytes, AT.topicId),
    partition: bytes.readInt32BE(AT.partition),
    offset: Number(bytes.readBigInt64BE(AT.offset)),
    leaseId: uuidAt(bytes, AT.leaseId),
    deliveryCount: bytes.readInt16BE(AT.deliveryCount),
    stateEpoch: bytes.readInt32BE(AT.stateEpoch),
  };
  // One invalid settlement would fail the others in its request.
  const { partition, offset, deliveryCount, stateEpoch } = receipt;
  return Math.min(partition, offset, deliveryCount - 1, stateEpoch) >= 0 && Number.isSafeInteger(offset)
    ? receipt
    : null;
}

/** The input of the checksum: room for the fields, and then the queue's name. */
function bufferFor(queue: string): Buffer {
  return Buffer.from("\0".repeat(AT.checksum) + queue);
}

function uuidAt(bytes: Buffer, at: number): Uuid {
  return bytes.toString("base64url", at, at + UUID_BYTES) as Uuid;
}

function checksumOf(bytes: Buffer): string {
  return hash("sha256", bytes, "base64url").slice(0, CHECKSUM_CHARS);
}
