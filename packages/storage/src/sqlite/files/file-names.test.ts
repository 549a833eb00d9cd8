import { matchesGlob } from "node:path";
import { expect, test } from "vitest";
import {
  dataFileName,
  dataFileOfKeyIndex,
  keyIndexPath,
  LOG_FILE_GLOBS,
  parseDataFileName,
  shardOfClass,
  unfinishedKeyIndexPath,
} from "./file-names.ts";

test("a retention class becomes a short, safe part of a file name", () => {
  expect(["delete:7:-1", "../ é/A", "", "a".repeat(81)].map(shardOfClass)).toEqual([
    "delete_7_-1",
    ".._A",
    "none",
    "a".repeat(80),
  ]);
});

test.each([7, 1_234_567])("only the exact names of data file %d and its key indexes are recognized", (fileNo) => {
  const name = dataFileName("a-1", fileNo);
  const withOthers = (exact: string) => [exact, `old-${exact}`, `${exact}.orphan`];
  expect(withOthers(name).map(parseDataFileName)).toEqual([{ shard: "a-1", fileNo }, null, null]);
  for (const index of [keyIndexPath(name), unfinishedKeyIndexPath(name)])
    expect(withOthers(index).map(dataFileOfKeyIndex)).toEqual([name, null, null]);
});

test("the globs match the files that released versions write, and no others", () => {
  const json = ["directory", "clean-shutdown", "losses", "incarnations", "damage", "scrub"].map(
    (name) => `${name}.json`,
  );
  const databases = ["metadata.db.rebuild", "staging.db-wal", "data-a-000001.db-keys", "directory.lock"];
  const names = [...json, ...databases, "durable-marker", "ballast", "backup-request", "backup-reply"];
  expect([...names, "notes.txt"].filter((name) => LOG_FILE_GLOBS.some((glob) => matchesGlob(name, glob)))).toEqual(
    names,
  );
});
