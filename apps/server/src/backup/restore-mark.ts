/** Recognizes a backup that has not been given a new history yet (BK5, BK6). */
import { existsSync, readFileSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { syncDirectory } from "@vitrine/storage/sqlite/identity";
import { quoted } from "../command-name.ts";
import { removeFile } from "../data-directory/atomic-file.ts";
import { hasNodeData } from "../data-directory/node-directory.ts";
import type { NodeLocation } from "../quorum/plans.ts";

export const RESTORE_MARK = "RESTORE-PENDING";
const TEXT = "This is a backup. Restoring it advances its epochs and producer ids, and removes this file.\n";

export function writeRestoreMark(path: string): void {
  writeFileSync(join(path, RESTORE_MARK), TEXT, { flush: true });
}

/** Identifies the directory that the backup was written to. A copy has the file too, but it does not match there. */
export const PROTECTION_FILE = `${RESTORE_MARK}.protected`;
const PROTECTION_TEXT = "While this file exists, only a copy of this backup can be started.";

/** The path outlasts a file system without stable inodes, and the inode outlasts a rename. */
function identitiesOf(path: string): string[] {
  const { ino, birthtimeNs } = statSync(path, { bigint: true });
  // Without a creation time, a copy on another disk could have the same inode number by chance.
  return [`path ${realpathSync(path)}`, ...(birthtimeNs > 0n ? [`inode ${ino} ${birthtimeNs}`] : [])];
}

export function protectBackup(path: string): void {
  writeFileSync(join(path, PROTECTION_FILE), [PROTECTION_TEXT, ...identitiesOf(path), ""].join("\n"), { flush: true });
}

function isProtected(path: string): boolean {
  const file = join(path, PROTECTION_FILE);
  if (!existsSync(file)) return false;
  const lines = readFileSync(file, "utf8").split("\n");
  return identitiesOf(path).some((identity) => lines.includes(identity));
}

/** Why a command must not change this directory, and what to do instead (BK13); null unless it is in a backup. */
export function refusalToChangeBackup(given: string): string | null {
  // A node's directory is one level down, or two in a backup of hosts.
  const path = [".", "..", "../.."].map((up) => resolve(given, up)).find(isProtected);
  if (path === undefined) return null;
  return (
    `${path} is a backup, which this command would change. Copy it with \`cp -a ${quoted(path)} DIR\`, and use the ` +
    `copy. To give up the backup and use it in place, delete its file ${PROTECTION_FILE}.`
  );
}

export const hasRestoreMark = (path: string): boolean => existsSync(join(path, RESTORE_MARK));

export function removeRestoreMark(path: string): void {
  removeFile(join(path, PROTECTION_FILE));
  removeFile(join(path, RESTORE_MARK));
  syncDirectory(path);
}

/** Every start writes a `broker.json` before the node writes data, and no backup has ever copied that file. */
export function isEarlierBackup(nodes: readonly NodeLocation[], voters: readonly number[]): boolean {
  const used = nodes.filter(({ dir }) => hasNodeData(dir));
  return used.some(({ id }) => voters.includes(id)) && !used.some(({ dir }) => existsSync(join(dir, "broker.json")));
}
