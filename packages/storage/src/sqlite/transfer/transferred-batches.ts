/**
 * Moves the result of a cold read to the broker's thread without a copy. Use it only for batches that are released
 * explicitly (L100): V8 counts transferred memory, and would run a major collection every few reads.
 */
import { holdMemory, type MemoryHolds, registerMemory } from "@vitrine/core";
import type { TransferredBatches } from "./messages.ts";

/** Smaller batches are joined, because transferring a buffer costs about as much as copying this many bytes. */
const OWN_BUFFER_MIN_BYTES = 64 * 1024;

/** The caller must not use the batches after their buffers have been transferred. */
export function toTransferred(batches: readonly Buffer[]): TransferredBatches {
  const sizes = batches.map(({ length }) => length);
  const sizeBytes = sizes.reduce((sum, size) => sum + size, 0);
  const owned = batches.map(ownBufferOf);
  const areLarge = batches.length === 1 || sizeBytes >= batches.length * OWN_BUFFER_MIN_BYTES;
  if (areLarge && owned.every((buffer) => buffer !== null)) return { buffers: owned, sizes };
  const joined = Buffer.allocUnsafeSlow(sizeBytes);
  let at = 0;
  for (const bytes of batches) at += bytes.copy(joined, at);
  return { buffers: [joined.buffer], sizes };
}

/** A view of each batch. Releasing the last reference detaches the buffer, which frees it immediately. */
export function fromTransferred({ buffers, sizes }: TransferredBatches, holds: MemoryHolds | undefined): Uint8Array[] {
  for (const buffer of buffers) {
    registerMemory(buffer, () => void buffer.transfer(0));
    holdMemory(buffer, holds);
  }
  if (buffers.length === sizes.length) return buffers.map((buffer, at) => new Uint8Array(buffer, 0, sizes[at]));
  let end = 0;
  return sizes.map((size) => new Uint8Array(buffers[0]!, (end += size) - size, size));
}

/**
 * Null if the buffer also holds other data, as Node's pool of small Buffers does. A range that was cut to the read's
 * limit leaves the end of its buffer unused.
 */
function ownBufferOf({ buffer, byteOffset, length }: Buffer): ArrayBuffer | null {
  const isOwn = buffer.byteLength === length || (byteOffset === 0 && length > Buffer.poolSize);
  return buffer instanceof ArrayBuffer && isOwn ? buffer : null;
}
