/**
 * The file `established` records that a cluster has run (ND5, ND6). It lies beside the nodes' directories, because an
 * empty one cannot tell a first start from a lost disk.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { syncDirectory } from "@vitrine/storage/sqlite/identity";
import { hasNodeData } from "./node-directory.ts";

/** How a supervisor passes the file's path to its nodes. */
export const ESTABLISHED_VARIABLE = "VITRINE_ESTABLISHED_FILE";

export const establishedFileOf = (dataDir: string): string => join(dataDir, "established");

/** Throws file system errors. */
export function recordEstablished(file: string, clusterId: string): void {
  if (isEstablished(file, clusterId)) return;
  writeFileSync(file, `${clusterId}\n`, { flush: true });
  syncDirectory(dirname(file));
}

/** Whether the cluster has run, but none of these directories has data. */
export function hasLostAll(file: string, clusterId: string, dirs: readonly string[]): boolean {
  return isEstablished(file, clusterId) && !dirs.some(hasNodeData);
}

export function lostDataMessage(file: string, dirs: readonly string[]): string {
  return (
    `This cluster has run before, but there is no data in ${dirs.join(", ")}. Mount the volume or put the data back, ` +
    `or restore a backup. To start empty instead, without the topics, users and ACLs, delete ${file}.`
  );
}

/** For the supervisor of a voter that waits under ND6; null if it does not wait. */
export function lostDirectoryNotice(dataDir: string, clusterId: string, dir: string): string | null {
  const file = establishedFileOf(dataDir);
  return hasLostAll(file, clusterId, [dir])
    ? `This node has run before, but there is no data in ${dir}. It waits for another voter, and copies from it. If ` +
        `all have lost their data, restore a backup, or delete ${file} to start an empty cluster.`
    : null;
}

function isEstablished(file: string, clusterId: string): boolean {
  try {
    return readFileSync(file, "utf8").trim() === clusterId;
  } catch {
    return false;
  }
}
