/** Recognizes a backup that has not been given a new history yet (BK5, BK6). */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { syncDirectory } from "@vitrine/storage/sqlite/identity";
import { removeFile } from "../data-directory/atomic-file.ts";
import { hasNodeData } from "../data-directory/node-directory.ts";
import type { NodeLocation } from "../quorum/plans.ts";

export const RESTORE_MARK = "RESTORE-PENDING";
const TEXT = "This is a backup. Restoring it advances its epochs and producer ids, and removes this file.\n";

export function writeRestoreMark(path: string): void {
  writeFileSync(join(path, RESTORE_MARK), TEXT, { flush: true });
}

export const hasRestoreMark = (path: string): boolean => existsSync(join(path, RESTORE_MARK));

export function removeRestoreMark(path: string): void {
  removeFile(join(path, RESTORE_MARK));
  syncDirectory(path);
}

/** Every start writes a `broker.json` before the node writes data, and no backup has ever copied that file. */
export function isEarlierBackup(nodes: readonly NodeLocation[], voters: readonly number[]): boolean {
  const used = nodes.filter(({ dir }) => hasNodeData(dir));
  return used.some(({ id }) => voters.includes(id)) && !used.some(({ dir }) => existsSync(join(dir, "broker.json")));
}
