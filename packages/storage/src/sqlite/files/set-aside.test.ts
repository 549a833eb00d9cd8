import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testDir } from "../../../test/sqlite/local-storage.ts";
import { setAside } from "./set-aside.ts";

test("a file is set aside with its journals, and never over an earlier orphan", () => {
  const dir = testDir();
  const path = join(dir, "a.db");
  const results = [[], ["-wal"], ["", "-wal", "-journal", "-shm"], [""]].map((suffixes) => {
    for (const suffix of suffixes) writeFileSync(path + suffix, "");
    return setAside(path);
  });
  expect(results).toEqual([null, `${path}.orphan-wal`, `${path}.2.orphan`, `${path}.3.orphan`]);
  expect(readdirSync(dir).toSorted()).toEqual([
    "a.db.2.orphan",
    "a.db.2.orphan-journal",
    "a.db.2.orphan-wal",
    "a.db.3.orphan",
    "a.db.orphan-wal",
  ]);
});
