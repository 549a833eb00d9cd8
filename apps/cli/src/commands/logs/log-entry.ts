/** Parses, merges and formats log lines. Pure. */
import { isObject } from "@vitrine/formats/json";
import { escapeText } from "@vitrine/app-server/terminal-text";

export interface LogEntry {
  readonly process: string;
  /** `time` and `level` are null for plain output. */
  readonly time: string | null;
  readonly level: string | null;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

export type TimedEntry = readonly [timeMs: number, entry: LogEntry];

/** pino numbers them 10, 20 and so on. */
const LEVELS = ["trace", "debug", "info", "warn", "error", "fatal"];

export function parseEntry(process: string, line: string): LogEntry {
  const plain = { process, time: null, level: null, message: line, fields: {} };
  const { time, level, msg, node: _node, ...fields } = objectIn(line);
  if (typeof time === "string" && typeof level === "number" && typeof msg === "string")
    return { process, time, level: LEVELS[level / 10 - 1] ?? String(level), message: msg, fields };
  const { event, text, sentence, name, what } = fields;
  if (process !== "up" || typeof event !== "string") return plain;
  // Only these fields are shown, because the supervisor's ready event has the start-up token.
  const message = [text, sentence, name, what].filter((part) => typeof part === "string").join(" ");
  return {
    ...plain,
    level: event === "refused" ? "error" : event === "warning" ? "warn" : "info",
    message: message || event,
  };
}

function objectIn(line: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = line.startsWith("{") ? JSON.parse(line) : null;
    return isObject(parsed) ? parsed : {};
  } catch {
    return {};
  }
}

export function entryText({ process, time, level, message, fields }: LogEntry): string {
  const details = Object.entries(fields).map(([name, value]) => ` ${name}=${JSON.stringify(value)}`);
  const columns = [(time ?? "-").padEnd(24), (level ?? "-").toUpperCase().padEnd(5), process.padEnd(8), message];
  return escapeText(columns.join(" ") + details.join(""));
}

/** Keeps the order within each source, and holds one entry of each. */
export function* mergeByTime(sources: readonly Iterator<TimedEntry, undefined>[]): Generator<LogEntry> {
  const heads = sources.map((source) => source.next().value);
  for (;;) {
    const times = heads.map((head) => head?.[0] ?? Infinity);
    const first = times.indexOf(Math.min(...times));
    const head = heads[first];
    if (head === undefined) return;
    yield head[1];
    heads[first] = sources[first]!.next().value;
  }
}
