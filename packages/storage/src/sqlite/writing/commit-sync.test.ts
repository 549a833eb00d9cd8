import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testDir } from "../../../test/sqlite/local-storage.ts";
import { CommitSync } from "./commit-sync.ts";

test("the WAL is opened once, until it is closed, and a missing one fails the sync", () => {
  const path = join(testDir(), "a.db");
  const sync = new CommitSync(path);
  writeFileSync(`${path}-wal`, "");
  sync.sync();
  rmSync(`${path}-wal`);
  sync.sync();
  for (let count = 0; count < 2; count++) sync.close();
  expect(() => sync.sync()).toThrow(expect.objectContaining({ code: "ENOENT" }));
});
