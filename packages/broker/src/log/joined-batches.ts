import type { Batch } from "@vitrine/log";
import { copyInto } from "@vitrine/protocol/copy-into";

/** Whole batches one after another, as a Fetch response carries them; null: none. What was read from disk together lies together already. */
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
 * The same for an answer that is written to a connection: the pieces as they lie in memory, neighbours as one. To join them for each follower made the
 * garbage collector look through the whole heap several times a second.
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
