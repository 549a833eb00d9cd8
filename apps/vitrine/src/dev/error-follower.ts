/**
 * Shows what goes wrong in a cluster's processes, which otherwise write only to its `logs` folder. While a contributor
 * edits them, a crash or an exception is expected, and must not look like a request that hangs.
 */
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";

/** The `level` of an error in a `.log` file. */
const ERROR_LEVEL = 50;
/** A process that writes faster than this per poll is shown with a delay. */
const POLL_BYTES_MAX = 1024 * 1024;

interface LogEntry {
  readonly level?: number;
  readonly msg?: string;
  readonly error?: string;
  readonly stack?: string;
}

export class ErrorFollower {
  readonly #logsDir: string;
  /** By file name: the end of the last line that was shown or skipped. */
  readonly #positions = new Map<string, number>();

  /** Skips what the files have now, which earlier runs wrote. */
  constructor(dataDir: string) {
    this.#logsDir = join(dataDir, "logs");
    for (const name of this.#fileNames()) this.#positions.set(name, this.#sizeOf(name));
  }

  /** The new errors of each `.log` file, and all new lines of each `.out` file, after the name of their process. */
  poll(): string[] {
    return this.#fileNames().flatMap((name) => {
      const lines = this.#readLines(name);
      const shown = name.endsWith(".out") ? lines : lines.flatMap(errorLinesOf);
      return shown.map((line) => `[${name.slice(0, name.lastIndexOf("."))}] ${line}`);
    });
  }

  #fileNames(): string[] {
    return existsSync(this.#logsDir) ? readdirSync(this.#logsDir).filter((name) => /\.(log|out)$/.test(name)) : [];
  }

  #sizeOf(name: string): number {
    return statSync(join(this.#logsDir, name), { throwIfNoEntry: false })?.size ?? 0;
  }

  #readLines(name: string): string[] {
    const sizeBytes = this.#sizeOf(name);
    const known = this.#positions.get(name) ?? 0;
    // A file that has become shorter was rotated.
    const position = sizeBytes < known ? 0 : known;
    const bytes = Buffer.alloc(Math.min(sizeBytes - position, POLL_BYTES_MAX));
    if (bytes.length > 0) {
      const descriptor = openSync(join(this.#logsDir, name), "r");
      readSync(descriptor, bytes, { position });
      closeSync(descriptor);
    }
    // An unfinished line waits for the next poll, unless it alone fills this one.
    const end = bytes.lastIndexOf("\n") + 1 || (bytes.length === POLL_BYTES_MAX ? bytes.length : 0);
    this.#positions.set(name, position + end);
    return bytes.toString("utf8", 0, end).split("\n").filter(Boolean);
  }
}

function errorLinesOf(line: string): string[] {
  let entry: LogEntry;
  try {
    entry = JSON.parse(line) as LogEntry;
  } catch {
    return [line];
  }
  if ((entry.level ?? 0) < ERROR_LEVEL) return [];
  return [entry.msg, entry.stack ?? entry.error].flatMap((text) => text?.split("\n") ?? []);
}
