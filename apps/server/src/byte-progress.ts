/**
 * The output of commands that work through files: one updated line on a terminal, and otherwise lines of text or JSON.
 */
import { failCommand } from "./outcome.ts";

const TERMINAL_PROGRESS_MS = 100;
const LOGGED_PROGRESS_MS = 2_000;

export function byteProgress(json: boolean) {
  // A closed pipe must not end the command before it has finished or cleaned up.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  const isTerminal = !json && process.stderr.isTTY;
  const print = (event: object, text: string, stream: NodeJS.WriteStream) => {
    if (isTerminal) process.stderr.write("\r\u001B[K");
    if (json) process.stdout.write(`${JSON.stringify(event)}\n`);
    else stream.write(text);
  };
  let shownAtMs = Number.NEGATIVE_INFINITY;
  const progress = (label: string, doneBytes: number, totalBytes: number, fields: object) => {
    if (performance.now() - shownAtMs < (isTerminal ? TERMINAL_PROGRESS_MS : LOGGED_PROGRESS_MS)) return;
    shownAtMs = performance.now();
    const percent = Math.floor((100 * doneBytes) / Math.max(1, totalBytes));
    const text = `${label}: ${megabytes(doneBytes)} of ${megabytes(totalBytes)} (${percent}%)`;
    print({ event: "progress", ...fields, total_bytes: totalBytes }, isTerminal ? text : `${text}\n`, process.stderr);
  };
  const warn = (message: string) => print({ event: "warning", message }, `Warning: ${message}\n`, process.stderr);
  const fail = (message: string) => {
    print({ event: "error", message }, "", process.stderr);
    failCommand(message);
  };
  return { print, progress, warn, fail };
}

export function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
