import { hashOfKeyText } from "@vitrine/protocol";
import { expect, test, vi } from "vitest";
import {
  batchWithKeys,
  KIB,
  LocalStorage,
  LOG,
  MIB,
  numbers,
  useFakeClock,
} from "../../../test/sqlite/local-storage.ts";
import { layoutOf, newLogState } from "../writing/log-state.ts";
import { KeyRun, RecentKeys } from "./recent-keys.ts";

const readerOf = (local: LocalStorage) => local.files.reader(1, local.query().extents[0]!);
const extent = (path: string, fromOffset = 0) => ({ ...layoutOf(newLogState(1, LOG, 1, 1)).tail, path, fromOffset });

test("a run reads each batch once, up to the requested offset or size, and counts its memory", () => {
  const batches = [0, 2, 6, 8].map((offset) => batchWithKeys(offset, ["a", "b"]));
  const reader = readerOf(new LocalStorage().append([...batches, batchWithKeys(10, [null])]));
  const costBytes = batches[0]!.bytes.length + KIB;
  const run = new KeyRun("", 0);
  const extend = (upTo: number, bytesMax = MIB) => [run.extend(reader, upTo, bytesMax) / costBytes, run.upTo];
  expect([extend(9, costBytes), extend(2), extend(6), extend(7)]).toEqual([
    [1, 2],
    [0, 2],
    [1, 6],
    [1, 8],
  ]);
  extend(11);
  expect(run).toMatchObject({ upTo: 11, isBroken: false, sizeBytes: 4 * (2 * 4 + 3 * 8) });
});

test("damage breaks a run only once a search needs that batch", () => {
  const local = new LocalStorage().append([0, 1].map((offset) => batchWithKeys(offset, ["a"])));
  const reader = readerOf(local.execute(1, "DELETE FROM batches WHERE base_offset = 1"));
  const run = new KeyRun("", 0);
  for (const upTo of [1, 1, 2]) {
    run.extend(reader, upTo, MIB);
    expect(run.isBroken).toBe(upTo === 2);
  }
});

test("a run of many keys finds the batches of any range, in either order", () => {
  const keys = numbers(0, 9000).map(String);
  const offsets = numbers(0, 45_000, 9000);
  const run = new KeyRun("", 0);
  run.extend(readerOf(new LocalStorage().append(offsets.map((offset) => batchWithKeys(offset, keys)))), 45_000, MIB);
  for (const from of [0, 17_999, 18_000, 44_999])
    for (const upTo of [18_000, 18_001, 27_000, 45_000]) {
      const expected = offsets.filter((offset) => offset < upTo && offset + 9000 > from);
      const find = (key: string, isNewestFirst: boolean) =>
        Array.from(run.find(hashOfKeyText(key), from, upTo, isNewestFirst), (batch) => batch.base_offset);
      expect([find("0", false), find("8999", true)]).toEqual([expected, expected.toReversed()]);
    }
});

test("a run serves the extents of its file that start within it, until the log's content changes (L112)", () => {
  const recent = new RecentKeys();
  const run = Object.assign(recent.runOf("log", 1, extent("a", 5))!, { upTo: 9 });
  const extents = [extent("a", 4), extent("a", 5), extent("a", 9), extent("a", 10), extent("b", 5)];
  expect(extents.map((one) => recent.runOf("log", 1, one) === run)).toEqual([false, true, true, false, false]);
  run.isBroken = true;
  expect([1, 2, 2].map((version) => recent.runOf("log", version, extent("a", 5)))).toMatchObject([
    null,
    null,
    { upTo: 5 },
  ]);
});

test("forgetting a file drops only its runs, and the logs that have no other", () => {
  const recent = new RecentKeys();
  const runs = () => ["a", "b"].map((path) => recent.runOf("log", 1, extent(path)));
  const before = runs();
  recent.runOf("other", 1, extent("a"));
  recent.forget("a");
  expect(runs().map((run) => before.includes(run))).toEqual([false, true]);
  expect(recent.runOf("other", 2, extent("b"))).not.toBeNull();
});

test("at 64 MiB, as few logs as necessary are evicted, once they were not searched for a minute (L112)", () => {
  useFakeClock();
  const recent = new RecentKeys();
  const runOf = (log: string) => recent.runOf(log, 1, extent("a"))!;
  const logs = ["searched", "first", "second", "third"];
  for (const log of logs) runOf(log).sizeBytes = 16 * MIB;
  vi.advanceTimersByTime(59_999);
  runOf("searched");
  expect(recent.makeRoom()).toBe(false);
  vi.advanceTimersByTime(1);
  expect(recent.makeRoom()).toBe(true);
  expect(logs.map((log) => runOf(log).sizeBytes / MIB)).toEqual([16, 0, 16, 16]);
});
