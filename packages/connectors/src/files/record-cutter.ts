/** Splits the bytes of a file into records at LF, CR LF or CR. Each record knows where reading resumes after it. */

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

export interface RecordCutter {
  /** The records that this chunk completes. */
  push(chunk: Buffer): FileRecord[];
  /** Bytes held back because their record has no line break yet. */
  readonly openBytes: number;
  /** Whether anything is held back. */
  readonly isHolding: boolean;
  /** The first record that is held back at the end of the file, or null. A new cutter must read what follows it. */
  last(): FileRecord | null;
}

export const LF = 0x0a;
export const CR = 0x0d;
const SPACE = 0x20;
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf];

/** Returns the index of the CR or LF that ends a record at or after `from`, or -1. `at` is the chunk's position. */
type FindBreak = (chunk: Buffer, from: number, at: number) => number;

class Cutter implements RecordCutter {
  readonly #findBreak: FindBreak;
  /** Position of the first byte that is held back. */
  #position: number;
  #open: Buffer[] = [];
  /** The last chunk ended with a CR, and the next one may start with its LF. */
  #endsWithCr = false;
  openBytes = 0;

  constructor(position: number, findBreak: FindBreak) {
    this.#position = position;
    this.#findBreak = findBreak;
  }

  get isHolding(): boolean {
    return this.openBytes > 0 || this.#endsWithCr;
  }

  push(chunk: Buffer): FileRecord[] {
    if (chunk.length === 0) return [];
    const records: FileRecord[] = [];
    let from = 0;
    if (this.#endsWithCr) {
      from = chunk[0] === LF ? 1 : 0;
      records.push(this.#close(chunk.subarray(0, 0), 1 + from));
    }
    const at = this.#position + this.openBytes - from;
    let end = this.#findBreak(chunk, from, at);
    for (; end !== -1; end = this.#findBreak(chunk, from, at)) {
      this.#endsWithCr = chunk[end] === CR && end === chunk.length - 1;
      if (this.#endsWithCr) break;
      const breakBytes = chunk[end] === CR && chunk[end + 1] === LF ? 2 : 1;
      records.push(this.#close(chunk.subarray(from, end), breakBytes));
      from = end + breakBytes;
    }
    const rest = chunk.subarray(from, this.#endsWithCr ? end : chunk.length);
    if (rest.length > 0) this.#open.push(rest);
    this.openBytes += rest.length;
    return records;
  }

  last(): FileRecord | null {
    if (this.#endsWithCr) return { ...this.#close(Buffer.alloc(0), 1), endsWithCr: true };
    return this.openBytes === 0 ? null : { ...this.#close(Buffer.alloc(0), 0), isOpen: true };
  }

  #close(rest: Buffer, breakBytes: number): FileRecord {
    const bytes = this.openBytes === 0 ? rest : Buffer.concat([...this.#open, rest]);
    const start = this.#position;
    this.#open = [];
    this.openBytes = 0;
    this.#endsWithCr = false;
    this.#position += bytes.length + breakBytes;
    return { bytes, start, end: this.#position };
  }
}

export function lineCutter(position: number): RecordCutter {
  // Most files have only one kind of line break, so the search for the other kind runs once per chunk.
  let [searchedAt, lf, cr] = [-1, -1, -1];
  return new Cutter(position, (chunk, from, at) => {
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
export function csvCutter(position: number, separators: readonly string[], quoting: CsvQuoting = {}): RecordCutter {
  const quote = (quoting.quote ?? '"').charCodeAt(0);
  const isSpaced = quoting.isSpaced ?? false;
  const separates = new Uint8Array(256);
  for (const separator of separators) separates[separator.charCodeAt(0)] = 1;
  let isQuoted = false;
  /** A quote here would open a cell, or be the second of a doubled quote. */
  let mayOpen = true;
  return new Cutter(position, (chunk, from, at) => {
    for (let i = from; i < chunk.length; i++) {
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
