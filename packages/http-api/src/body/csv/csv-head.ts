/** Buffers the start of a CSV body until its separator is known, and rejects an ambiguous one. */
import { httpProblem } from "@vitrine/api";
import { CSV_SEPARATORS } from "@vitrine/core";
import { type CsvAmbiguity, CsvSampler } from "@vitrine/formats/csv";
import { throwProblem } from "@vitrine/operations";

export interface CsvHeadOptions {
  /** Null to detect it. */
  readonly separator: string | null;
  /** Line of the column names, from 1. Null for the first non-empty line. */
  readonly headerLine: number | null;
  /** Beyond this size, detection uses the rows received so far. */
  readonly bytesMax: number;
}

export interface CsvBeginning {
  readonly separator: string;
  /** Whether the spaces after separators are dropped. */
  readonly spaced: boolean;
  /** Line at which `rest` begins. */
  readonly line: number;
  /** The bytes received so far, without skipped lines. */
  readonly rest: Buffer;
}

export class CsvHead {
  readonly #sampler: CsvSampler;
  readonly #held: Uint8Array[] = [];
  #bytesLeft: number;

  constructor({ separator, headerLine, bytesMax }: CsvHeadOptions) {
    this.#sampler = new CsvSampler({ separator, headerLine: headerLine ?? 1 });
    this.#bytesLeft = bytesMax;
  }

  /** Null if more input is needed. */
  push(chunk: Uint8Array): CsvBeginning | null {
    this.#held.push(chunk);
    this.#bytesLeft -= chunk.length;
    // In Latin-1, an index into the text is also one into the bytes.
    const text = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString("latin1");
    return this.#sampler.push(text) || this.#bytesLeft < 0 ? this.end() : null;
  }

  end(): CsvBeginning {
    const { separator, isSpaced, ambiguity, index, line } = this.#sampler.end();
    if (ambiguity !== null) throwProblem(problemOf(ambiguity));
    const rest = Buffer.concat(this.#held).subarray(index);
    return { separator, spaced: isSpaced, line, rest };
  }
}

function problemOf(ambiguity: CsvAmbiguity) {
  const { line } = ambiguity.header;
  const namesOf = (matches: (separator: string) => boolean) =>
    Object.entries(CSV_SEPARATORS).flatMap(([name, separator]) => (matches(separator) ? [name] : []));
  if (ambiguity.kind === "separator")
    return unclear(
      `line ${line} can be split at ${ambiguity.candidates.map((one) => JSON.stringify(one)).join(" or at ")}`,
      `specify separator=${namesOf((one) => ambiguity.candidates.includes(one)).join(" or separator=")}`,
    );
  const { row } = ambiguity;
  const [absent = "tab"] = namesOf((one) => !row.text.includes(one));
  return unclear(
    `lines ${line} and ${row.line} have different numbers of cells: line ${line} may be a ` +
      "title, or the table may have one column",
    `specify the header line, for example header_line=${row.line}; for a single column, specify a separator ` +
      `that does not occur in it: separator=${absent}`,
  );
}

function unclear(detail: string, hint: string) {
  return httpProblem({ status: 422, slug: "unclear-csv", title: "Ambiguous CSV", detail, hint });
}
