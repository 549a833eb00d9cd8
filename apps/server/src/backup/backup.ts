/** `vitrine backup DIR`: runs a backup and reports its progress. Exit codes: 0 the backup is complete, 1 it failed. */
import { dirname, resolve } from "node:path";
import { byteProgress, megabytes } from "../byte-progress.ts";
import { commandFor, quoted } from "../command-name.ts";
import { errorMessageOf } from "@vitrine/core";
import { redirection, restoreSteps } from "../data-directory/directory-advice.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { refusalToChangeBackup } from "./restore-mark.ts";
import { type BackupProgress, type BackupResult, writeBackup } from "./write-backup.ts";

export async function backup(
  target: string,
  { dataDir, json = false }: { readonly dataDir: string; readonly json?: boolean },
): Promise<void> {
  const cancel = new AbortController();
  // Not `once`: under npx, one Ctrl-C arrives from the terminal and again from the package manager.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => cancel.abort(new Error(`interrupted by ${signal}`)));
  const { print, progress, warn: onWarning, fail } = byteProgress(json);
  const onProgress = ({ copiedBytes, totalBytes }: BackupProgress) =>
    progress("Copying", copiedBytes, totalBytes, { copied_bytes: copiedBytes });
  const [from, to] = [resolve(dataDir), resolve(target)];
  try {
    const refusal = refusalToChangeBackup(from) ?? refusalToChangeBackup(dirname(to));
    if (refusal !== null) throw new Error(refusal.replace(/\.$/, ""));
    if (!json) process.stderr.write(`Backing up ${from} to ${to}\n`);
    const source = recognizeDirectory(from);
    if (source.kind === "node") throw new Error(redirection(`backup ${quoted(to)}`, source).replace(/\.$/, ""));
    const isBundle = source.reachesHosts;
    if (source.kind === "host" && !isBundle)
      throw new Error(`${from} is a host's directory without security/cluster-ca.pem; use the operator's directory`);
    const write = isBundle ? (await import("./write-bundle-backup.ts")).writeBundleBackup : writeBackup;
    const result = await write({ from, to, signal: cancel.signal, onProgress, onWarning });
    const next = isBundle
      ? `It is a bundle with data, and has a new cluster secret. ${restoreSteps(to)}`
      : `To start it, use a copy: cp -a ${quoted(to)} restored && ${commandFor("up", "restored")} --port 0`;
    print(doneEvent(to, result), `${doneText(result)}${next}\n`, process.stdout);
  } catch (error) {
    fail(`The backup failed: ${errorMessageOf(error)}.`);
  }
}

function doneEvent(dir: string, { clusterId, timeMs, sizeBytes, pausedMs }: BackupResult): object {
  const time = new Date(timeMs).toISOString();
  return { event: "done", dir, cluster_id: clusterId, time, bytes: sizeBytes, paused_ms: Math.ceil(pausedMs) };
}

function doneText({ timeMs, sizeBytes, pausedMs }: BackupResult): string {
  const pause = pausedMs === 0 ? "" : ` Writes were paused for ${Math.ceil(pausedMs)} ms.`;
  return `Backup complete: ${megabytes(sizeBytes)}, as of ${new Date(timeMs).toISOString()}.${pause}\n`;
}
