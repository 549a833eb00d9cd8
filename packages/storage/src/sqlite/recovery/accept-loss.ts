import type { Logger } from "@vitrine/core";
import { resolveOptions, type SqliteDiskOptions } from "../options.ts";
import { openDirectory } from "./open-directory.ts";

/**
 * Lets a stopped node start with its remaining data (DF9, DF15). Unreadable files are set aside and salvaged, and a
 * later loss blocks startup again. Takes the directory's lock, and throws if the directory is in use.
 */
export async function acceptDirectoryLoss(
  dir: string,
  logger: Logger,
  more: Pick<SqliteDiskOptions, "hasPeers" | "readRetryMs"> = {},
): Promise<void> {
  const options = { ...resolveOptions({ dir, durability: "fsync", hasPeers: false, ...more }), acceptsLoss: true };
  const { storage, lock } = openDirectory(options, (message) => {
    if (message.type === "log") logger(message.level, message.message, message.fields);
  });
  try {
    await storage.closeCheckpointer();
    storage.shards.closeAll();
    storage.shards.marker.close();
  } finally {
    lock.close();
  }
}
