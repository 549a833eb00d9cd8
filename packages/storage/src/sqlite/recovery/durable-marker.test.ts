import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "@vitrine/core";
import { expect, onTestFinished, test } from "vitest";
import { testDir } from "../../../test/sqlite/local-storage.ts";
import { openFilesIn, syncedBy } from "../../../test/sqlite/system-calls.ts";
import { MARKER_FILE } from "../files/file-names.ts";
import { DurableMarker, shardTag, StagedMarker } from "./durable-marker.ts";

const SEQUENCES = { staged: 12, indexed: 7 };
const fileOf = (fileNo: number, commits = 5, nextPartitionId = 3) => ({ fileNo, shard: "s", commits, nextPartitionId });

function installed(durability: "fsync" | "os" = "fsync") {
  const dir = testDir();
  const path = join(dir, MARKER_FILE);
  const marker = DurableMarker.create(path, durability, SEQUENCES);
  onTestFinished(() => marker.close());
  marker.install();
  return { dir, path, marker, read: () => DurableMarker.read(path) };
}

test("a missing marker is empty, and an unreadable one says so", () => {
  const dir = testDir();
  const empty = { files: new Map(), nextPartitionId: 1, sequences: { staged: 0, indexed: 0 }, durability: "fsync" };
  expect(DurableMarker.read(join(dir, MARKER_FILE))).toEqual({ ...empty, unread: null });
  expect(DurableMarker.read(dir)).toEqual({ ...empty, unread: expect.stringContaining("EISDIR") });
});

test.each(["fsync", "os"] as const)("the marker follows any history of files without growing (%s)", (durability) => {
  const { path, marker, read } = installed(durability);
  const random = seededRandom(1);
  const model = new Map<number, ReturnType<typeof fileOf>>();
  for (let step = 0; step < 400; step++) {
    const file = fileOf(random.nextUint32() % 8, random.nextUint32() * 9, 1 + (random.nextUint32() % 999));
    if (step % 2 === 0) {
      marker.record(file);
      model.set(file.fileNo, file);
    } else {
      marker.forget(file.fileNo);
      model.delete(file.fileNo);
    }
    const files = new Map(model.values().map(({ shard, ...rest }) => [rest.fileNo, { ...rest, tag: shardTag(shard) }]));
    const nextPartitionId = Math.max(1, ...model.values().map((each) => each.nextPartitionId));
    expect(read()).toEqual({ files, nextPartitionId, sequences: SEQUENCES, durability, unread: null });
  }
  expect(statSync(path).size).toBe(4096);
});

test.each([
  ["commits 0000000005", "commits 0000000004"],
  ["file", "xfile"],
  [/(?<=file.*) \n/, "x\n"],
  ["staged", "xstaged"],
  ["0012 ", "0012x"],
  [/(?: +\n){9}$/, ""],
])("a marker in which %s became %j is incomplete", (intact, damaged) => {
  const { path, marker, read } = installed();
  marker.record(fileOf(1));
  writeFileSync(path, readFileSync(path, "latin1").replace(intact, damaged));
  expect(read().unread).toEqual(expect.any(String));
});

test("each thread records its own sequence number", () => {
  const { dir, marker, read } = installed();
  const staged = new StagedMarker(dir);
  staged.record(30);
  staged.close();
  marker.recordIndexed(20);
  expect(read().sequences).toEqual({ staged: 30, indexed: 20 });
  expect(openFilesIn(dir).length).toBeLessThan(2);
});

test("it is synced when installed, after a change, and when closed, because another thread writes it too", () => {
  const dir = testDir();
  const marker = DurableMarker.create(join(dir, MARKER_FILE), "fsync", SEQUENCES);
  const sync = () => marker.sync();
  const steps = [() => marker.install(), sync, () => marker.record(fileOf(1)), sync, () => marker.close()];
  expect([steps.map((step) => syncedBy(step).length), openFilesIn(dir)]).toEqual([[1, 0, 0, 1, 1], []]);
});
