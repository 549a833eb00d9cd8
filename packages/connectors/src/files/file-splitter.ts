/** Splits a file into records at LF, CR LF or CR, and tracks their byte positions. */
import { CR, LF, RecordSplitter } from "@vitrine/formats/lines";

export interface FileRecord {
  /** Without its line break. */
  readonly bytes: Buffer;
  /** Position of its first byte. */
  readonly start: number;
  /** Position of the byte after its line break. */
  readonly end: number;
  /** It was taken without a line break, so the writer may still continue it. */
  readonly isOpen?: true;
  /** It ends with the last byte of the file, a CR, whose LF may still come. */
  readonly endsWithCr?: true;
}

export interface FileSplitter {
  /** The records that this chunk completes. */
  push(chunk: Buffer): FileRecord[];
  /** Bytes held back because their record has no line break yet. */
  readonly openBytes: number;
  /** Whether anything is held back. */
  readonly isHolding: boolean;
  /** The first record that is held back at the end of the file, or null. Reading must continue with a new splitter. */
  last(): FileRecord | null;
}

const SPACE = 0x20;
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf];

/** Returns the index of the CR or LF that ends a record at or after `from`, or -1. `at` is the chunk's position. */
type FindBreak = (chunk: Uint8Array, from: number, at: number) => number;

function splitterAt(position: number, findBreak: FindBreak): FileSplitter {
  let chunkPosition = position;
  let end = position;
  const splitter = new RecordSplitter((chunk, from) => findBreak(chunk, from, chunkPosition));
  const locate = (bytes: Uint8Array, breakBytes: number): FileRecord => {
    const start = end;
    end += bytes.length + breakBytes;
    return { bytes: bytes as Buffer, start, end };
  };
  return {
    get openBytes() {
      return splitter.heldBytes;
    },
    get isHolding() {
      return splitter.heldBytes > 0 || splitter.endsWithCr;
    },
    push(chunk) {
      const records = splitter.pushMapped(chunk, locate);
      chunkPosition += chunk.length;
      return records;
    },
    last() {
      const { endsWithCr } = splitter;
      const bytes = splitter.end();
      return bytes && (endsWithCr ? { ...locate(bytes, 1), endsWithCr } : { ...locate(bytes, 0), isOpen: true });
    },
  };
}

export function lineSplitter(position: number): FileSplitter {
  // Most files have only one kind of line break, so the search for the other kind runs once per chunk.
  let [searchedAt, lf, cr] = [-1, -1, -1];
  return splitterAt(position, (chunk, from, at) => {
    const isNewChunk = at !== searchedAt;
    searchedAt = at;
    if (isNewChunk || (lf !== -1 && lf < from)) lf = chunk.indexOf(LF, from);
    if (isNewChunk || (cr !== -1 && cr < from)) cr = chunk.indexOf(CR, from);
    return lf === -1 || cr === -1 ? Math.max(lf, cr) : Math.min(lf, cr);
  });
}

export interface CsvQuoting {
  /** Default `"`. */
  readonly quote?: string;
  /** Spaces may precede the opening quote of a cell. */
  readonly isSpaced?: boolean;
}

/** A line break between quotes belongs to its cell. `position` must be the start of a row. */
export function csvSplitter(position: number, separators: readonly string[], quoting: CsvQuoting = {}): FileSplitter {
  const quote = (quoting.quote ?? '"').charCodeAt(0);
  const isSpaced = quoting.isSpaced ?? false;
  const separates = new Uint8Array(256);
  for (const separator of separators) separates[separator.charCodeAt(0)] = 1;
  let isQuoted = false;
  /** A quote here would open a cell, or be the second of a doubled quote. */
  let mayOpen = true;
  return splitterAt(position, (chunk, from, at) => {
    for (let i = from, { length } = chunk; i < length; i++) {
      const byte = chunk[i]!;
      if (byte === quote) {
        mayOpen ||= isQuoted;
        if (mayOpen) isQuoted = !isQuoted;
      } else if ((byte === LF || byte === CR) && !isQuoted) {
        mayOpen = true;
        return i;
      } else if (separates[byte] === 1) mayOpen = true;
      else mayOpen &&= (isSpaced && byte === SPACE) || (at + i < 3 && byte === BYTE_ORDER_MARK[at + i]);
    }
    return -1;
  });
}
