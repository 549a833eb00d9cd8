/** A real reading thread for a whole test file, because starting one takes longer than most tests. */
import type { DiskReport } from "@vitrine/storage/log";
import { afterAll } from "vitest";
import { FileAccess } from "../../src/sqlite/files/file-access.ts";
import { ReadPool } from "../../src/sqlite/reading/read-pool.ts";
import type { LocalStorage } from "./local-storage.ts";

export function sharedPool(kind: "reader" | "cleaner") {
  const pool = new ReadPool(1, new FileAccess().memory, kind);
  afterAll(() => pool.close());
  /** Runs a query on the current files, and returns its result. */
  const query = (local: LocalStorage, start: () => void) =>
    new Promise<DiskReport>((resolve) => {
      pool.update(local.storage.writer.takeAllLayouts(), [...local.shards.files.values()]);
      pool.onDamage({ refreshLayout: (_key, _fileNo, then) => then(local.state().logEnd), record: () => {} });
      pool.onReport((report) => {
        if (report.type !== "damaged") resolve(report);
      });
      start();
    });
  return { pool, query };
}
