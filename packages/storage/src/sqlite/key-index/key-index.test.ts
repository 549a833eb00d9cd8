/** Compares the key index with what a reader finds, after all kinds of changes to the log and its files. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { Batch, KeyMatches, OffsetRange } from "@vitrine/storage/log";
import { buildBatch, hashOfKeyText, readRecords } from "@vitrine/protocol";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { findKey, PROBE_BYTES, SCANNED_BYTES_MAX } from "./find-key.ts";
import { KeyIndex, KeyIndexWriter } from "./key-index.ts";
import { RecentKeys } from "./recent-keys.ts";
import { ReadFiles } from "../reading/read-files.ts";
import { batchOf } from "../writing/batch-header.ts";
import { compact } from "../../../test/sqlite/compact.ts";
import { descriptor, freshDir, openInFreshDir, removeDir, TestStore } from "../../../test/sqlite/open-store.ts";

const LOG = descriptor(0, "compact:-1:-1");
const OTHER = descriptor(1, "compact:-1:-1");
/** Each key's stored bytes, and the text that users search for. */
const KEYS = [
  ["a", "a"],
  ['"a"', "a"],
  ["7", "7"],
  ['"caf\\u00e9"', "café"],
  ["café", "café"],
  ['"', '"'],
  ["", ""],
] as const;
const TEXTS = [...new Set(KEYS.map(([, text]) => text)), "nowhere"];
const ORDERS = ["newest", "oldest"] as const;

/**
 * An empty file already exceeds this size, so every commit gets its own. Such files look mostly dead, and maintenance
 * would keep replacing them with unindexed copies.
 */
const FILE_PER_COMMIT = { segmentBytes: 20_000, copyForwardBelow: 0 };

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

function put(baseOffset: number, keys: readonly (string | null)[], isCompressed = false): Batch {
  const records = keys.map((key) => ({
    key: key === null ? null : Buffer.from(key),
    value: Buffer.alloc(300, baseOffset),
    timestampMs: 1000 + baseOffset,
  }));
  return batchOf(buildBatch(records, { baseOffset, leaderEpoch: 0, compression: isCompressed ? "gzip" : "none" }));
}

const isIndex = (name: string) => name.endsWith(".db-keys");
const indexes = (of = dir) => readdirSync(of).filter(isIndex);

/** Waits until all sealed files are indexed. */
async function whenIndexed(of = dir): Promise<void> {
  for (;;) {
    const names = readdirSync(of);
    const sealed = names
      .filter((name) => /^data-.*\.db$/.test(name))
      .toSorted()
      .slice(0, -1);
    if (sealed.every((name) => names.includes(`${name}-keys`))) return;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Repeats the query until the range is exhausted, as a search does. */
async function findAll(
  store: TestStore,
  text: string,
  order: "newest" | "oldest",
  { key } = LOG,
): Promise<{ readonly spans: readonly OffsetRange[]; readonly indexed: number }> {
  const log = store.store.logs.get(key)!;
  let { logStartOffset: from, highWatermark: upTo } = log;
  const spans: OffsetRange[] = [];
  let indexed = 0;
  while (from < upTo) {
    const search = { hash: hashOfKeyText(text), from, upTo, order };
    const result = await store.query((id) => log.findKey(id, search));
    if (result.type !== "key-found") throw new Error(JSON.stringify(result));
    const extents: KeyMatches = result.matches;
    spans.push(...extents.spans);
    indexed += extents.indexed;
    if (order === "newest") upTo = extents.reached;
    else from = extents.reached;
  }
  return { spans, indexed };
}

/** Checks that the spans are ordered, cover every record with the key, and contain only batches with the key. */
async function check(store: TestStore): Promise<void> {
  const log = store.store.logs.get(LOG.key);
  if (!log) return;
  const batches = (await store.readAll(LOG)).filter((batch) => typeof batch !== "string");
  const textOf = new Map<string, string>(KEYS);
  for (const text of TEXTS) {
    const holds = (batch: Batch) =>
      readRecords(batch.bytes).some(({ key }) => key !== null && textOf.get(Buffer.from(key).toString()) === text);
    for (const order of ORDERS) {
      const { spans } = await findAll(store, text, order);
      const found = batches.filter(({ meta }) =>
        spans.some(({ from, upTo }) => meta.lastOffset >= from && meta.baseOffset < upTo),
      );
      expect(found.map(({ meta }) => meta.baseOffset)).toEqual(
        batches.filter(holds).map(({ meta }) => meta.baseOffset),
      );
      const starts = spans.map(({ from }) => from);
      expect(starts).toEqual(starts.toSorted((a, b) => (order === "newest" ? b - a : a - b)));
    }
  }
}

const steps = fc.array(
  fc.oneof(
    {
      weight: 12,
      arbitrary: fc.record({
        do: fc.constant("append" as const),
        keys: fc.array(fc.integer({ min: -1, max: KEYS.length - 1 }), { minLength: 1, maxLength: 4 }),
        isCompressed: fc.boolean(),
      }),
    },
    {
      weight: 4,
      arbitrary: fc.record({
        do: fc.constantFrom("truncate", "log-start", "compact"),
        share: fc.integer({ min: 0, max: 9 }),
      }),
    },
    { weight: 3, arbitrary: fc.record({ do: fc.constantFrom("index", "index", "crash", "restart") }) },
  ),
  { minLength: 5, maxLength: 20, size: "max" },
);

test("L80 key lookups match a full read across appends, truncation, compaction, retention and crashes", async () => {
  await fc.assert(
    fc.property(steps, async (history) => {
      const at = freshDir();
      const options = { segmentBytes: 100_000, maintenanceIntervalMs: 2 };
      let store = await TestStore.open(at, options);
      let run = 0;
      try {
        await store.append(LOG, put(0, ["a"]));
        for (const step of history) {
          const log = store.store.logs.get(LOG.key)!;
          const share = (from: number, to: number) =>
            Offset(from + Math.floor(((to - from) * ("share" in step ? step.share : 0)) / 10));
          if (step.do === "append" && "keys" in step) {
            const keys = step.keys.map((key) => KEYS[key]?.[0] ?? null);
            await store.append(LOG, put(log.logEndOffset, keys, step.isCompressed));
            await store.append(OTHER, put(store.store.logs.get(OTHER.key)?.logEndOffset ?? 0, ["a", "café"]));
          } else if (step.do === "truncate") {
            log.truncateTo(share(log.logStartOffset, log.logEndOffset), { unclean: true });
            await store.commit();
          } else if (step.do === "log-start") {
            log.setLogStartOffset(share(log.logStartOffset, log.highWatermark));
            await store.commit();
          } else if (step.do === "compact") await compact(store, log, log.highWatermark, ++run);
          else if (step.do === "index") await check(store).then(() => whenIndexed(at));
          else {
            if (step.do === "crash") await store.disk.abandon();
            else await store.close();
            store = await TestStore.open(at, options);
          }
        }
        await check(store);
        await whenIndexed(at);
        await check(store);
      } finally {
        await store.disk.abandon();
        removeDir(at);
      }
    }),
    { numRuns: 3 },
  );
}, 120_000);

test("L112 the active file is indexed in memory, and lookups follow appends, truncation and compaction", async () => {
  const store = await open({});
  const appendSome = async (first: number) => {
    for (let at = first; at < first + 6; at++)
      await store.append(LOG, put(store.store.logs.get(LOG.key)?.logEndOffset ?? 0, [KEYS[at % 7]![0], null, "7"]));
  };
  await appendSome(0);
  const log = store.store.logs.get(LOG.key)!;
  // A search that ends inside a batch.
  const search = { hash: hashOfKeyText("a"), from: Offset(0), upTo: Offset(1), order: "newest" } as const;
  expect(await store.query((id) => log.findKey(id, search))).toMatchObject({
    matches: { spans: [{ from: 0, upTo: 1 }] },
  });
  await check(store);
  expect((await findAll(store, "nowhere", "newest")).indexed).toBe(18);
  await appendSome(3);
  await check(store);
  log.truncateTo(Offset(9), { unclean: true });
  await store.commit();
  await appendSome(5);
  await check(store);
  await compact(store, log, log.highWatermark, 1);
  await check(store);
  expect((await findAll(store, "nowhere", "oldest")).indexed).toBe(27);
});

test("L81 files of a version without key indexes are indexed, and a damaged index is discarded", async () => {
  const before = await open({ ...FILE_PER_COMMIT, indexesKeys: false });
  for (let at = 0; at < 300; at += 30)
    await before.append(LOG, ...Array.from({ length: 30 }, (_, i) => put(at + i, [KEYS[(at + i) % 3]![0]])));
  expect(indexes()).toEqual([]);
  expect((await findAll(before, "7", "newest")).indexed).toBe(0);
  await before.close();
  const indexing = await open({ ...FILE_PER_COMMIT, maintenanceIntervalMs: 2 });
  await whenIndexed();
  await indexing.close();
  // Without maintenance, no file is rotated, deleted or indexed while the test damages the indexes.
  const after = await open(FILE_PER_COMMIT);
  const { spans, indexed } = await findAll(after, "7", "newest");
  expect(spans).toHaveLength(100);
  expect(indexed).toBe(300);
  const damaged = indexes();
  for (const name of damaged) {
    const path = join(dir, name);
    const bytes = readFileSync(path);
    bytes[4096 + 100]! ^= 1;
    writeFileSync(path, bytes);
  }
  const scanned = await findAll(after, "7", "newest");
  expect(scanned.spans).toEqual(spans);
  expect(scanned.indexed).toBeLessThan(indexed);
  expect(damaged.filter((name) => existsSync(join(dir, name))).length).toBeLessThan(damaged.length);
});

test("L114 a search has a damaged index rebuilt without a restart", async () => {
  const store = await open({ ...FILE_PER_COMMIT, maintenanceIntervalMs: 2 });
  await store.append(LOG, ...Array.from({ length: 30 }, (_, at) => put(at, ["a"])));
  await expect.poll(() => indexes()).toHaveLength(1);
  const path = join(dir, indexes()[0]!);
  const intact = readFileSync(path);
  writeFileSync(path, "");
  await findAll(store, "nowhere", "newest");
  await expect.poll(() => readFileSync(path).equals(intact)).toBe(true);
});

test("L113 an absent key costs one probe per indexed file, and a request makes a bounded number of them", () => {
  const path = join(dir, "data.db");
  // It is not a database, so any read of it fails.
  writeFileSync(path, "");
  const writer = new KeyIndexWriter(path, Infinity, []);
  writer.begin(1, 1, 1);
  writer.add(1, 1, hashOfKeyText("a"));
  writer.finish();
  const file = { path, maxTimestampMs: 1, sizeBytes: 1, abortedFrom: Infinity };
  const extents = Array.from({ length: 1000 }, (_, at) => ({
    ...file,
    fileNo: at,
    fromOffset: at,
    untilOffset: at + 1,
  }));
  const probes = vi.spyOn(KeyIndex, "open");
  let requests = 0;
  for (let upTo = Offset(extents.length); upTo > 0; requests++) {
    const search = { hash: hashOfKeyText("nowhere"), order: "newest", from: Offset(0), upTo } as const;
    const message = { type: "find-key", id: 1, key: LOG.key, partitionId: 1, extents, search } as const;
    upTo = findKey(new ReadFiles(), new RecentKeys(), message).reached;
  }
  expect(probes).toHaveBeenCalledTimes(extents.length);
  expect(requests).toBe(Math.ceil((extents.length * PROBE_BYTES) / SCANNED_BYTES_MAX));
});

test("L81 a log with indexing disabled is omitted from the index and scanned instead", async () => {
  const store = await open({ ...FILE_PER_COMMIT, maintenanceIntervalMs: 2 });
  store.store.indexKeys(LOG.key, false);
  for (let at = 0; at < 100; at += 20) {
    const batches = Array.from({ length: 20 }, (_, i) => put(at + i, ["a"]));
    await store.append(LOG, ...batches);
    await store.append(OTHER, ...batches);
  }
  await whenIndexed();
  const [left, other] = [await findAll(store, "a", "oldest"), await findAll(store, "a", "oldest", OTHER)];
  expect(left).toEqual({ spans: other.spans, indexed: 0 });
  expect(other.indexed).toBe(100);
});

test("L81 an index is deleted with its file, and startup deletes those of missing or active files", async () => {
  const store = await open({ ...FILE_PER_COMMIT, maintenanceIntervalMs: 2 });
  for (let at = 0; at < 200; at += 20)
    await store.append(LOG, ...Array.from({ length: 20 }, (_, i) => put(at + i, ["a"])));
  await whenIndexed();
  const [first] = indexes();
  store.store.logs.get(LOG.key)!.setLogStartOffset(Offset(190));
  await store.commit();
  while (existsSync(join(dir, first!))) await new Promise((resolve) => setTimeout(resolve, 5));
  await store.close();
  const written = readdirSync(dir)
    .filter((name) => /^data-.*\.db$/.test(name))
    .toSorted()
    .at(-1)!;
  const stale = [`${written}-keys`, "data-gone-000001.db-keys", `${written}-keys-new`];
  for (const name of stale) writeFileSync(join(dir, name), "");
  await open({ indexesKeys: false });
  for (const name of stale) expect(existsSync(join(dir, name)), name).toBe(false);
});
