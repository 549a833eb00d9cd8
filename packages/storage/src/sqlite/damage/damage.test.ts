/** Damage to real files. `VITRINE_DAMAGE_SEEDS=20` repeats the seeded part with more seeds. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { beforeEach, describe, expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import {
  buildImages,
  dataFile,
  editRootPage,
  execute,
  imageOf,
  METADATA,
  PLAIN,
  readOrReport,
  repair,
  restore,
  SNAPSHOT,
  SPARSE,
  VOTE,
  WRITTEN,
} from "../../../test/sqlite/damaged-directory.ts";
import { descriptor as descriptorOf, openInFreshDir, type TestStore } from "../../../test/sqlite/open-store.ts";
import { checkedJson } from "../files/json-file.ts";
import { ReadFiles } from "../reading/read-files.ts";
import { acceptDirectoryLoss } from "../recovery/accept-loss.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const images = await buildImages();
beforeEach(() => restore(dir, images.stopped));

const pathOf = (fileNo: number) => join(dir, dataFile(fileNo));
const putBack = (fileNo: number) => writeFileSync(pathOf(fileNo), images.stopped.get(dataFile(fileNo))!);
const logOf = (store: TestStore, log = PLAIN) => store.store.logs.get(log.key)!;
const range = (from: number, upTo: number) => ({ from, upTo });

describe("DF1 to DF11: every batch is intact, or its loss is reported and can be repaired", () => {
  const FILES = [
    ["stopped", dataFile(1)],
    ["stopped", dataFile(3)],
    ["stopped", "metadata.db"],
    ["stopped", "durable-marker directory.json directory.lock clean-shutdown.json ballast scrub.json damage.json"],
    ["crashed", `${dataFile(3)}-wal metadata.db-wal`],
    ["crashed", "staging.db-wal"],
    ["crashed", `staging.db ${dataFile(3)}`],
  ] as const;
  const KINDS = ["deleted", "truncated", "zeroed", "flipped", "rolled back"] as const;
  const seeds = Array.from({ length: Number(process.env["VITRINE_DAMAGE_SEEDS"] ?? 1) }, (_, seed) => seed);

  function damage(name: string, kind: (typeof KINDS)[number], seed: number): void {
    const path = join(dir, name);
    const stored = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
    const bytes = stored.length > 0 ? stored : Buffer.alloc(1024, "garbage");
    const random = createHash("sha256").update(`${name} ${kind} ${seed}`).digest();
    // Most zeros are unused space.
    const used = [...bytes.keys()].filter((index) => bytes[index] !== 0);
    const at = used[random.readUInt32BE() % used.length]!;
    if (kind === "deleted") return rmSync(path, { force: true });
    if (kind === "rolled back") return writeFileSync(path, images.earlier.get(name) ?? "");
    if (kind === "flipped") bytes[at]! ^= 1 << (random[4]! % 8);
    if (kind === "zeroed")
      bytes
        .subarray(at - (at % 4096))
        .subarray(0, 4096)
        .fill(0);
    writeFileSync(path, kind === "truncated" ? bytes.subarray(0, at) : bytes);
  }

  const cases = seeds.flatMap((seed) => FILES.flatMap((file) => KINDS.map((kind) => [...file, kind, seed] as const)));
  test.each(cases)("%s: %s %s (seed %i)", async (state, names, kind, seed) => {
    restore(dir, images[state]);
    for (const name of names.split(" ")) damage(name, kind, seed);
    const databases = readdirSync(dir).filter((name) => /^(?:data-.*|metadata)\.db$/.test(name));
    const store = await open();
    const { cleanShutdown, lostMetadata, quorumState } = store.store;
    expect(cleanShutdown || names !== dataFile(1)).toBe(true);
    expect(!lostMetadata || names.includes("metadata")).toBe(true);
    expect(lostMetadata ? (quorumState ?? VOTE) : quorumState).toEqual(VOTE);
    for (const [descriptor, written] of WRITTEN) {
      const isMetadata = descriptor === METADATA;
      const log = store.store.create(descriptor);
      expect(log.logStartOffset).toBeLessThanOrEqual(isMetadata ? (store.store.latestSnapshot()?.endOffset ?? 0) : 0);
      const lostEnd = written.filter(({ meta }) => meta.baseOffset >= log.logEndOffset);
      // At most the newest file's share.
      expect(lostEnd.length).toBeLessThanOrEqual((isMetadata ? lostMetadata : !cleanShutdown) ? 8 : 0);
      for (const { from, upTo } of await readOrReport(store, descriptor)) await repair(store, descriptor, from, upTo);
      await store.append(descriptor, ...lostEnd);
      expect(await readOrReport(store, descriptor)).toEqual([]);
    }
    expect(store.store.health.state).toBe("online");
    expect(readdirSync(dir).map((name) => name.replace(".orphan", ""))).toEqual(expect.arrayContaining(databases));
  });
});

test("DF1 DF6 a missing file stays reported through a partial repair and a restart, and heals when it is put back", async () => {
  rmSync(pathOf(2));
  const first = await open();
  expect(logOf(first).damaged).toEqual([range(16, 32)]);
  await repair(first, PLAIN, 12, 20);
  await repair(first, PLAIN, 24, 26);
  await first.close();
  const second = await open();
  expect(logOf(second).damaged).toEqual([range(20, 24), range(26, 32)]);
  putBack(2);
  expect([await second.offsets(PLAIN), await second.offsets(SPARSE)].map(({ length }) => length)).toEqual([24, 24]);
  await second.close();
  expect(logOf(await open()).damaged).toEqual([]);
});

test("DF2 fields outside the CRC are checked, and the exact batches are reported across a restart", async () => {
  const bytes = readFileSync(pathOf(1));
  const headerOf = (index: number) => bytes.lastIndexOf(WRITTEN.get(PLAIN)![index]!.bytes.subarray(0, 61));
  bytes[headerOf(4) + 15]! ^= 1;
  bytes[headerOf(6) + 16]! ^= 1;
  writeFileSync(pathOf(1), bytes);
  const store = await open();
  await store.readAll(PLAIN, 9);
  expect(logOf(store).damaged).toEqual([range(8, 10)]);
  expect(await readOrReport(store, PLAIN)).toEqual([range(8, 10), range(12, 14)]);
  await store.close();
  expect(logOf(await open()).damaged).toEqual([range(8, 10), range(12, 14)]);
});

test("DF3 DF6 missing rows are never treated as a gap, even if their segment is trimmed", async () => {
  execute(pathOf(1), "DELETE FROM batches WHERE base_offset = 6");
  const store = await open();
  logOf(store).setLogStartOffset(Offset(2));
  logOf(store).truncateTo(Offset(14), { unclean: true });
  await repair(store, PLAIN, 10, 12);
  expect(await store.query((id) => logOf(store).findTimestamp(id, 1_000_006, Offset(14)))).toMatchObject({
    error: "CORRUPT_MESSAGE",
  });
  expect(await readOrReport(store, PLAIN)).toEqual([range(6, 8)]);
  expect(await readOrReport(store, SPARSE)).toContainEqual(range(5, 9));
});

test("DF5 retention does not trust a flipped timestamp, and passes a missing file", async () => {
  // 1,000,020, the timestamp of offset 20.
  editRootPage(pathOf(2), "batches_by_offset", (page) => (page[page.indexOf("0f4254", 0, "hex")] = 0x07));
  rmSync(pathOf(1));
  const store = await open();
  expect(await store.query((id) => logOf(store).findTimeRetentionOffset(id, 1_000_020))).toMatchObject({ offset: 20 });
  expect(logOf(store).damaged).toEqual([range(0, 16), range(20, 22)]);
});

test("L111 DF2 a repair stores aborted transactions, and damage to them is reported", async () => {
  const aborted = [{ producerId: 7, firstOffset: Offset(0), lastOffset: Offset(3), lastStableOffset: Offset(4) }];
  const spec = { from: Offset(0), upTo: Offset(4), maxBytes: 1, includesAborted: true };
  const store = await open();
  const read = () => store.query((id) => logOf(store).readCold(id, spec));
  for (let round = 0; round < 2; round++) {
    logOf(store).repair(spec, WRITTEN.get(PLAIN)!.slice(0, 2), aborted);
    await store.commit();
    expect(await read()).toMatchObject({ aborted });
    const withMarker = { ...spec, maxBytes: 20_000, isForRepair: true };
    expect(await store.query((id) => logOf(store).readCold(id, withMarker))).toMatchObject({ aborted });
    execute(pathOf(3 + round), "UPDATE aborted_transactions SET producer_id = 6");
    const copy = await store.query((id) => logOf(store).readCold(id, { ...spec, isForRepair: true }));
    expect(copy).toMatchObject({ type: "read", aborted: [] });
    expect(await read()).toMatchObject({ error: "CORRUPT_MESSAGE" });
  }
});

test("DF6 a write that meets a corrupt page continues in a new file", async () => {
  editRootPage(pathOf(3), "batches_by_offset", (page) => page.fill(0));
  const store = await open();
  await store.append(PLAIN, makeBatch({ baseOffset: 48, epoch: 9 }));
  expect(await store.offsets(PLAIN, 48)).toEqual([48]);
  expect(await store.offsets(PLAIN, 32)).toEqual(["CORRUPT_MESSAGE"]);
  expect([store.store.cleanShutdown, logOf(store).damaged]).toEqual([true, [range(32, 48)]]);
});

test("DF7 one flipped bit in each state row is corrected", async () => {
  const before = await open();
  await before.close();
  execute(
    pathOf(3),
    `UPDATE partitions SET log_start = 32; UPDATE segments SET file_no = file_no + 4; UPDATE meta SET staged_sequence = staged_sequence + 64;
     UPDATE leader_epochs SET epoch = 8 WHERE epoch = 0; UPDATE producers SET batches = 'Z' || substr(batches, 2)`,
  );
  execute(join(dir, "metadata.db"), "UPDATE quorum_state SET voted_id = 3; UPDATE snapshots SET end_offset = 12");
  const after = await open({ hasPeers: false });
  expect(after.disk.loaded).toMatchObject({ cleanShutdown: true, quorumState: VOTE, snapshot: SNAPSHOT });
  expect(after.disk.loaded.logs.slice(1)).toEqual(before.disk.loaded.logs.slice(1));
  expect(await readOrReport(after, PLAIN)).toEqual([]);
  expect(after.logger.join()).toMatch(/a bit has flipped/);
});

test("DF8 DF11 after unreadable state, the previous file counts, and the lost one is never deleted or reused", async () => {
  execute(pathOf(3), "UPDATE partitions SET log_start = 21; UPDATE batches SET bytes = zeroblob(size_bytes)");
  const store = await open();
  expect([store.store.cleanShutdown, logOf(store).logStartOffset, logOf(store).logEndOffset]).toEqual([false, 0, 32]);
  store.store.acknowledgeLoss("records");
  await store.close();
  putBack(3);
  expect((await open()).store.cleanShutdown).toBe(true);
  expect(readdirSync(dir)).toEqual(
    expect.arrayContaining([`${dataFile(3)}.orphan`, `${dataFile(3)}.2.orphan`, dataFile(4)]),
  );
});

test.each([dataFile(3), "metadata.db"])(
  "DF9 without peers, the loss of %s blocks startup until it is accepted",
  async (name) => {
    const contents = () => Array.from(imageOf(dir), ([file, bytes]) => [file, bytes.toString("base64")]);
    for (const bytes of [null, images.earlier.get(name)!, Buffer.alloc(8192)]) {
      if (bytes) writeFileSync(join(dir, name), bytes);
      else rmSync(join(dir, name));
      const before = contents();
      await expect(open({ hasPeers: false })).rejects.toThrow(/Put the file back.*--accept-loss/);
      expect(contents()).toEqual(before);
    }
    await acceptDirectoryLoss(dir, () => {});
    expect((await open({ hasPeers: false })).store).toMatchObject({
      cleanShutdown: false,
      lostMetadata: name === "metadata.db",
    });
  },
);

test("DF10 metadata.db keeps its vote, its snapshot and the batches up to the damage", async () => {
  execute(join(dir, "metadata.db"), "UPDATE batches SET bytes = zeroblob(size_bytes) WHERE base_offset IN (0, 10)");
  await (await open()).close();
  const store = await open();
  expect(store.disk.loaded).toMatchObject({ lostMetadata: true, quorumState: VOTE, snapshot: SNAPSHOT });
  expect(await store.offsets(METADATA)).toEqual([4, 6, 8]);
});

test("DF10 damage that only a write to metadata.db finds does not outlast a restart", async () => {
  const path = join(dir, "metadata.db");
  // The header's count of free pages.
  writeFileSync(path, readFileSync(path).fill(32, 39, 40));
  const first = await open();
  await first.append(METADATA, makeBatch({ baseOffset: 16, sizeBytes: 9_000 }));
  await first.close();
  const { store } = await open();
  expect([store.lostMetadata, existsSync(`${path}.orphan`)]).toEqual([false, true]);
});

test("DF12 the scrub resumes its pass, and then finds damage that nothing has read", async () => {
  execute(pathOf(1), "UPDATE batches SET bytes = zeroblob(size_bytes) WHERE base_offset = 4");
  writeFileSync(join(dir, "scrub.json"), checkedJson({ key: METADATA.key, offset: 14, completedMs: 5 }));
  const store = await open({ scrubBytesPerSecond: 2 ** 30, scrubDelayMs: 0, scrubTimeShare: 1 });
  await expect.poll(() => store.disk.scrubStats().passes).toBe(2);
  expect([logOf(store).damaged, logOf(store, SPARSE).damaged]).toEqual([[range(4, 6)], []]);
  const allBytes = [...WRITTEN.values()].flat().reduce((sum, { bytes }) => sum + bytes.length, 0);
  const { bytes, completedMs } = store.disk.scrubStats();
  expect(bytes).toBe(900 + allBytes - 5_000);
  await store.close();
  expect((await open()).disk.scrubStats()).toEqual({ bytes: 0, passes: 0, completedMs });
});

test("DF12 the scrub of an empty directory waits", async () => {
  const options = { scrubBytesPerSecond: 2 ** 30, scrubDelayMs: 0, scrubTimeShare: 1 };
  const empty = await open({ ...options, dir: join(dir, "empty") });
  const filled = await open(options);
  await expect.poll(() => filled.disk.scrubStats().passes).toBe(1);
  expect(empty.disk.scrubStats().passes).toBe(0);
});

test("DF3 a search checks only the part of the index that it skips", () => {
  execute(pathOf(1), "DELETE FROM batches WHERE base_offset = 6");
  const files = new ReadFiles();
  const extent = { fileNo: 1, path: pathOf(1), fromOffset: 0, untilOffset: 16, sizeBytes: 40_000 };
  const reader = files.reader(1, { ...extent, maxTimestampMs: Infinity, abortedFrom: Infinity, fileCommits: 0 });
  expect([reader.maySkip(1, 6), reader.maySkip(1, 8), reader.maySkip(8, 16)]).toEqual([true, false, true]);
  files.forgetAll();
});

test("DF1 damage to many logs is remembered across a restart", async () => {
  const logs = Array.from({ length: 20 }, (_, at) => descriptorOf(at + 2));
  const writer = await open();
  for (const log of logs) await writer.append(log, makeBatch({ baseOffset: 0 }));
  await writer.close();
  execute(pathOf(3), "UPDATE batches SET bytes = zeroblob(size_bytes)");
  const reader = await open();
  for (const log of logs) await reader.readAll(log);
  await reader.close();
  const store = await open();
  expect(logs.map((log) => logOf(store, log).damaged)).toEqual(logs.map(() => [range(0, 1)]));
});
