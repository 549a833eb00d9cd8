/** Converts the input to records for `BatchSender`, with the shared file reader. */
import { CommandError } from "@vitrine/app-server/command-error";
import { FileError, type FileLine, type FileReader, LineReader, type OptionSpelling } from "@vitrine/formats/files";
import { orFileError, UTF8 } from "@vitrine/formats/files";
import { isJson } from "../is-json.ts";
import { type InputRecord, LINE_BYTES_MAX } from "./batch.ts";
import type { InputError } from "./batch-sender.ts";
import { checkFirstLine, type InputOptions, toEnvelope } from "./input-record.ts";

/** The HTTP API's limit for one request body. */
const RECORD_BYTES_MAX = 16 * 1024 * 1024;

export interface InputReader {
  /** The records that a step of the reader completes. The first error ends the input. */
  read(step: Uint8Array | "release" | "end"): Iterable<InputRecord | InputError>;
  isHolding(): boolean;
}

const spell: OptionSpelling = (option, value) => {
  const argument = /^[\w:,.-]+$/.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`;
  return option === "header" ? "--header-absent" : `--${option.replace("_", "-")} ${argument}`;
};

/** `convert` throws a `CommandError` for an invalid item, and returns null for one that is left out. */
export function inputReader<Item extends { readonly line: number }>(
  open: () => FileReader<Item>,
  convert: (item: Item) => InputRecord | null,
  otherFix = "",
): InputReader {
  const reader = orFileError(open);
  if (reader instanceof FileError) throw new CommandError(reader.explain(spell));
  const errorOf = (error: FileError): InputError => {
    const message = error.explain(spell) + (error.kind === "not-utf-8" ? otherFix : "");
    if (error.line === null) throw new CommandError(message);
    return { line: error.line, message };
  };
  return {
    isHolding: () => reader.isHolding(),
    *read(step) {
      for (const item of typeof step === "string" ? reader[step]() : reader.push(step)) {
        if (item instanceof FileError) return yield errorOf(item);
        try {
          const record = convert(item);
          if (record !== null) yield record;
        } catch (error) {
          if (error instanceof FileError) return yield errorOf(error);
          if (!(error instanceof CommandError)) throw error;
          return yield { line: item.line, message: error.message };
        }
      }
      if (reader.error !== null) yield errorOf(reader.error);
    },
  };
}

export function lineReader(options: InputOptions): InputReader {
  const { format = "lines", charset = null } = options;
  const open = () =>
    format === "whole"
      ? wholeReader()
      : new LineReader({
          format: format === "lines" || format === "bytes" ? format : "ndjson",
          charset,
          recordBytesMax: RECORD_BYTES_MAX,
        });
  // The server stores such lines as they are, which costs much less than an envelope.
  const { key, keySeparator, header, tombstone } = options;
  const isBare =
    (format === "lines" || format === "ndjson") && (key ?? keySeparator ?? header ?? tombstone) === undefined;
  let isFirst = true;
  const convert = ({ line, bytes }: FileLine): InputRecord | null => {
    if (isFirst) checkFirstLine(Buffer.from(bytes), options);
    isFirst = false;
    if (format === "ndjson" && !isJson(UTF8.decode(bytes, line))) throw new CommandError("the line is not valid JSON");
    if (isBare && bytes.length <= LINE_BYTES_MAX) return { line, lastLine: line, form: "value", bytes };
    const text = toEnvelope(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), options);
    return text === null ? null : { line, lastLine: line, form: "envelope", bytes: Buffer.from(text) };
  };
  return inputReader(open, convert, format === "lines" ? "; for binary lines, pass --format bytes" : "");
}

function wholeReader(): FileReader<FileLine> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  const tooLarge = new FileError("record-too-large", 1, "the record is larger than 16 MiB", () => "split it");
  return {
    error: null,
    push(chunk) {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      return sizeBytes > RECORD_BYTES_MAX ? [tooLarge] : [];
    },
    release: () => [],
    isHolding: () => false,
    end: () => [{ line: 1, bytes: Buffer.concat(chunks) }],
  };
}
