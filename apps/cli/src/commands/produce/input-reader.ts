/** Converts the chunks of the input to records for `BatchSender`. */
import { CommandError } from "@vitrine/app-server/command-error";
import { warn } from "../run-command.ts";
import type { InputError, InputRecord } from "./batch-sender.ts";
import { checkFirstLine, type InputOptions, toEnvelope } from "./input-record.ts";
import { LineSplitter } from "./line-splitter.ts";

/** The first error ends the input. */
export type InputItems = Iterable<InputRecord | InputError>;

/** Returns the records that a chunk completes. A null chunk is the end of the input. */
export type InputReader = (chunk: Buffer | null) => InputItems | Promise<InputItems>;

export function lineReader(options: InputOptions): InputReader {
  const splitter = new LineSplitter(options.format !== "whole");
  let line = 1;
  return function* (chunk) {
    try {
      for (const bytes of chunk === null ? splitter.end() : splitter.push(chunk)) {
        if (line === 1) for (const warning of checkFirstLine(bytes, options)) warn(warning);
        const text = toEnvelope(bytes, options);
        if (text !== null) yield { line, lastLine: line, text };
        line++;
      }
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      yield { line, message: error.message };
    }
  };
}
