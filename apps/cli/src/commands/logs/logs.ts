/** `vitrine logs`: prints the files in a data directory's `logs`, so the cluster need not be running. */
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { errorMessageOf } from "@vitrine/core";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { errorCodeOf } from "@vitrine/app-server/outcome";
import { logNameOf, SERVICES } from "@vitrine/app-server/services";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { interruption, runAction, write } from "../run-command.ts";
import { entryText, type LogEntry, mergeByTime, parseEntry, type TimedEntry } from "./log-entry.ts";
import { LogFile } from "./log-file.ts";

interface LogsOptions {
  readonly dataDir?: string;
  readonly follow?: boolean;
  readonly tail?: number;
  readonly json?: boolean;
}

const POLL_MS = 200;
const WRITE_CHARS = 64 * 1024;
/** They start on first use, so their logs may appear later. */
const SERVICE_NAMES: readonly string[] = SERVICES.map(logNameOf);
const LOG_NAME = new RegExp(
  String.raw`^((?:broker|controller)-\d+|gateway|up|${SERVICE_NAMES.join("|")})\.(?:log|out)(?=(?:\.1)?$)`,
);

export function logs(processes: readonly string[], options: LogsOptions): Promise<void> {
  return runAction(async () => {
    const dir = resolve(options.dataDir ?? (await defaultDataDir()), "logs");
    try {
      await printLogs(
        dir,
        processes.map((name) => (name === "sql" ? "ksql" : name)),
        options,
      );
    } catch (error) {
      if (!(error instanceof Error && "syscall" in error)) throw error;
      throw new CommandError(`Cannot read the logs (${errorMessageOf(error)}); run this as the cluster's user.`);
    }
  });
}

/** The last lines of all processes, merged by time. */
export function logTail(dataDir: string, count: number): string[] {
  const dir = resolve(dataDir, "logs");
  const files = Array.from(listLogs(dir), ([name, process]) => ({
    process,
    file: new LogFile(join(dir, name), count),
  }));
  const entries = lastOf(mergeByTime(files.map(({ process, file }) => entriesOf(process, file, true))), count);
  for (const { file } of files) file.close();
  return entries.map((entry) => entryText(entry));
}

/** A container's variables may move its data directory. */
async function defaultDataDir(): Promise<string> {
  if (existsSync("data/logs")) return "data";
  const { dataDirOf, readImageSettings } = await import("@vitrine/app-server/image-settings");
  const settings = readImageSettings(process.env);
  return settings.ok && existsSync(join(dataDirOf(settings.value), "logs")) ? dataDirOf(settings.value) : "data";
}

const matches = (process: string, given: string) => given === process || given === process.replace(/-\d+$/, "");

async function printLogs(dir: string, chosen: readonly string[], { follow, tail, json }: LogsOptions): Promise<void> {
  checkChoice(dir, chosen);
  const signal = interruption();
  const files = new Map<string, { readonly process: string; readonly file: LogFile }>();
  for (let limit = tail; ; limit = undefined) {
    for (const [name, process] of listLogs(dir))
      if (!files.has(name) && (chosen.length === 0 || chosen.some((given) => matches(process, given))))
        files.set(name, { process, file: new LogFile(join(dir, name), limit) });
    const entries = mergeByTime(Array.from(files.values(), ({ process, file }) => entriesOf(process, file, !follow)));
    let text = "";
    for (const entry of limit ? lastOf(entries, limit) : entries) {
      text += `${json ? escapeText(JSON.stringify(entry)) : entryText(entry)}\n`;
      if (text.length < WRITE_CHARS) continue;
      await write(text, signal);
      text = "";
    }
    if (text !== "") await write(text, signal);
    if (!follow) break;
    await delay(POLL_MS, undefined, { signal });
  }
  for (const { file } of files.values()) file.close();
}

function checkChoice(dir: string, chosen: readonly string[]): void {
  const found = [...listLogs(dir).values()];
  if (found.length === 0)
    throw new CommandError(
      `${dir} has no logs; select the directory of \`vitrine up\` or \`vitrine host\` with --data-dir.`,
      EXIT.notFound,
    );
  const known = [...new Set([...found, ...SERVICE_NAMES])];
  const unknown = chosen.find((given) => !known.some((process) => matches(process, given)));
  if (unknown !== undefined)
    throw new CommandError(`${dir} has no log of ${unknown}; the processes are ${known.join(", ")}.`, EXIT.notFound);
}

/** The process of each file name. */
function listLogs(dir: string): Map<string, string> {
  try {
    const found = readdirSync(dir).map((name) => LOG_NAME.exec(name));
    return new Map(found.filter((match) => match !== null).map(([name, process]) => [name, process!]));
  } catch (error) {
    if (["ENOENT", "ENOTDIR"].includes(errorCodeOf(error))) return new Map();
    throw error;
  }
}

/** A line without a time follows the line before it, or else is sorted by its file's last change. */
function* entriesOf(process: string, file: LogFile, isFinal: boolean): Generator<TimedEntry, undefined> {
  let timeMs = 0;
  for (const line of file.lines(isFinal)) {
    const entry = parseEntry(process, line);
    timeMs = Date.parse(entry.time ?? "") || timeMs;
    yield [timeMs || file.modifiedMs, entry];
  }
}

function lastOf(entries: Iterable<LogEntry>, count: number): LogEntry[] {
  const kept: LogEntry[] = [];
  for (const entry of entries) if (kept.push(entry) === 2 * count) kept.splice(0, count);
  return kept.slice(-count);
}
