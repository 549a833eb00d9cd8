/** The file reader's conversion of whole bodies to UTF-8, and its errors as problems. */
import { httpProblem, type Problem, throwProblem } from "@vitrine/api";
import * as files from "@vitrine/formats/files";

const spell: files.OptionSpelling = (option, value) =>
  option === "charset" || option === "header"
    ? `Content-Type: ${option === "header" ? "text/csv" : "..."}; ${option}=${value}`
    : `${option}=${encodeURIComponent(value).replaceAll(/%3A|%2C/g, decodeURIComponent)}`;

const OTHER_FIXES: Partial<Record<files.FileErrorKind, string>> = {
  "not-utf-8": ". Send gzip with Content-Encoding: gzip, and binary data to /values as application/octet-stream",
  "array-in-lines": ", or send it with Content-Type: application/json and split=array",
};

export const ENCODING_HINT = files.encodingFix(spell) + OTHER_FIXES["not-utf-8"]!;

export function fileProblem({ kind, line, message, fix }: files.FileError): Problem {
  const hint = fix(spell) + (OTHER_FIXES[kind] ?? "");
  return httpProblem(kind, message, { hint, extra: line === null ? {} : { line } });
}

/** Throws the problem of a `FileError`. */
export function rejectingFileErrors<Result>(work: () => Result): Result {
  const result = files.orFileError(work);
  return result instanceof files.FileError ? throwProblem(fileProblem(result)) : result;
}

/** Invalid UTF-8 passes through, so that the JSON parser can reject it with a position. */
export function toUtf8(bytes: Uint8Array, charset: string | null): Uint8Array {
  return rejectingFileErrors(() => files.toUtf8(bytes, charset));
}
