/** Starts the threads of a log directory, and creates its `SqliteDisk` once the storage thread has opened it. */
import { mkdirSync } from "node:fs";
import type { Worker } from "node:worker_threads";
import type { Logger } from "@vitrine/core";
import { readDirectoryIdentity } from "./recovery/directory-identity.ts";
import { FileAccess } from "./files/file-access.ts";
import { awaitReadableIdentity } from "./recovery/readable-identity.ts";
import { FreeSpace } from "./disk/free-space.ts";
import type { FromStorage, OpenedDirectory, StorageThreadData } from "./transfer/messages.ts";
import { resolveOptions, type SqliteDiskOptions } from "./options.ts";
import { IdleCpu } from "./key-index/idle-cpu.ts";
import { ReadPool } from "./reading/read-pool.ts";
import { SqliteDisk } from "./sqlite-disk.ts";
import { startStorageThread } from "./start-thread.ts";
import { Ring } from "./staging/ring.ts";

/**
 * Opens the log directory, creating it if necessary. Rejects with a message if it is in use, from a newer version, or
 * corrupt.
 */
export async function openSqliteDisk(options: SqliteDiskOptions): Promise<SqliteDisk> {
  const resolved = resolveOptions(options);
  const logger = options.logger ?? (() => {});
  mkdirSync(resolved.dir, { recursive: true, mode: 0o700 });
  awaitReadableIdentity(resolved);
  const { directoryId } = readDirectoryIdentity(resolved.dir, logger);
  const fileAccess = new FileAccess().memory;
  const reads = new ReadPool(resolved.readers, fileAccess);
  const cleaner = new ReadPool(1, fileAccess, "cleaner");
  const ring = new Ring();
  const data: StorageThreadData = { options: resolved, fileAccess, ring: ring.memory };
  const worker = startStorageThread(data);
  const free = new FreeSpace(resolved, logger);
  try {
    const spaceChecked = free.check();
    // Do not await between `whenOpened` and the constructor, because a message without a listener would be lost.
    const disk = new SqliteDisk(
      resolved,
      { logger, idleShare: options.idleShare ?? hostIdleShare() },
      { worker, ring },
      { reads, cleaner },
      free,
      directoryId,
      await whenOpened(worker, logger),
    );
    await spaceChecked;
    if (resolved.staging === "always") await disk.startStaging();
    return disk;
  } catch (error) {
    free.stop();
    await Promise.all([reads.close(), cleaner.close(), worker.terminate()]);
    throw error;
  }
}

function hostIdleShare(): () => number {
  const processors = new IdleCpu();
  return () => processors.idleShare();
}

function whenOpened(worker: Worker, logger: Logger): Promise<OpenedDirectory> {
  return new Promise((resolve, reject) => {
    worker.on("error", reject);
    worker.on("exit", () => reject(new Error("The storage thread exited before the log directory was opened.")));
    const listen = (message: FromStorage) => {
      if (message.type === "log") logger(message.level, message.message, message.fields);
      else if (message.type === "open-failed") reject(new Error(message.reason));
      else if (message.type === "opened") {
        worker.removeAllListeners("error").removeAllListeners("exit").off("message", listen);
        resolve(message.opened);
      }
    };
    worker.on("message", listen);
  });
}
