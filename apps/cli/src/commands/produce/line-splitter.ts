/** The records in the input of `vitrine produce`. */
import { RecordSplitter } from "@vitrine/formats/lines";
import { CommandError } from "@vitrine/app-server/command-error";

/** The HTTP API's limit for one request body. */
const RECORD_BYTES_MAX = 16 * 1024 * 1024;

export class LineSplitter {
  readonly #splits: boolean;
  readonly #splitter: RecordSplitter;

  /** With `splits` false, the whole input is one record. */
  constructor(splits: boolean) {
    this.#splits = splits;
    this.#splitter = new RecordSplitter(splits ? "lines" : () => -1, RECORD_BYTES_MAX);
  }

  /** The lines that this chunk completes, without their LF. */
  *push(chunk: Buffer): Generator<Buffer> {
    yield* this.#splitter.push(chunk) as Buffer[];
    if (this.#splitter.overflow) throw new CommandError("the record is larger than 16 MiB");
  }

  /** The last line, if the input does not end with LF. */
  *end(): Generator<Buffer> {
    const last = this.#splitter.end() as Buffer | null;
    if (last !== null || !this.#splits) yield last ?? Buffer.alloc(0);
  }
}
