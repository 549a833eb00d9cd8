import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { copyInto } from "@vitrine/protocol/copy-into";

/** Pieces up to this total size are joined, because the copy is cheaper than a vectored write. */
const ONE_PIECE_BYTES = 32 * 1024;

/** Shared by all sockets, because most writes complete synchronously. */
let joined = Buffer.allocUnsafeSlow(ONE_PIECE_BYTES);

/** Writes buffers with as few system calls as possible. */
export function writePieces(socket: Socket, pieces: readonly Uint8Array[]): void {
  if (pieces.length <= 1) {
    if (pieces.length === 1) socket.write(pieces[0]!);
    return;
  }
  let sizeBytes = 0;
  for (const piece of pieces) sizeBytes += piece.length;
  // A TLS socket joins the pieces itself, and never completes a write synchronously.
  if (sizeBytes <= ONE_PIECE_BYTES && !(socket instanceof TLSSocket)) {
    let at = 0;
    for (const piece of pieces) {
      copyInto(joined, piece, at);
      at += piece.length;
    }
    socket.write(joined.subarray(0, sizeBytes));
    // The socket still references the buffer, so it cannot be reused.
    if (socket.writableLength > 0) joined = Buffer.allocUnsafeSlow(ONE_PIECE_BYTES);
    return;
  }
  socket.cork();
  for (const piece of pieces) socket.write(piece);
  socket.uncork();
}
