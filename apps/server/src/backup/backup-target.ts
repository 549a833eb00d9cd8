/**
 * The directory that receives a backup. Until the backup is complete, its `cluster.json` is a placeholder that
 * `vitrine up` rejects, so even a killed backup or a power failure leaves nothing that can be started.
 */
import { chmodSync, mkdirSync, readdirSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { FREE_BYTES_MIN } from "@vitrine/storage/log";
import { syncDirectory } from "@vitrine/storage/sqlite/backup";
import { GIT_IGNORE_FILE, ignoreInGit } from "../node/git-ignore.ts";
import { type ClusterFile, INCOMPLETE_BACKUP, storedClusterFile } from "../data-directory/cluster-file.ts";
import { makeDirectory, removeEmpty } from "../data-directory/data-directory.ts";
import { errorCodeOf } from "../outcome.ts";
import { createAtomically, writeAtomically } from "../data-directory/atomic-file.ts";
import { ignoreClusterFiles } from "../data-directory/own-files.ts";
import { STORED_SETTINGS_FILE } from "../data-directory/stored-settings.ts";
import { SECURITY_DIRECTORY } from "../secure/security-files.ts";
import { protectBackup, PROTECTION_FILE, RESTORE_MARK, writeRestoreMark } from "./restore-mark.ts";

/** Makes an incomplete backup obvious in a directory listing. */
const NOTICE_FILE = "BACKUP-INCOMPLETE";
const NOTICE = "This backup is still running or was interrupted. It cannot be restored.\n";

export class BackupTarget {
  readonly #path: string;
  readonly #source: string;
  readonly #clusterFile: string;
  /** The outermost directory that this backup created; null if the target existed. */
  readonly #created: string | null = null;
  readonly #nodes = new Set<string>();

  /** Creates and claims the directory. Throws if it is not empty. */
  constructor(path: string, source: string) {
    this.#path = path;
    this.#source = source;
    this.#clusterFile = join(path, "cluster.json");
    let isClaimed = false;
    try {
      this.#created = makeDirectory(path);
      // The root of an empty ext4 volume contains lost+found.
      const isEmpty = readdirSync(path).every((name) => name === "lost+found");
      isClaimed = isEmpty && createAtomically(this.#clusterFile, INCOMPLETE_BACKUP);
      if (isClaimed) writeFileSync(join(path, NOTICE_FILE), NOTICE);
    } catch (error) {
      if (isClaimed) this.discard();
      else removeEmpty(path, this.#created);
      const code = errorCodeOf(error);
      const reason = code === "EEXIST" || code === "ENOTDIR" ? "not a directory" : code;
      throw new Error(`cannot write to ${path} (${reason}); choose another directory`, { cause: error });
    }
    if (!isClaimed) throw new Error(`${path} is not empty; choose a new or empty directory`);
    ignoreClusterFiles(path);
    // The backup also copies any keys that the user stored there.
    ignoreInGit(path, [`/${SECURITY_DIRECTORY}/`]);
    syncDirectory(path);
  }

  /** Throws if the backup does not fit, or would leave the source cluster too little space to accept writes. */
  checkSpace(sizeBytes: number): void {
    const { bavail, bsize, blocks } = statfsSync(this.#path);
    const isShared = statSync(this.#path).dev === statSync(this.#source).dev;
    const neededBytes = sizeBytes + (isShared ? FREE_BYTES_MIN : 0);
    // Some network file systems report no size.
    if (blocks === 0 || bavail * bsize >= neededBytes) return;
    const [needed, free] = [Math.ceil(neededBytes / 1e6), Math.floor((bavail * bsize) / 1e6)];
    const reserve = isShared ? ", including the space that the cluster needs to accept writes," : "";
    throw new Error(`${this.#path} needs ${needed} MB${reserve} but has ${free} MB free; choose another disk`);
  }

  /** Returns the path of a private directory, such as a node's, creating it on first use. */
  privateDirectory(name: string): string {
    const path = join(this.#path, name);
    if (!this.#nodes.has(path)) mkdirSync(path, { mode: 0o700 });
    this.#nodes.add(path);
    return path;
  }

  /** Makes the backup startable. `mode` is the file mode of the original `cluster.json`. */
  complete(cluster: ClusterFile, mode: number): void {
    this.#mark();
    writeAtomically(this.#clusterFile, storedClusterFile(cluster));
    chmodSync(this.#clusterFile, mode & 0o777);
    this.#removeNotice();
  }

  /** A bundle has no `cluster.json`. */
  completeBundle(): void {
    this.#mark();
    rmSync(this.#clusterFile);
    this.#removeNotice();
  }

  #mark(): void {
    writeRestoreMark(this.#path);
    protectBackup(this.#path);
    for (const path of [...this.#nodes, this.#path]) syncDirectory(path);
  }

  #removeNotice(): void {
    rmSync(join(this.#path, NOTICE_FILE));
    syncDirectory(this.#path);
    if (this.#created !== null) syncDirectory(dirname(this.#path));
  }

  /** Removes what this backup wrote, the placeholder last. */
  discard(): void {
    const files = [
      "charts.ndjson",
      STORED_SETTINGS_FILE,
      SECURITY_DIRECTORY,
      RESTORE_MARK,
      PROTECTION_FILE,
      NOTICE_FILE,
      GIT_IGNORE_FILE,
      "cluster.json",
    ].map((name) => join(this.#path, name));
    try {
      for (const path of [...this.#nodes, ...files]) rmSync(path, { recursive: true, force: true });
      removeEmpty(this.#path, this.#created);
    } catch {
      // The placeholder remains, and the caller reports the original error.
    }
  }
}
