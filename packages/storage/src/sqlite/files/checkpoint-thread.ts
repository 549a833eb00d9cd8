/**
 * Entry point of the checkpoint thread. It checkpoints WALs on its own connections while the storage thread keeps
 * committing.
 */
import { existsSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";
import Database from "better-sqlite3";
import { isBusy, isFull, sqliteCode } from "../disk/disk-errors.ts";
import { retryingReads } from "../disk/read-errors.ts";
import type { ResolvedOptions } from "../options.ts";
import type { FromCheckpoint, ToCheckpoint } from "../transfer/messages.ts";
import { collectPeriodically } from "../transfer/shared-garbage.ts";

const port = parentPort!;
const { durability, readRetryMs } = workerData as Pick<ResolvedOptions, "durability" | "readRetryMs">;
const files = new Map<string, Database.Database>();

// Loads the native module now, so that a missing one fails the start, and is not taken for a failure of the disk.
new Database(":memory:").close();
collectPeriodically();

port.on("message", (message: ToCheckpoint) => {
  switch (message.type) {
    case "checkpoint":
      port.postMessage(checkpoint(message.path));
      return;
    case "release":
      release(message.path);
      return;
    case "close":
      for (const path of files.keys()) release(path);
      port.close();
      return;
  }
});

/** A PASSIVE checkpoint never blocks. If the file is locked or the disk is full, the next checkpoint retries. */
function checkpoint(path: string): FromCheckpoint {
  try {
    retryingReads(readRetryMs, () => open(path).pragma("wal_checkpoint(PASSIVE)"));
    return { type: "done", path };
  } catch (error) {
    // The file may have been sealed and deleted since the request.
    if (isBusy(error) || isFull(error) || !existsSync(path)) return { type: "done", path };
    const code = sqliteCode(error);
    const detail = error instanceof Error ? error.message : String(error);
    return { type: "failed", path, reason: code === null ? detail : `${code}: ${detail}` };
  }
}

function open(path: string): Database.Database {
  const known = files.get(path);
  if (known) return known;
  const db = new Database(path, { fileMustExist: true, timeout: 0 });
  try {
    db.pragma(`synchronous=${durability === "fsync" ? "FULL" : "NORMAL"}`);
  } catch (error) {
    db.close();
    throw error;
  }
  db.pragma("wal_autocheckpoint=0");
  if (process.platform === "darwin" && durability === "fsync") db.pragma("checkpoint_fullfsync=1");
  files.set(path, db);
  return db;
}

function release(path: string): void {
  const db = files.get(path);
  files.delete(path);
  try {
    db?.close();
  } catch {
    // Closing attempts a final checkpoint. The sealed file is complete even if that fails.
  }
}
