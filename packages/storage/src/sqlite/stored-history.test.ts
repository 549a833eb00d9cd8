/** A directory of release 0.3.0 with many producers, segments and leader epochs must survive its upgrade. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Offset } from "@vitrine/core";
import { buildControlBatch } from "@vitrine/protocol";
import type { PartitionLog } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { expect, test } from "vitest";
import { ABORTED, FILES, LOGS, OPEN, roundsOf, storedFiles, SWEPT_AT_MS } from "../../test/sqlite/long-history.ts";
import { openHere } from "../../test/sqlite/open-here.ts";
import { openInFreshDir, type TestStore } from "../../test/sqlite/open-store.ts";
import { FORMAT_VERSION, MARKER_FILE } from "./files/file-names.ts";
import { batchOf } from "./writing/batch-header.ts";

type Image = ReadonlyMap<string, Buffer>;

const NEXT_MARKER_FILE = `${MARKER_FILE}.new`;
const DAY_MS = 86_400_000;
const TIMEOUT = { timeout: 180_000 };
const STORED = storedFiles();
const WRITTEN = LOGS.map((spec) => ({ ...spec, batches: roundsOf(spec).flat() }));

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

function restore(image: Image): void {
  for (const name of fs.readdirSync(dir)) fs.rmSync(join(dir, name));
  for (const [name, bytes] of image) fs.writeFileSync(join(dir, name), bytes);
}

async function read(store: TestStore, log: PartitionLog, from: number, upTo: Offset, includesAborted = false) {
  const spec = { from: Offset(from), upTo, maxBytes: includesAborted ? 1 : 1_000_000, includesAborted };
  const event = await store.query((id) => log.readCold(id, spec));
  if (event.type !== "read" || event.batches.length === 0) throw new Error(`at ${from}: ${JSON.stringify(event)}`);
  return event;
}

/** Opening the sealed files takes most of the time, so `fileStep` can skip some. The log's size covers them all. */
async function expectWhole(store: TestStore, fileStep = 1): Promise<void> {
  expect(store.store.cleanShutdown).toBe(true);
  for (const { log: descriptor, firstRound, batches } of WRITTEN) {
    const log = store.store.logs.get(descriptor.key)!;
    const sizeBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
    const end = batches.length;
    expect([log.logStartOffset, log.highWatermark, log.logEndOffset, log.sizeBytes]).toEqual([0, end, end, sizeBytes]);
    for (let from = 0; from < end;) {
      const isSampled = from < FILES - firstRound && fileStep > 1;
      const stored = (await read(store, log, from, Offset(isSampled ? from + 1 : end))).batches;
      const isIntact = stored.every(({ bytes }, at) => Buffer.compare(bytes, batches[from + at]!.bytes) === 0);
      expect(isIntact, `the records of ${descriptor.key} from ${from}`).toBe(true);
      from = isSampled ? Math.min(from + fileStep, FILES) : from + stored.length;
    }

    const metas = batches.map(({ meta }) => meta);
    const epochStarts = metas.filter(({ leaderEpoch }, at) => leaderEpoch !== metas[at - 1]?.leaderEpoch);
    expect(log.epochs.entries).toEqual(
      epochStarts.map((meta) => ({ epoch: meta.leaderEpoch, startOffset: meta.baseOffset })),
    );

    const byProducer = Map.groupBy(
      metas.filter(({ isControl }) => !isControl),
      ({ producerId }) => producerId,
    );
    expect(log.producers.size).toBe(byProducer.size);
    const retries = [...byProducer.values()].flatMap((written) => written.slice(-5));
    const unrecognized = retries.filter((meta) => {
      const check = log.producers.check(meta);
      return check.kind !== "duplicate" || check.baseOffset !== meta.baseOffset;
    });
    expect(unrecognized.map(({ baseOffset }) => baseOffset)).toEqual([]);

    if (firstRound > 0) continue;
    expect(log.lastStableOffset).toBe(OPEN.firstOffset);
    const { aborted } = await read(store, log, ABORTED.firstOffset, log.lastStableOffset, true);
    expect(aborted).toMatchObject([{ producerId: ABORTED.producerId, firstOffset: ABORTED.firstOffset }]);
  }
}

/**
 * Returns every state in which `kill -9` can leave the directory during `work`: the files after each call that can
 * change them. SQLite makes a transaction atomic, so the statements inside one add no states.
 */
function crashImages(work: () => void): Image[] {
  const images: Image[] = [];
  const capture = () => {
    const previous = images.at(-1) ?? STORED;
    const image = new Map<string, Buffer>();
    for (const name of fs.readdirSync(dir).filter((each) => !/-shm$|^directory\.lock/.test(each))) {
      const { mtimeMs, size } = fs.statSync(join(dir, name));
      if (size === 0 && name.endsWith("-wal")) continue;
      image.set(name, (mtimeMs === 0 && STORED.get(name)) || fs.readFileSync(join(dir, name)));
    }
    // The next marker is written line by line, and never read under this name. One partial state of it is enough.
    const partial = previous.get(NEXT_MARKER_FILE);
    if (partial && image.has(NEXT_MARKER_FILE)) image.set(NEXT_MARKER_FILE, partial);
    if (!isDeepStrictEqual(image, previous)) images.push(image);
  };
  // Marks the unchanged files, which need not be read again.
  for (const name of STORED.keys()) fs.utimesSync(join(dir, name), 0, 0);
  const memory = new Database(":memory:");
  const statementPrototype = Object.getPrototypeOf(memory.prepare("SELECT 1")) as object;
  memory.close();
  using patches = new DisposableStack();
  patches.defer(syncBuiltinESMExports);
  for (const [target, methods] of [
    [fs, ["writeFileSync", "writeSync", "renameSync", "rmSync", "unlinkSync"]],
    [Database.prototype, ["exec", "pragma", "close"]],
    [statementPrototype, ["run"]],
  ] as const) {
    for (const method of methods) {
      const original = Reflect.get(target, method) as (...args: unknown[]) => unknown;
      patches.defer(() => Reflect.set(target, method, original));
      Reflect.set(target, method, function (this: Partial<Database.Statement> | undefined, ...args: unknown[]) {
        const result = original.apply(this, args);
        if (!this?.database?.inTransaction) capture();
        return result;
      });
    }
  }
  syncBuiltinESMExports();
  work();
  return images;
}

test("a long history of 0.3.0 opens whole, and its transactions and producers continue", TIMEOUT, async () => {
  restore(STORED);
  const upgraded = await open({ hasPeers: false });
  await expectWhole(upgraded);
  await upgraded.close();
  expect(JSON.parse(fs.readFileSync(join(dir, "directory.json"), "utf8"))).toMatchObject({
    formatVersion: FORMAT_VERSION,
  });

  const store = await open({ hasPeers: false });
  const log = store.store.logs.get(LOGS[0].log.key)!;
  log.producers.expire(SWEPT_AT_MS + DAY_MS - 1, DAY_MS);
  await expectWhole(store);
  expect(store.logger).toEqual([]);
  // The upgrade must not restart the producers' expiry. Two wrote after the sweep, and one has an open transaction.
  log.producers.expire(SWEPT_AT_MS + DAY_MS, DAY_MS);
  expect(log.producers.size).toBe(3);

  const marker = buildControlBatch([{ type: "ABORT", coordinatorEpoch: 1 }], SWEPT_AT_MS, {
    producerId: OPEN.producerId,
    producerEpoch: 0,
    isTransactional: true,
    baseOffset: log.logEndOffset,
    leaderEpoch: log.epochs.latestEpoch,
  });
  await store.append(log.descriptor, batchOf(marker));
  expect(log.lastStableOffset).toBe(log.logEndOffset);
  expect((await read(store, log, OPEN.firstOffset, log.logEndOffset, true)).aborted).toMatchObject([OPEN]);
});

test("a long history of 0.3.0 opens whole after a crash at any step of its upgrade", TIMEOUT, async () => {
  restore(STORED);
  const images = crashImages(() => openHere(dir));
  expect(images.length).toBeGreaterThan(15);
  for (const image of images) {
    restore(image);
    const store = await open({ hasPeers: false });
    await expectWhole(store, 50);
    await store.disk.abandon();
  }
});
