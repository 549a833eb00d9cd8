import zlib from "node:zlib";
import { ProtocolError } from "../protocol-error.ts";

/** Programs that pack in parallel write a frame for some megabytes each. Every frame costs the time of an ordinary batch, whatever is in it. */
const FRAMES_MAX = 1_000;

/** What Node's decoder tells when it is asked for `info`: `bytesWritten` are those that it took in. */
interface Decompressed {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

/**
 * Unpacks zstd frames that follow each other (RFC 8878, section 3.1), of which Node's decoder reads the first and passes over the rest. Throws a RangeError
 * beyond `maxBytes`.
 */
export function decompressZstd(bytes: Uint8Array, maxBytes: number, chunkSize: number): Uint8Array {
  const parts: Buffer[] = [];
  let size = 0;
  let at = 0;
  do {
    if (parts.length === FRAMES_MAX)
      throw new ProtocolError(`the zstd payload has more than ${FRAMES_MAX} frames`, "CORRUPT_MESSAGE");
    // Node rejects a limit of 0; the check below covers that case.
    const options = { maxOutputLength: Math.max(1, maxBytes - size), chunkSize, info: true };
    const { buffer, engine } = zlib.zstdDecompressSync(bytes.subarray(at), options) as unknown as Decompressed;
    parts.push(buffer);
    size += buffer.length;
    if (size > maxBytes) throw new RangeError(`more than ${maxBytes} bytes`);
    at += engine.bytesWritten;
  } while (at < bytes.length);
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts, size);
}
