import { existsSync, readdirSync, readlinkSync, writeFileSync } from "node:fs";
import { Offset } from "@vitrine/core";
import { hashOfKeyText } from "@vitrine/protocol";
import type { KeySearch } from "@vitrine/storage/log";
import { describe, expect, test } from "vitest";
import {
  batchesAt,
  batchWithKeys,
  LocalStorage,
  LOG,
  MIB,
  numbers,
  range,
} from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { keyIndexPath } from "../files/file-names.ts";
import { DamagedRange } from "../reading/extent-reader.ts";
import { findKey, PROBE_BYTES } from "./find-key.ts";
import { KeyIndexBuilder } from "./key-index-builder.ts";
import { KeyIndexWriter } from "./key-index.ts";
import { RecentKeys } from "./recent-keys.ts";

const hash = hashOfKeyText("a");
const ORDERS = ["oldest", "newest"] as const;

function find(local: LocalStorage, more: Partial<KeySearch>, recent = new RecentKeys(), unindexed?: Set<number>) {
  const search = { ...range(0, local.state().logEnd), hash, order: "oldest", ...more } as const;
  return findKey(local.files, recent, { ...local.query(), type: "find-key", search }, unindexed);
}

function indexFiles(local: LocalStorage): LocalStorage {
  for (const { path } of local.rotate().shards.sealedFiles) new KeyIndexBuilder(local.files, path, []).step();
  return local;
}

describe.each(["a scan", "an index in memory", "index files"])("with %s", (method) => {
  function searchOf(local: LocalStorage) {
    const recent = new RecentKeys();
    const version = method === "a scan" ? {} : { contentVersion: 1 };
    if (method === "index files") indexFiles(local);
    for (const order of ORDERS) find(local, { ...version, order, hash: 0 }, recent);
    return (more: Partial<KeySearch>) => find(local, { ...version, ...more }, recent);
  }
  const indexed = (offsets: number) => (method === "a scan" ? 0 : offsets);

  test("every range gets the live batches with the key, merged and clipped (L80)", () => {
    const pair = (offset: number) => batchWithKeys(offset, ["a", "z"]);
    const other = descriptor(1);
    const local = new LocalStorage().commit({ type: "create", descriptor: other }).append([pair(4)], other);
    local.append([pair(0), pair(2), batchWithKeys(4, ["z"]), pair(5), batchWithKeys(7, ["a"])]).rotate();
    local.commit({ type: "truncate", key: LOG.key, offset: Offset(7), logStartOffset: Offset(0) });
    local.append([batchWithKeys(7, [null]), batchWithKeys(8, ["z", "a", "a"]), pair(11), batchWithKeys(13, ["z"])]);
    local.commit({ type: "replace", key: LOG.key, ...range(0, 2), batches: [batchWithKeys(1, ["z"])] });
    const search = searchOf(local);
    for (const from of numbers(0, 14))
      for (const upTo of numbers(from + 1, 15)) {
        const spans = [range(2, 4), range(5, 7), range(8, 13)]
          .map((span) => range(Math.max(from, span.from), Math.min(upTo, span.upTo)))
          .filter((span) => span.from < span.upTo);
        expect(ORDERS.map((order) => search({ ...range(from, upTo), order }))).toEqual([
          { spans, reached: upTo, indexed: indexed(upTo - from) },
          { spans: spans.toReversed(), reached: from, indexed: indexed(upTo - from) },
        ]);
      }
  });

  test("a merged span has at most 256 offsets", () => {
    const keys = numbers(0, 128).map(() => "a");
    const search = searchOf(new LocalStorage().append([10, 138, 266].map((offset) => batchWithKeys(offset, keys))));
    expect(search({}).spans).toEqual([range(10, 266), range(266, 394)]);
  });

  test("a search stops at 1,000 spans", () => {
    const search = searchOf(
      new LocalStorage().append(numbers(0, 2002, 2).map((offset) => batchWithKeys(offset, ["a"]))),
    );
    expect(ORDERS.map((order) => search({ order }))).toMatchObject(
      [1999, 2].map((reached) => ({ spans: { length: 1000 }, reached, indexed: indexed(1999) })),
    );
  });

  test("undecodable and damaged batches match every key, so that reading them reports it", () => {
    const local = new LocalStorage().append([
      batchWithKeys(0, ["z"]),
      ...batchesAt([1]),
      ...[2, 3].map((at) => batchWithKeys(at, ["z"])),
    ]);
    local.execute(1, "UPDATE batches SET bytes = (SELECT bytes FROM batches WHERE id = 1) WHERE base_offset = 3");
    expect(searchOf(local)({}).spans).toEqual([range(1, 2), range(3, 4)]);
  });
});

test("a missing batch is reported instead of skipped, but only to searches that need it", () => {
  const local = indexFiles(new LocalStorage().append([0, 1].map((offset) => batchWithKeys(offset, ["a"]))));
  local.execute(1, "DELETE FROM batches WHERE base_offset = 0");
  expect(() => find(local, {})).toThrow(DamagedRange);
  writeFileSync(keyIndexPath(local.shards.pathOf(1)), "damaged");
  for (const version of [{}, { contentVersion: 1 }]) expect(() => find(local, version)).toThrow(DamagedRange);
  expect(existsSync(keyIndexPath(local.shards.pathOf(1)))).toBe(false);
  expect(find(local, range(1, 2)).spans).toEqual([range(1, 2)]);
});

test("a request reads 1 MiB, and the next one continues the index in memory (L112, L113)", () => {
  const valueBytes = (MIB - PROBE_BYTES) / 2 + 500_000 - batchWithKeys(0, ["a"], { valueBytes: 500_000 }).bytes.length;
  const large = (offset: number) => batchWithKeys(offset, ["a"], { valueBytes });
  const local = new LocalStorage().append([0, 1, 2].map(large));
  const scanned = { spans: [range(0, 2)], reached: 2, indexed: 0 };
  expect([find(local, {}), find(local, { contentVersion: 1 }, new RecentKeys(0))]).toEqual([scanned, scanned]);
  const recent = new RecentKeys();
  expect(find(local, { contentVersion: 1 }, recent)).toEqual({ spans: [], reached: 0, indexed: 0 });
  expect(find(local, { contentVersion: 1 }, recent)).toEqual({ spans: [range(0, 3)], reached: 3, indexed: 3 });
  local.rotate().append([3, 4].map(large));
  expect(find(local, { contentVersion: 1, order: "newest" }, recent)).toEqual({
    spans: [range(3, 5)],
    reached: 3,
    indexed: 0,
  });
});

test("a complete index in memory is used although memory is full", () => {
  const local = new LocalStorage().append([batchWithKeys(0, ["a"])]);
  const recent = new RecentKeys(1);
  expect(ORDERS.map((order) => find(local, { contentVersion: 1, order }, recent).indexed)).toEqual([0, 1]);
});

test("a search names the files that it read for lack of an index, unless indexing is disabled (L114)", () => {
  const local = new LocalStorage();
  for (const offset of [0, 1, 2]) local.append([batchWithKeys(offset, ["a"])]).rotate();
  const unindexed = new Set<number>();
  find(local, {}, undefined, unindexed);
  find(local, { ...range(1, 2), contentVersion: 1 }, undefined, unindexed);
  expect([...unindexed]).toEqual([2]);
});

test.skipIf(process.platform !== "linux")("no valid, unusable, damaged or abandoned index stays open", () => {
  const local = indexFiles(new LocalStorage().append([batchWithKeys(0, ["a"])]));
  const path = local.shards.pathOf(1);
  find(local, {});
  new KeyIndexWriter(path, 0, []).finish();
  find(local, {});
  writeFileSync(keyIndexPath(path), "damaged");
  find(local, {});
  new KeyIndexWriter(path, 0, []).abandon();
  const isIndex = (fd: string) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`).startsWith(keyIndexPath(path));
    } catch {
      return false;
    }
  };
  expect(readdirSync("/proc/self/fd").filter(isIndex)).toEqual([]);
});
