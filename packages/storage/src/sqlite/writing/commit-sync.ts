/**
 * Makes a database's commits durable by calling fdatasync on its WAL after `COMMIT` returns. `synchronous=FULL` would
 * do the same, but this SQLite build calls fsync, which also writes the file's timestamps. That forces a file system
 * journal commit, in which all brokers on the host wait for each other. A WAL that is overwritten from its start needs
 * only its data flushed.
 *
 * `synchronous=NORMAL` omits only this sync. SQLite still syncs the header of a restarted WAL, the WAL before a
 * checkpoint, and the database after it. Checksums detect a commit that a power failure left incomplete.
 */
import { closeSync, fdatasyncSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { syncDirectory } from "../recovery/synced-files.ts";

export class CommitSync {
  readonly #databasePath: string;
  #fd: number | null = null;

  constructor(databasePath: string) {
    this.#databasePath = databasePath;
  }

  /** Returns when all commits are on disk. If it throws, no further write may be acknowledged. */
  sync(): void {
    fdatasyncSync((this.#fd ??= this.#open()));
  }

  close(): void {
    if (this.#fd !== null) closeSync(this.#fd);
    this.#fd = null;
  }

  /** The WAL exists from the first commit until the database is closed. Its directory entry must be durable too. */
  #open(): number {
    syncDirectory(dirname(this.#databasePath));
    return openSync(`${this.#databasePath}-wal`, "r+");
  }
}
