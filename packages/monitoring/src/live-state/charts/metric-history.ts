/**
 * Per-minute chart data for the last day, as JSON lines: in memory for queries and in a file to survive restarts. A
 * minute that was not observed has no line and remains a gap.
 */
import { appendFileSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { LiveTables } from "@vitrine/api";
import { type Minute, MINUTE_MS, MinuteSamples } from "./minute.ts";

export const MINUTES_RETAINED = 24 * 60;
/** With many long topic names, this limit shortens the history. */
const CHARS_MAX = 16 * 1024 * 1024;

interface Line {
  readonly ts: number;
  readonly text: string;
}

export interface MetricHistoryOptions {
  /** Null to store the history only in memory. */
  readonly file: string | null;
  /** Called for each failed file read or write. These errors are not fatal. */
  readonly onError?: (error: unknown) => void;
}

export class MetricHistory {
  readonly #options: MetricHistoryOptions;
  readonly #samples = new MinuteSamples();
  #lines: Line[] = [];
  #chars = 0;
  /** The file's line count. The file is rewritten when half of its lines have expired. */
  #written = 0;
  /** The file may end in a partial line, after a crash or a failed append. The next line must not continue it. */
  #mayBeTorn = false;

  constructor(options: MetricHistoryOptions) {
    this.#options = options;
    this.#load();
  }

  /** Call once per second. */
  take(tables: LiveTables, nowMs: number): void {
    const minute = this.#samples.take(tables, nowMs);
    if (minute !== null) this.#store(minute);
  }

  /** Stores the current partial minute, at shutdown. */
  close(): void {
    const minute = this.#samples.end();
    if (minute !== null) this.#store(minute);
  }

  /** Minutes that begin at `fromMs` or later, oldest first. */
  *since(fromMs: number): IterableIterator<Minute> {
    for (const { ts, text } of this.#lines) if (ts >= fromMs) yield JSON.parse(text) as Minute;
  }

  #store(minute: Minute): void {
    const line = { ts: minute.ts, text: JSON.stringify(minute) };
    this.#add(line);
    const { file } = this.#options;
    if (file === null) return;
    this.#attempt(() => {
      if (this.#written >= 2 * MINUTES_RETAINED) return this.#rewrite(file);
      const separator = this.#mayBeTorn ? "\n" : "";
      this.#mayBeTorn = true;
      appendFileSync(file, `${separator}${line.text}\n`, { mode: 0o600 });
      this.#mayBeTorn = false;
      this.#written += 1;
    });
  }

  /**
   * A restart within a minute produces two lines for that minute. The later one wins. So does a minute after the
   * clock was set back, which replaces all that the clock has yet to reach (PB112).
   */
  #add(line: Line): void {
    while (line.ts <= (this.#lines.at(-1)?.ts ?? -Infinity)) this.#chars -= this.#lines.pop()!.text.length;
    this.#lines.push(line);
    this.#chars += line.text.length;
    const oldestMs = line.ts - MINUTES_RETAINED * MINUTE_MS;
    let expired = 0;
    for (const { ts, text } of this.#lines) {
      if (ts > oldestMs && this.#chars <= CHARS_MAX) break;
      this.#chars -= text.length;
      expired += 1;
    }
    if (expired > 0) this.#lines.splice(0, expired);
  }

  #load(): void {
    const { file } = this.#options;
    if (file === null) return;
    this.#attempt(() => {
      for (const text of textOf(file).split("\n")) {
        const ts = startOf(text);
        if (ts !== null) this.#add({ ts, text });
        this.#mayBeTorn = text !== "";
        this.#written += 1;
      }
    });
  }

  #rewrite(file: string): void {
    const draft = `${file}.new`;
    writeFileSync(draft, this.#lines.map(({ text }) => `${text}\n`).join(""), { mode: 0o600 });
    renameSync(draft, file);
    this.#written = this.#lines.length;
  }

  #attempt(operation: () => void): void {
    try {
      operation();
    } catch (error) {
      this.#options.onError?.(error);
    }
  }
}

function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return "";
    throw error;
  }
}

/** Returns a line's timestamp, or null if it is invalid, as after a torn write. */
function startOf(text: string): number | null {
  try {
    const minute: unknown = JSON.parse(text);
    const isMinute = typeof minute === "object" && minute !== null && "ts" in minute && "cluster" in minute;
    return isMinute && typeof minute.ts === "number" ? minute.ts : null;
  } catch {
    return null;
  }
}
