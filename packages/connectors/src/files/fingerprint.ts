/** Checksums of the bytes read from a file, which distinguish an append from an overwrite (IO11). */
import type { FileHandle } from "node:fs/promises";
import { crc32 } from "node:zlib";

/** Verifying more would mean rereading large logs continuously. Beyond it, only the tail is covered. */
const HEAD_BYTES_MAX = 64 * 1024 * 1024;
const TAIL_BYTES = 4096;
const CHUNK_BYTES = 1024 * 1024;

/** Stored in the source offset. Offsets of earlier releases have only the head. */
export interface Checksums {
  readonly headBytes: number;
  readonly headCrc32: number;
  /** Position after the last byte that is covered. */
  readonly tailEnd: number;
  readonly tailCrc32: number;
}

export const NO_CHECKSUMS: Checksums = { headBytes: 0, headCrc32: 0, tailEnd: 0, tailCrc32: 0 };

export async function matchesTail(handle: FileHandle, { tailEnd, tailCrc32 }: Checksums): Promise<boolean> {
  return (await checksum(handle, Math.max(0, tailEnd - TAIL_BYTES), tailEnd)) === tailCrc32;
}

export async function matchesHead(handle: FileHandle, { headBytes, headCrc32 }: Checksums): Promise<boolean> {
  return (await checksum(handle, 0, headBytes)) === headCrc32;
}

/** Compares content that can only be read from its start. */
export class StreamChecksums {
  readonly #expected: Checksums;
  #sizeBytes = 0;
  #head = 0;
  #tail = 0;

  constructor(expected: Checksums) {
    this.#expected = expected;
  }

  /** Null until enough has been pushed. */
  get matches(): boolean | null {
    const { headBytes, headCrc32, tailEnd, tailCrc32 } = this.#expected;
    if (this.#sizeBytes >= headBytes && this.#head !== headCrc32) return false;
    return this.#sizeBytes < Math.max(headBytes, tailEnd) ? null : this.#tail === tailCrc32;
  }

  push(chunk: Buffer): void {
    const { headBytes, tailEnd } = this.#expected;
    const over = (from: number, to: number, sum: number) => {
      const part = chunk.subarray(Math.max(0, from - this.#sizeBytes), Math.max(0, to - this.#sizeBytes));
      return part.length === 0 ? sum : crc32(part, sum);
    };
    this.#head = over(0, headBytes, this.#head);
    this.#tail = over(tailEnd - TAIL_BYTES, tailEnd, this.#tail);
    this.#sizeBytes += chunk.length;
  }
}

/** Also covers the file up to `end`. `chunk` holds the bytes just before `end`; anything else is read from the file. */
export async function extended(handle: FileHandle, known: Checksums, end: number, chunk: Buffer): Promise<Checksums> {
  if (end <= known.tailEnd) return known;
  const chunkStart = end - chunk.length;
  const over = async (from: number, to: number, initial: number) => {
    const split = Math.min(to, Math.max(from, chunkStart));
    const before = (await checksum(handle, from, split, initial)) ?? initial;
    return split === to ? before : crc32(chunk.subarray(split - chunkStart, to - chunkStart), before);
  };
  const headBytes = Math.max(known.headBytes, Math.min(end, HEAD_BYTES_MAX));
  return {
    headBytes,
    headCrc32: await over(known.headBytes, headBytes, known.headCrc32),
    tailEnd: end,
    tailCrc32: await over(Math.max(0, end - TAIL_BYTES), end, 0),
  };
}

/** Null if the file ends before `to`. */
async function checksum(handle: FileHandle, from: number, to: number, initial = 0): Promise<number | null> {
  let sum = initial;
  for (let at = from; at < to;) {
    const chunk = await readAt(handle, at, Math.min(CHUNK_BYTES, to - at));
    if (chunk.length === 0) return null;
    sum = crc32(chunk, sum);
    at += chunk.length;
  }
  return sum;
}

export async function readAt(handle: FileHandle, position: number, bytes: number): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(bytes);
  const { bytesRead } = await handle.read(buffer, 0, bytes, position);
  return buffer.subarray(0, bytesRead);
}
