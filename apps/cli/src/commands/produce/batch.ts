/** The body of one produce request, with the input lines of its records. Pure. */

/** Below the API's limit for one line. A larger record is sent alone. */
export const LINE_BYTES_MAX = 1_000_000;
const RECORDS_MAX = 100_000;
const LF = 0x0a;

export interface CsvForm {
  /** Precedes the rows in each request. */
  readonly head: string;
  readonly hasHeader: boolean;
  readonly types: () => string | null;
}

export interface InputRecord {
  readonly line: number;
  /** Greater than `line` for a CSV row with line breaks in its cells. */
  readonly lastLine: number;
  readonly form: "value" | "envelope" | CsvForm;
  /** A value has no LF, and at most `LINE_BYTES_MAX` bytes. */
  readonly bytes: Uint8Array;
}

export class Batch {
  readonly form: InputRecord["form"];
  /** It has one record, which is too large for a line. */
  readonly isLarge: boolean;
  readonly lines: number[] = [];
  readonly lastLines: number[] = [];
  readonly buffer: Buffer<ArrayBuffer>;
  #length: number;

  /** It overwrites `spare`, unless that is too small for the first record. */
  constructor(first: InputRecord, spare: Buffer<ArrayBuffer>) {
    const head = typeof first.form === "string" ? "" : first.form.head;
    const neededBytes = Buffer.byteLength(head) + first.bytes.length + 1;
    this.form = first.form;
    this.isLarge = first.bytes.length > LINE_BYTES_MAX;
    this.buffer = neededBytes <= spare.length ? spare : Buffer.allocUnsafe(neededBytes);
    this.#length = this.buffer.write(head);
    this.#append(first);
  }

  get body(): Uint8Array<ArrayBuffer> {
    return this.buffer.subarray(0, this.#length);
  }

  /** Returns false if the record needs another batch. */
  add(record: InputRecord, bytesMax: number): boolean {
    const { length } = record.bytes;
    const hasRoom = this.lines.length < RECORDS_MAX && this.#length + length < Math.min(bytesMax, this.buffer.length);
    if (!hasRoom || this.isLarge || record.form !== this.form || length > LINE_BYTES_MAX) return false;
    this.#append(record);
    return true;
  }

  #append({ line, lastLine, bytes }: InputRecord): void {
    this.buffer.set(bytes, this.#length);
    this.#length += bytes.length;
    this.buffer[this.#length++] = LF;
    this.lines.push(line);
    this.lastLines.push(lastLine);
  }
}
