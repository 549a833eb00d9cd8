import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testDir } from "../../../test/sqlite/local-storage.ts";
import { readDispensableJsonFile, readJsonFile, writeJsonFile } from "./json-file.ts";

test.each([readJsonFile, readDispensableJsonFile])(
  "%o returns a private file's value only if it is unchanged",
  (read) => {
    const path = join(testDir(), "a.json");
    expect(read(path)).toBe("missing");
    writeJsonFile(path, { name: "old" }, { flush: false });
    expect([read(path), statSync(path).mode & 0o777]).toEqual([{ name: "old" }, 0o600]);
    for (const text of [readFileSync(path, "utf8").replace("old", "new"), "{", "null"]) {
      writeFileSync(path, text);
      expect(read(path)).toBe("corrupt");
    }
  },
);
