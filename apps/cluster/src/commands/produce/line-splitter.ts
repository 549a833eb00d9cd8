/** Splits a byte stream at LF without decoding it. Pure. */
import { CommandError } from "../command-error.ts";

/** The HTTP API's limit for one request body. */
const RECORD_BYTES_MAX = 16 * 1024 * 1024;
const LF = 0x0a;

export class LineSplitter {
  readonly #splits: boolean;
  #parts: Buffer[] = [];
  #bytes = 0;

  /** With `splits` false, the whole input is one record. */
  constructor(splits: boolean) {
    this.#splits = splits;
  }

  /** The lines that this chunk completes, without their LF. */
  *push(chunk: Buffer): Generator<Buffer> {
    let start = 0;
    for (let end = this.#splits ? chunk.indexOf(LF) : -1; end !== -1; end = chunk.indexOf(LF, start)) {
      this.#add(chunk.subarray(start, end));
      start = end + 1;
      yield this.#take();
    }
    if (start < chunk.length) this.#add(chunk.subarray(start));
  }

  /** The last line, if the input does not end with LF. */
  *end(): Generator<Buffer> {
    if (this.#bytes > 0 || !this.#splits) yield this.#take();
  }

  #add(part: Buffer): void {
    this.#parts.push(part);
    this.#bytes += part.length;
    if (this.#bytes > RECORD_BYTES_MAX) throw new CommandError("the record is larger than 16 MiB");
  }

  #take(): Buffer {
    const line = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts);
    this.#parts = [];
    this.#bytes = 0;
    return line;
  }
}
