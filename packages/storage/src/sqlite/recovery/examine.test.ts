/** Files that the disk fails to read (DF14, DF15). */
import fs, { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { imageOf } from "../../../test/sqlite/damaged-directory.ts";
import { LocalStorage, testDir } from "../../../test/sqlite/local-storage.ts";
import { stoppedCopy } from "../../../test/sqlite/stopped-copy.ts";
import {
  blockingClock,
  failReadsAt,
  imported,
  openFilesIn,
  syncedBy,
  systemError,
  throwing,
} from "../../../test/sqlite/system-calls.ts";
import { BLOCK_BYTES, UnreadableFile } from "../disk/read-errors.ts";
import { METADATA_FILE, STAGING_FILE } from "../files/file-names.ts";
import { resolveOptions } from "../options.ts";
import { examine, type OpenOptions } from "./examine.ts";

const CONTENTS = Buffer.alloc(2 * BLOCK_BYTES + 10, "x");

/** The first `failures` inspections of the directory fail to read one of its files. */
function examineFailing(dir: string, name: string, failures: number, options: Partial<OpenOptions> = {}) {
  blockingClock();
  const levels: string[] = [];
  const defaults = resolveOptions({ dir, durability: "os", readRetryMs: 0 });
  const list = fs.readdirSync;
  let left = failures;
  const spy = imported(vi.spyOn(fs, "readdirSync")).mockImplementation((...args) => {
    if (left-- > 0) throw new UnreadableFile(join(dir, name), systemError("EIO"));
    return list(...args);
  });
  try {
    examine(
      { ...defaults, acceptsLoss: true, ...options },
      (level) => levels.push(level),
      () => {},
    );
  } finally {
    spy.mockReset();
  }
  return levels;
}

function dirWithFile(): string {
  const dir = testDir();
  writeFileSync(join(dir, "file"), CONTENTS);
  return dir;
}

test("an accepted loss keeps the file, and leaves a durable copy with zeros for the unreadable blocks", () => {
  const dir = dirWithFile();
  failReadsAt(BLOCK_BYTES);
  expect(syncedBy(() => examineFailing(dir, "file", 1))).toEqual(["file.new"]);
  const copy = Buffer.from(CONTENTS).fill(0, BLOCK_BYTES, 2 * BLOCK_BYTES);
  expect(Object.fromEntries(imageOf(dir))).toEqual({ file: copy, "file.unreadable.orphan": CONTENTS });
  expect(openFilesIn(dir)).toEqual([]);
});

test("a file whose copy is unreadable too counts as missing", () => {
  const dir = dirWithFile();
  writeFileSync(join(dir, "file.unreadable.orphan"), "earlier");
  expect(examineFailing(dir, "file", 2)).toEqual(["error", "error"]);
  expect(readdirSync(dir)).toEqual([".2", ".3", ""].map((copy) => `file.unreadable${copy}.orphan`));
});

test("a file that cannot even be opened becomes zeros", () => {
  const dir = dirWithFile();
  const { openSync } = fs;
  const open = imported(vi.spyOn(fs, "openSync"));
  open.mockImplementation((path, ...rest) =>
    path === join(dir, "file") ? throwing(systemError("EIO"))() : openSync(path, ...rest),
  );
  examineFailing(dir, "file", 1);
  open.mockReset();
  expect(readFileSync(join(dir, "file"))).toEqual(Buffer.alloc(CONTENTS.length));
});

test.each([
  ["fdatasyncSync", "ENOSPC", "space"],
  ["readSync", "EACCES", "EACCES"],
] as const)("nothing is given up if the copy's %s fails with %s", (call, code, reason) => {
  const dir = dirWithFile();
  imported(vi.spyOn(fs, call)).mockImplementationOnce(throwing(systemError(code)));
  expect(() => examineFailing(dir, "file", 1)).toThrow(reason);
  expect([readdirSync(dir), openFilesIn(dir)]).toEqual([["file"], []]);
});

test("a file that is gone cannot be given up", () => {
  expect(() => examineFailing(testDir(), "file", 1)).toThrow(UnreadableFile);
});

describe("damage that is found after a failed read", () => {
  function retry(failed: string, damaged: string) {
    const dir = stoppedCopy(new LocalStorage());
    writeFileSync(join(dir, damaged), CONTENTS);
    return examineFailing(dir, failed, 1, { acceptsLoss: false, readRetryMs: 50 });
  }

  test.each([
    [METADATA_FILE, ""],
    [METADATA_FILE, "-journal"],
    [STAGING_FILE, "-wal"],
  ])("of the same database does not count: %s%s", (name, suffix) => {
    expect(() => retry(name + suffix, name)).toThrow(UnreadableFile);
  });

  test.each([
    [METADATA_FILE, STAGING_FILE],
    [STAGING_FILE, METADATA_FILE],
  ])("of %s counts in %s", (failed, damaged) => {
    expect(retry(failed, damaged)).toEqual([]);
  });
});
