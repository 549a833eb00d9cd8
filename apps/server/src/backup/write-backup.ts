/** Copies a consistent cut of a cluster's data directory, running or stopped, into a new data directory. */
import { randomBytes } from "node:crypto";
import { copyFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type ConsistentCut, takeConsistentCut } from "@vitrine/storage/sqlite/backup";
import { type ClusterFile, parseClusterFile } from "../data-directory/cluster-file.ts";
import { isAbandoned, readLock } from "../data-directory/cluster-lock.ts";
import { nodesOf } from "../data-directory/data-directory.ts";
import { hasNodeData } from "../data-directory/node-directory.ts";
import { errorCodeOf } from "../outcome.ts";
import { SECURITY_DIRECTORY } from "../secure/security-files.ts";
import { copySettings } from "../up/recall-settings.ts";
import { BackupTarget } from "./backup-target.ts";
import { checkComplete } from "./check-complete.ts";
import { partitionList } from "./partition-list.ts";

export interface BackupProgress {
  readonly copiedBytes: number;
  readonly totalBytes: number;
}

export interface BackupRequest {
  /** Absolute paths. */
  readonly from: string;
  readonly to: string;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: BackupProgress) => void;
  readonly onWarning: (message: string) => void;
}

export interface BackupResult {
  readonly clusterId: string;
  /** The instant that the backup represents, in milliseconds since 1970. */
  readonly timeMs: number;
  readonly sizeBytes: number;
  readonly pausedMs: number;
}

/** On failure, removes everything it wrote and rejects with a message for the user. */
export async function writeBackup(request: BackupRequest): Promise<BackupResult> {
  const { from, to, signal, onWarning } = request;
  const cluster = readCluster(from);
  const nodes = nodesOf(from, cluster);
  const dirs = nodes.map(({ dir }) => dir).filter(hasNodeData);
  if (dirs.length === 0) throw new Error(`${from} contains no broker directories`);
  const target = new BackupTarget(to, from);
  let cut: ConsistentCut | null = null;
  try {
    const isRunning = readLock(from) !== null && !isAbandoned(from);
    const wasSeeding = isSeeding(from);
    cut = await takeConsistentCut(dirs, { isRunning, signal });
    if (readCluster(from).brokers.join() !== cluster.brokers.join())
      throw new Error("brokers were added or removed during the backup; run it again");
    for (const dir of isRunning ? cut.unresponsive : [])
      onWarning(`${basename(dir)} is down or not responding. Its files are copied as they are.`);
    if (cut.lagging.length > 0) onWarning(laggingWarning(cut.lagging));
    // A progress file (IN6) cannot be captured at the same instant as the records that it counts.
    if (wasSeeding || isSeeding(from))
      onWarning("Seed records are not completely written. The copy will not resume a partly seeded topic.");
    const sizeBytes = await copyFiles(cut, target, request);
    const missing = nodes.map(({ dir }) => dir).filter((dir) => !dirs.includes(dir));
    const damaged = new Set(cut.unreadable.map((path) => dirname(path)));
    const defects = [
      ...missing.map((dir) => `${dir} is missing or empty`),
      ...cut.unreadable.map((path) => `${path} is damaged`),
    ];
    if (defects.length > 0) {
      const intact = nodes.filter(({ dir }) => dirs.includes(dir) && !damaged.has(dir));
      const copies = intact.map(({ id, dir }) => ({ id, dir: join(to, basename(dir)) }));
      await checkComplete(copies, cluster.voters, defects);
      for (const defect of defects) onWarning(`${defect}. The other nodes have every partition.`);
    }
    if (existsSync(join(from, "charts.ndjson"))) copyFileSync(join(from, "charts.ndjson"), join(to, "charts.ndjson"));
    if (cluster.isSecured) copySecurityFiles(from, target.privateDirectory(SECURITY_DIRECTORY));
    copySettings(from, to);
    signal.throwIfAborted();
    // The copy's metadata lists the original brokers' addresses until its own brokers have registered. With the same
    // secret, they would replicate from the original cluster and send transaction markers to it.
    const secret = randomBytes(32).toString("base64url");
    target.complete({ ...cluster, secret }, statSync(join(from, "cluster.json")).mode);
    return { clusterId: cluster.clusterId, timeMs: cut.timeMs, sizeBytes, pausedMs: cut.pausedMs };
  } catch (error) {
    target.discard();
    throw explained(error, to);
  } finally {
    for (const files of cut?.files.values() ?? []) for (const file of files) file.release();
  }
}

export function explained(error: unknown, to: string): unknown {
  if (!["ENOSPC", "EDQUOT", "SQLITE_FULL"].includes(errorCodeOf(error))) return error;
  return new Error(`the disk that holds ${to} is full; free some space or choose another disk`, { cause: error });
}

/** Returns the number of bytes copied. */
async function copyFiles(cut: ConsistentCut, target: BackupTarget, request: BackupRequest): Promise<number> {
  const files = [...cut.files].flatMap(([dir, held]) => held.map((file) => ({ node: basename(dir), file })));
  const totalBytes = files.reduce((sum, { file }) => sum + file.sizeBytes, 0);
  target.checkSpace(totalBytes);
  let doneBytes = 0;
  const report = (fileBytes: number) => {
    request.signal.throwIfAborted();
    request.onProgress({ copiedBytes: doneBytes + fileBytes, totalBytes });
  };
  for (const { node, file } of files.toSorted((a, b) => Number(b.file.isLive) - Number(a.file.isLive))) {
    report(0);
    await file.copyTo(join(target.privateDirectory(node), file.name), report);
    file.release();
    doneBytes += file.sizeBytes;
  }
  return totalBytes;
}

function copySecurityFiles(dataDir: string, to: string): void {
  const from = join(dataDir, SECURITY_DIRECTORY);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.isDirectory() || entry.name.endsWith(".new")) continue;
    writeFileSync(join(to, entry.name), readFileSync(join(from, entry.name)), { mode: 0o600, flush: true });
  }
}

function isSeeding(dataDir: string): boolean {
  return readdirSync(dataDir).some((name) => /^seeding-.*\.json$/.test(name));
}

function readCluster(dataDir: string): ClusterFile {
  const path = join(dataDir, "cluster.json");
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    const code = errorCodeOf(error);
    const isMissing = code === "ENOENT" || code === "ENOTDIR";
    throw new Error(
      isMissing
        ? `${dataDir} contains no cluster; select the data directory with --data-dir`
        : `cannot read ${path} (${code}); run the backup as the user who started the cluster`,
      { cause: error },
    );
  }
  const parsed = parseClusterFile(text, path);
  if (!parsed.ok) throw new Error(parsed.message);
  return parsed.value;
}

export function laggingWarning(partitions: readonly string[]): string {
  const names = partitionList(partitions);
  return (
    `A replica is lagging in ${names}. The restored cluster may drop the newest records that were produced there ` +
    "with acks=1. Records produced with acks=all are not affected."
  );
}
