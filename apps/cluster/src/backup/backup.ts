/** `vitrine backup DIR`: runs a backup and reports its progress. Exit codes: 0 the backup is complete, 1 it failed. */
import { resolve } from "node:path";
import { commandFor } from "../command-name.ts";
import { errorMessageOf } from "@vitrine/core";
import { type BackupProgress, type BackupResult, writeBackup } from "./write-backup.ts";

const TERMINAL_PROGRESS_MS = 100;
const LOGGED_PROGRESS_MS = 2_000;

export async function backup(
  target: string,
  { dataDir, json = false }: { readonly dataDir: string; readonly json?: boolean },
): Promise<void> {
  const cancel = new AbortController();
  // Not `once`: under npx, one Ctrl-C arrives from the terminal and again from the package manager.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => cancel.abort(new Error(`interrupted by ${signal}`)));
  // A closed pipe must not end the command before it has finished or cleaned up.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  const isTerminal = !json && process.stderr.isTTY;
  const print = (event: object, text: string, stream: NodeJS.WriteStream) => {
    if (isTerminal) process.stderr.write("\r\u001B[K");
    if (json) process.stdout.write(`${JSON.stringify(event)}\n`);
    else stream.write(text);
  };
  let shownAtMs = Number.NEGATIVE_INFINITY;
  const onProgress = ({ copiedBytes, totalBytes }: BackupProgress) => {
    if (performance.now() - shownAtMs < (isTerminal ? TERMINAL_PROGRESS_MS : LOGGED_PROGRESS_MS)) return;
    shownAtMs = performance.now();
    const percent = Math.floor((100 * copiedBytes) / Math.max(1, totalBytes));
    const text = `Copying: ${megabytes(copiedBytes)} of ${megabytes(totalBytes)} (${percent}%)`;
    const event = { event: "progress", copied_bytes: copiedBytes, total_bytes: totalBytes };
    print(event, isTerminal ? text : `${text}\n`, process.stderr);
  };
  const onWarning = (message: string) => print({ event: "warning", message }, `Warning: ${message}\n`, process.stderr);
  const [from, to] = [resolve(dataDir), resolve(target)];
  try {
    if (!json) process.stderr.write(`Backing up ${from} to ${to}\n`);
    const result = await writeBackup({ from, to, signal: cancel.signal, onProgress, onWarning });
    print(doneEvent(to, result), doneText(to, result), process.stdout);
  } catch (error) {
    const message = `The backup failed: ${errorMessageOf(error)}.`;
    if (json || isTerminal) print({ event: "error", message }, "", process.stderr);
    process.stderr.write(`vitrine: ${message}\n`);
    process.exitCode = 1;
  }
}

function doneEvent(dir: string, { clusterId, timeMs, sizeBytes, pausedMs }: BackupResult): object {
  const time = new Date(timeMs).toISOString();
  return { event: "done", dir, cluster_id: clusterId, time, bytes: sizeBytes, paused_ms: Math.ceil(pausedMs) };
}

function doneText(dir: string, { timeMs, sizeBytes, pausedMs }: BackupResult): string {
  const pause = pausedMs === 0 ? "" : ` Writes were paused for ${Math.ceil(pausedMs)} ms.`;
  return (
    `Backup complete: ${megabytes(sizeBytes)}, as of ${new Date(timeMs).toISOString()}.${pause}\n` +
    `Start it with: ${commandFor("up", dir)} --port 0\n`
  );
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
