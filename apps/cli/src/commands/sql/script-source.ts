/** Reads a SQL script as editors and shells save it: in UTF-8 or UTF-16, with or without a byte-order mark. */
import { createReadStream } from "node:fs";
import { errorMessageOf } from "@vitrine/core";
import { errorCodeOf } from "@vitrine/app-server/outcome";
import { CommandError } from "@vitrine/app-server/command-error";

export interface ScriptSource {
  /** For error messages. Null if the text was typed, or given as an argument. */
  readonly name: string | null;
  readonly text: string;
}

export const SCRIPT_BYTES_MAX = 8 * 1024 * 1024;
export const LINE_BREAK = /\r\n?|\n/;

const REASONS: ReadonlyMap<string, string> = new Map([
  ["ENOENT", "the file does not exist"],
  ["EISDIR", "it is a directory"],
]);

export const readScriptFile = (path: string): Promise<ScriptSource> => readScript(path, () => createReadStream(path));
export const readStandardInput = (): Promise<ScriptSource> => readScript("stdin", () => process.stdin);

async function readScript(name: string, open: () => AsyncIterable<Buffer>): Promise<ScriptSource> {
  try {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of open()) {
      if ((sizeBytes += chunk.length) > SCRIPT_BYTES_MAX)
        throw new Error("it is larger than 8 MiB; split it, or load bulk data with `vitrine produce`");
      chunks.push(chunk);
    }
    return { name, text: decode(Buffer.concat(chunks)) };
  } catch (error) {
    throw new CommandError(`Cannot read ${name}: ${REASONS.get(errorCodeOf(error)) ?? errorMessageOf(error)}.`);
  }
}

/** Code pages are not guessed, because a wrong guess would silently change string literals. */
function decode(bytes: Buffer): string {
  const encoding = encodingOf(bytes);
  const text = new TextDecoder(encoding).decode(bytes);
  if (text.includes("\0")) throw new Error("it is not UTF-8 or UTF-16 text; save the statements as UTF-8");
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const line = text.slice(0, text.indexOf("\ufffd")).split(LINE_BREAK).length;
    throw new Error(`line ${line} is not valid ${encoding.toUpperCase()}; save it as UTF-8`);
  }
  // DOS tools such as `copy` end a file with Ctrl-Z.
  return text.endsWith("\x1a") ? text.slice(0, -1) : text;
}

/** A script begins with an ASCII character, so UTF-16 is recognizable without a byte-order mark too. */
function encodingOf([first, second]: Buffer): string {
  if ((first === 0xff && second === 0xfe) || second === 0) return "utf-16le";
  return (first === 0xfe && second === 0xff) || first === 0 ? "utf-16be" : "utf-8";
}
