import type { Batch } from "@vitrine/storage/log";
import { copyInto } from "@vitrine/protocol/copy-into";

/**
 * Concatenates batches for a Fetch response, without copying if they are adjacent in memory. Null if there are none.
 */
export function joinBatches(batches: readonly Batch[]): Uint8Array | null {
  const pieces = piecesOf(batches);
  if (pieces.length <= 1) return pieces[0] ?? null;
  const joined = new Uint8Array(pieces.reduce((sizeBytes, piece) => sizeBytes + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    copyInto(joined, piece, at);
    at += piece.length;
  }
  return joined;
}

/**
 * Returns views of the batches for writing to a socket, merging adjacent ones. A copy for each follower would cause
 * several full garbage collections per second.
 */
export function piecesOf(batches: readonly Batch[]): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let next = 0; next < batches.length;) {
    const { bytes } = batches[next++]!;
    const { buffer, byteOffset } = bytes;
    let end = byteOffset + bytes.length;
    for (; next < batches.length; next++) {
      const { bytes: neighbour } = batches[next]!;
      if (neighbour.buffer !== buffer || neighbour.byteOffset !== end) break;
      end += neighbour.length;
    }
    const sizeBytes = end - byteOffset;
    pieces.push(sizeBytes === bytes.length ? bytes : new Uint8Array(buffer, byteOffset, sizeBytes));
  }
  return pieces;
}
