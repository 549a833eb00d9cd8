/**
 * Every later version must open a directory of the first release without loss. `format-1.json` is such a
 * directory, written by that release: it maps each file name to its gzipped contents in base64. `format-2.json` is
 * the same for the first release with staging, `format-3.json` for the first with checksums, and
 * `format-4.json` for the first with blocks.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { Offset } from "@vitrine/core";
import { buildBatch, buildControlBatch, readRecords } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { execute } from "../../test/sqlite/damaged-directory.ts";
import { descriptor, openInFreshDir, type TestStore } from "../../test/sqlite/open-store.ts";
import { upgradeDirectoryFormat } from "./recovery/directory-identity.ts";
import { batchOf } from "./writing/batch-header.ts";
import { makeBatch } from "../../test/sqlite/batches.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

function unpackDirectory(fixture = "format-1.json"): void {
  const files = JSON.parse(readFileSync(new URL(`../../test/sqlite/${fixture}`, import.meta.url), "utf8")) as object;
  for (const [name, packed] of Object.entries(files))
    writeFileSync(join(dir, name), gunzipSync(Buffer.from(String(packed), "base64")));
}

async function contents(store: TestStore, partition: number) {
  const log = descriptor(partition);
  const { logStartOffset, logEndOffset, highWatermark, epochs, producers } = store.store.logs.get(log.key)!;
  const batches = await store.readAll(log);
  const values = batches.flatMap((batch) =>
    typeof batch === "string"
      ? [batch]
      : readRecords(batch.bytes).map(({ offset, value }) => `${offset} ${Buffer.from(value ?? []).toString()}`),
  );
  return {
    bounds: [logStartOffset, highWatermark, logEndOffset],
    epoch: epochs.latestEpoch,
    producers: producers.entries.map((entry) => entry.producerId),
    values,
  };
}

test("a directory of the first release opens without loss, before and after its upgrade", async () => {
  unpackDirectory();
  for (let start = 0; start < 2; start++) {
    const store = await open();
    expect(store.store.cleanShutdown).toBe(true);
    expect(await contents(store, 0)).toEqual({
      bounds: [2, 8, 8],
      epoch: 3,
      producers: [5],
      values: ["2 two", "3 twotwo", "4 three", "5 threethree", "6 four", "7 fourfour"],
    });
    expect(await contents(store, 1)).toEqual({
      bounds: [0, 2, 2],
      epoch: 1,
      producers: [],
      values: ["0 other", "1 otherother"],
    });
    await store.close();
  }
});

test("a directory of the first release becomes format 4, and then stages commits", async () => {
  unpackDirectory();
  const identity = () => JSON.parse(readFileSync(join(dir, "directory.json"), "utf8")) as object;
  const original = identity();
  expect(original).toMatchObject({ formatVersion: 1 });
  const before = await open({ staging: "always", indexIntervalMs: 3_600_000 });
  expect(identity()).toEqual({ ...original, formatVersion: 4, checksum: expect.any(Number) });
  const record = { key: null, value: Buffer.from("staged"), timestampMs: 1 };
  const log = before.store.logs.get(descriptor(1).key)!;
  log.append(batchOf(buildBatch([record], { baseOffset: 2, leaderEpoch: 1 })));
  await before.commit();
  await before.disk.abandon();
  expect(readFileSync(join(dir, "durable-marker"), "latin1")).toMatch(/staged 0+1\s+indexed 0+\s/);
  expect((await contents(await open(), 1)).values).toEqual(["0 other", "1 otherother", "2 staged"]);
});

test("a killed node's directory of format 2 opens without loss, with every kind of staged operation", async () => {
  unpackDirectory("format-2.json");
  const store = await open();
  expect(store.store.cleanShutdown).toBe(true);
  expect(await contents(store, 0)).toEqual({
    bounds: [0, 4, 4],
    epoch: 2,
    producers: [5, 9],
    values: ["0 indexed", "1 staged", "2 aborted", "3 \0\0\0\0\0\u0001"],
  });
  const log = store.store.logs.get(descriptor(0).key)!;
  expect(log.producers.get(9)).toMatchObject({ transactionFirstOffset: null, coordinatorEpoch: 1 });
  const spec = { from: Offset(0), upTo: Offset(4), maxBytes: 10_000, includesAborted: true };
  expect(await store.query((id) => log.readCold(id, spec))).toMatchObject({
    aborted: [{ producerId: 9, firstOffset: 2 }],
  });
});

test("transactions can be stored in a directory of the first release, and are found across its older files", async () => {
  unpackDirectory();
  const by = { producerId: 9, isTransactional: true };
  const record = buildBatch([{ key: null, value: null, timestampMs: 1 }], { ...by, baseOffset: 8, leaderEpoch: 3 });
  const abort = buildControlBatch([{ type: "ABORT", coordinatorEpoch: 1 }], 1, {
    ...by,
    baseOffset: 9,
    leaderEpoch: 3,
  });
  const before = await open();
  await before.append(descriptor(0), batchOf(record), batchOf(abort));
  await before.close();
  const store = await open();
  const log = store.store.logs.get(descriptor(0).key)!;
  expect(log.producers.get(9)).toMatchObject({ transactionFirstOffset: null, coordinatorEpoch: 1 });
  const aborted = async (from: number) => {
    const spec = { from: Offset(from), upTo: Offset(10), maxBytes: 10_000, includesAborted: true };
    const read = await store.query((id) => log.readCold(id, spec));
    return read.type === "read" ? read.aborted : read;
  };
  expect(await aborted(2)).toMatchObject([{ producerId: 9, firstOffset: 8 }]);
});

test("DF13 an upgrade that was interrupted between two columns is finished", async () => {
  unpackDirectory();
  upgradeDirectoryFormat(dir);
  for (const name of readdirSync(dir).filter((each) => each.endsWith(".db")))
    execute(join(dir, name), "ALTER TABLE producers ADD COLUMN transaction_first_offset INTEGER");
  const store = await open({ hasPeers: false });
  expect([store.store.cleanShutdown, await store.offsets(descriptor(0))]).toEqual([true, [2, 4, 6]]);
});

test("a killed node's directory of format 3 opens without loss, and every kind of row matches its checksum", async () => {
  unpackDirectory("format-3.json");
  const store = await open({ hasPeers: false });
  expect(store.disk.loaded).toMatchObject({
    cleanShutdown: true,
    quorumState: { leaderEpoch: 4, votedId: 2 },
    snapshot: { endOffset: 1, epoch: 2 },
  });
  expect(await contents(store, 0)).toEqual({
    bounds: [0, 4, 4],
    epoch: 2,
    producers: [9],
    values: ["0 aborted", "1 \0\0\0\0\0\u0001", "2 indexed", "3 staged"],
  });
  const spec = { from: Offset(0), upTo: Offset(4), maxBytes: 10_000, includesAborted: true };
  expect(await store.query((id) => store.store.logs.get(descriptor(0).key)!.readCold(id, spec))).toMatchObject({
    aborted: [{ producerId: 9, firstOffset: 0 }],
  });
  expect(store.logger).toEqual([]);
});

test("a directory of format 4 opens with its packed segments, producers and epochs", async () => {
  unpackDirectory("format-4.json");
  const store = await open({ hasPeers: false });
  const { producers, epochs, purgedTo } = store.store.logs.get(descriptor().key)!;
  const offsets = [...Array(18).keys()];
  expect(await store.offsets(descriptor())).toEqual(offsets);
  const retries = offsets.map(
    (n) => makeBatch({ baseOffset: 18, producerId: 2 ** 52 + n * 2 ** 33, producerEpoch: 0 }).meta,
  );
  expect(retries.map((meta) => producers.check(meta))).toMatchObject(offsets.map((baseOffset) => ({ baseOffset })));
  expect([epochs.entries.map(({ epoch }) => epoch), purgedTo, store.logger]).toEqual([offsets, 4, []]);
});
