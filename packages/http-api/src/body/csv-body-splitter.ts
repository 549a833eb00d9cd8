/** Reads a CSV body, and notices that its sender has removed the line breaks. */
import { httpProblem } from "@vitrine/api";
import { type CsvOptions, CsvReader, type CsvRecord } from "@vitrine/formats/csv";
import type { FileError } from "@vitrine/formats/files";
import { CR, LF } from "@vitrine/formats/lines";
import { type BodySplitter, fileSplitter } from "./body-splitter.ts";
import { rejectingFileErrors } from "./text-encoding.ts";

const LINE_BREAKS_HINT =
  "the text has no line break; curl -d @FILE strips them: send the file with --data-binary @FILE, or with -X POST -T FILE";

const NO_ROWS = httpProblem("no-records", "the CSV has a header line but no rows");

export function csvBodySplitter(options: CsvOptions): BodySplitter<CsvRecord | FileError> {
  const reader = rejectingFileErrors(() => new CsvReader(options));
  const splitter = fileSplitter(reader);
  let hasLineBreak = false;
  return {
    ...splitter,
    push(chunk) {
      hasLineBreak ||= chunk.includes(LF) || chunk.includes(CR);
      return splitter.push(chunk);
    },
    problem() {
      const problem = splitter.problem();
      if (hasLineBreak || problem?.status === 400 || !options.hasHeader) return problem;
      // All rows have become one header.
      if (problem === null) return reader.table && { ...NO_ROWS, hint: LINE_BREAKS_HINT };
      return { ...problem, hint: `${LINE_BREAKS_HINT}; otherwise ${problem.hint}` };
    },
  };
}
