/** Opens a directory in this thread, which is much faster than starting a store, and lets a test spy on it. */
import { resolveOptions } from "../../src/sqlite/options.ts";
import { describeDirectory, openDirectory, type OpenStorage } from "../../src/sqlite/recovery/open-directory.ts";
import type { OpenedDirectory } from "../../src/sqlite/transfer/messages.ts";

/** Recovers the directory, calls `use`, and closes it without recording a clean shutdown. */
export function openHere(dir: string, use: (open: OpenStorage) => void = () => {}): OpenedDirectory {
  const open = openDirectory(resolveOptions({ dir, durability: "fsync", ballastBytes: 0 }), () => {});
  try {
    use(open);
    return describeDirectory(open);
  } finally {
    open.storage.shards.closeAll();
    open.storage.shards.marker.close();
    open.lock.close();
  }
}
