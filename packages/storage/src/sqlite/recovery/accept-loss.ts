import type { Logger } from "@vitrine/core";
import { resolveOptions } from "../options.ts";
import { openDirectory } from "./open-directory.ts";

/**
 * Lets a stopped node without peers start with its remaining data (DF9). Unreadable files are set aside, and a later
 * loss blocks startup again. Takes the directory's lock, and throws if the directory is in use.
 */
export async function acceptDirectoryLoss(dir: string, logger: Logger): Promise<void> {
  const options = { ...resolveOptions({ dir, durability: "fsync", hasPeers: false }), acceptsLoss: true };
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
