/**
 * Test batches: a real v2 header, an arbitrary payload, and a checksum in the CRC field that `hasValidCrc` verifies.
 */
import { type BatchMetadata, Offset } from "@vitrine/core";
import type { TransactionMarkerSpec } from "../src/index.ts";
import {
  ATTRIBUTE,
  BATCH_AT,
  BATCH_HEADER_BYTES,
  isBatchError,
  patchBatch,
  readBatchMetadata,
} from "@vitrine/protocol/batch";

export interface BatchSpec {
  readonly value: number;
  readonly records?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly baseOffset?: number;
  readonly leaderEpoch?: number;
  /** The payload size. Defaults to 4 bytes. */
  readonly sizeBytes?: number;
}

/** A batch whose payload is one number, so that histories can be compared. */
export function makeBatch(spec: BatchSpec): { bytes: Uint8Array; meta: BatchMetadata } {
  const payload = new Uint8Array(spec.sizeBytes ?? 4);
  new DataView(payload.buffer).setInt32(0, spec.value);
  const bytes = sealed(payload, spec, spec.isTransactional ? ATTRIBUTE.transactional : 0);
  const meta = readBatchMetadata(bytes);
  if (isBatchError(meta)) throw new Error(meta.message);
  return { bytes, meta };
}

/** The control batch that ends a transaction. */
export function makeMarker(marker: Omit<TransactionMarkerSpec, "transactionVersion" | "nowMs">): Uint8Array {
  const { producerId, producerEpoch, coordinatorEpoch, commits } = marker;
  // The record, key and value lengths are zigzag-encoded, which doubles them. Key and value start with a version.
  const payload = Uint8Array.of(32, 0, 0, 0, 8, 0, 0, 0, commits ? 1 : 0, 12, 0, 0, 0, 0, 0, coordinatorEpoch, 0);
  return sealed(payload, { producerId, producerEpoch }, ATTRIBUTE.transactional | ATTRIBUTE.control);
}

function sealed(payload: Uint8Array, spec: Omit<BatchSpec, "value">, attributes: number): Uint8Array {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
  bytes.set(payload, BATCH_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setInt16(BATCH_AT.attributes, attributes);
  const records = spec.records ?? 1;
  view.setInt32(BATCH_AT.batchLength, bytes.length - 12);
  view.setInt8(BATCH_AT.magic, 2);
  view.setInt32(BATCH_AT.lastOffsetDelta, records - 1);
  view.setInt32(BATCH_AT.recordCount, records);
  view.setInt32(BATCH_AT.producerId, (spec.producerId ?? -1) < 0 ? -1 : 0);
  view.setInt32(BATCH_AT.producerId + 4, spec.producerId ?? -1);
  view.setInt16(BATCH_AT.producerEpoch, spec.producerEpoch ?? (spec.producerId === undefined ? -1 : 0));
  view.setInt32(BATCH_AT.baseSequence, spec.baseSequence ?? -1);
  view.setUint32(BATCH_AT.crc, checksum(bytes));
  patchBatch(bytes, Offset(spec.baseOffset ?? 0), spec.leaderEpoch ?? -1);
  return bytes;
}

export function hasValidCrc(batch: Uint8Array): boolean {
  return new DataView(batch.buffer, batch.byteOffset).getUint32(BATCH_AT.crc) === checksum(batch);
}

export function valueOf(batch: Uint8Array): number {
  return new DataView(batch.buffer, batch.byteOffset).getInt32(BATCH_HEADER_BYTES);
}

function checksum(bytes: Uint8Array): number {
  let sum = 17;
  for (let at = BATCH_AT.attributes; at < bytes.length; at++) sum = (Math.imul(sum, 31) + bytes[at]!) >>> 0;
  return sum;
}
