import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { newClusterFile, parseClusterFile } from "../data-directory/cluster-file.ts";
import { randomIdentity } from "../data-directory/data-directory.ts";
import { recognizeDirectory } from "../data-directory/directory-kind.ts";
import { BackupTarget } from "./backup-target.ts";
import { partitionList } from "./partition-list.ts";
import { hasRestoreMark, removeRestoreMark } from "./restore-mark.ts";

test("a backup cannot be started until it is complete, and then waits for its restore", () => {
  const [source, path] = [temporaryDirectory(), temporaryDirectory({ "lost+found/a": "" })];
  const target = new BackupTarget(path, source);
  expect(["broker-1", "broker-2", "broker-1"].map((name) => target.privateDirectory(name))).toEqual(
    ["broker-1", "broker-2", "broker-1"].map((name) => join(path, name)),
  );
  expect([recognizeDirectory(path).kind, hasRestoreMark(path)]).toEqual(["incomplete-backup", false]);
  expect(() => new BackupTarget(path, source)).toThrow("is not empty");
  target.checkSpace(0);
  expect(() => target.checkSpace(2 ** 52)).toThrow("including the space that the cluster needs");

  const cluster = newClusterFile({ brokers: 2, controllers: 0 }, randomIdentity());
  target.complete(cluster, 0o100_640);
  const file = join(path, "cluster.json");
  expect(valueOf(parseClusterFile(readFileSync(file, "utf8"), file))).toEqual(cluster);
  if (process.platform !== "win32") expect(statSync(file).mode & 0o777).toBe(0o640);
  expect([hasRestoreMark(path), readdirSync(source)]).toEqual([true, []]);
  removeRestoreMark(path);
  expect(readdirSync(path).toSorted()).toEqual([".gitignore", "broker-1", "broker-2", "cluster.json", "lost+found"]);
});

test("a backup of hosts has no cluster.json", () => {
  const path = temporaryDirectory();
  const target = new BackupTarget(path, path);
  writeFileSync(join(target.privateDirectory("operator"), "bundle.json"), "{}");
  target.completeBundle();
  expect(recognizeDirectory(path)).toMatchObject({ kind: "bundle-backup", hasStrayCluster: false });
});

test("a discarded backup removes the directories that it created, and no others", () => {
  const root = temporaryDirectory({ "file.txt": "" });
  const existing = temporaryDirectory();
  for (const path of [join(root, "new/backup"), existing]) {
    const target = new BackupTarget(path, root);
    for (const name of ["broker-1", "broker-2"]) writeFileSync(join(target.privateDirectory(name), "data"), "");
    target.discard();
  }
  expect([readdirSync(root), existsSync(existing) && readdirSync(existing)]).toEqual([["file.txt"], []]);
  expect(() => new BackupTarget(join(root, "file.txt"), root)).toThrow("not a directory");
});

test("a message names the first five partitions", () => {
  expect(["abcde", "abcdefg"].map((names) => partitionList(names.split("")))).toEqual([
    "a, b, c, d, e",
    "a, b, c, d, e and 2 more",
  ]);
});
