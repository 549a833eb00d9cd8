/** Staging with real files and threads. `contract.test.ts` and `crash-steps.test.ts` cover the results in general. */
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { LogOp, Ticket } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, freshDir, openInFreshDir, removeDir, type TestStore } from "../../../test/sqlite/open-store.ts";
import { DirectorySnapshot } from "../backup/directory-snapshot.ts";
import { takeConsistentCut } from "../consistent-cut.ts";
import { resolveOptions } from "../options.ts";
import { ROW, ROW_COLUMNS } from "../transfer/messages.ts";
import { CommitSync } from "../writing/commit-sync.ts";
import { EntryReader } from "./entry-reader.ts";
import { entryBytesMax, EntryWriter, isStagedOp } from "./entry-writer.ts";
import { Ring, RING_BYTES } from "./ring.ts";
import { Stager } from "./stager.ts";
import { StagingFile } from "./staging-file.ts";
import { StagingPolicy, SUSTAINED_WRITE_BATCHES, WINDOW_BYTES_MAX } from "./staging-policy.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const LOG = descriptor();
/** Without a timer, entries stay staged until something needs them. */
const STAGED = { staging: "always", indexIntervalMs: 3_600_000 } as const;
const upTo = (count: number) => Array.from({ length: count }, (_, offset) => offset);
const dataFile = () =>
  join(
    dir,
    readdirSync(dir).findLast((name) => /^data-.*\.db$/.test(name))!,
  );

/** One commit for each batch. */
async function fill(store: TestStore, count: number, sizeBytes = 200): Promise<void> {
  for (let done = 0; done < count; done++)
    await store.append(LOG, makeBatch({ baseOffset: store.store.create(LOG).logEndOffset, sizeBytes }));
}

function countRows(path: string, table: string): number {
  const db = new Database(path, { readonly: true, timeout: 10_000 });
  try {
    return db.prepare<[], number>(`SELECT count(*) FROM ${table}`).pluck().get()!;
  } finally {
    db.close();
  }
}
const indexedBatches = () => countRows(dataFile(), "v_batches");

/** Leaves the files as a killed process would; `abandon` alone lets SQLite checkpoint them. */
async function crash(store: TestStore): Promise<void> {
  const image = freshDir();
  const names = readdirSync(dir).filter((name) => !name.endsWith("-shm"));
  for (const name of names) copyFileSync(join(dir, name), join(image, name));
  await store.disk.abandon();
  for (const name of readdirSync(dir)) rmSync(join(dir, name));
  for (const name of names) copyFileSync(join(image, name), join(dir, name));
  removeDir(image);
}

describe("entries", () => {
  const { key } = LOG;

  test.each([-1, 0, 124, 125, 2 ** 31, 2 ** 32 + 5, 2 ** 52 - 1, 2 ** 52, 2 ** 53 - 1, 2 ** 63, -2, -1.8e12, 0.5])(
    "preserve the number %d, within their size bound",
    (value) => {
      const at = value as Offset;
      const batch = {
        producerEpoch: 1,
        baseSequence: 2,
        lastSequence: 3,
        baseOffset: Offset(4),
        lastOffset: Offset(5),
      };
      const marker = { offset: Offset(6), producerEpoch: 7, coordinatorEpoch: 8, timestampMs: value };
      const producer = {
        producerId: value,
        producerEpoch: value,
        coordinatorEpoch: value,
        lastSeenMs: null,
        transactionFirstOffset: at,
        batches: [{ ...batch, timestampMs: value }],
        markers: [{ ...marker, transactionFirstOffset: null }],
      };
      const transaction = {
        producerId: value,
        firstOffset: Offset(1),
        lastOffset: Offset(2),
        lastStableOffset: Offset(3),
      };
      const ops: LogOp[] = [
        { type: "aborted", key, transaction },
        { type: "epochs", key, entries: [{ epoch: value, startOffset: Offset(9) }] },
        { type: "producers", key, changed: [producer], removed: [99] },
      ];
      const files = [{ shard: "é€", fileNo: 3, commits: value }];
      const ring = new Ring();
      const entry = { sequence: 2 ** 40, indexedSequence: 2 ** 39, files, ops: ops.filter(isStagedOp) };
      const length = new EntryWriter(ring.bytes).write(8, entry);
      expect(length).toBeLessThanOrEqual(entryBytesMax(entry.ops, files));
      const reader = new EntryReader(ring.memory).read(8, 8 + length);
      expect(reader.baseline).toEqual({ sequence: 2 ** 39, files });
      expect(reader.finish()).toMatchObject({ sequence: 2 ** 40, writeBatch: { ops: [{ type: "rows" }, ...ops] } });
    },
  );

  test("pass through the ring whole and in order, past the overflow of its positions, and never overwrite", () => {
    const ring = new Ring();
    const nearOverflow = 2 ** 31 - 2 * RING_BYTES;
    new Int32Array(ring.memory, RING_BYTES + 16, 3).fill(nearOverflow);
    expect([ring.written, ring.staged, ring.indexed]).toEqual([nearOverflow, nearOverflow, nearOverflow]);
    const writer = new EntryWriter(ring.bytes);
    const batches = [61, 70_001, 300_000, 131_044].map((sizeBytes) => makeBatch({ baseOffset: 0, sizeBytes }));
    let sequence = 0;
    let read = 0;
    for (let round = 0; round < 8; round++) {
      for (;;) {
        const ops = [{ type: "append", key, batch: batches[sequence % batches.length]! } as const];
        const start = ring.reserve(entryBytesMax(ops, null));
        if (start === -1) break;
        ring.publish(start, writer.write(start, { sequence: ++sequence, indexedSequence: 0, files: null, ops }));
      }
      const span = ring.spanFrom(ring.indexed)!;
      const { rows } = new EntryReader(ring.memory).read(span.start, span.end).finish().writeBatch;
      for (let row = 0; row < rows.length; row += ROW_COLUMNS) {
        const at = rows[row + ROW.at]!;
        const bytes = ring.bytes.subarray(at, at + rows[row + ROW.length]!);
        expect(bytes.equals(batches[read++ % batches.length]!.bytes)).toBe(true);
      }
      expect(span.sequence).toBe(read);
      ring.markIndexed(span.next);
      expect(ring.reserve(RING_BYTES / 2)).toBe(-1);
      ring.markStaged(span.next, 0, 0);
    }
    expect(ring.indexed).toBeLessThan(0);
  });
});

test("L90 a load is sustained until it pauses, and bulk while its rate is high", () => {
  const policy = new StagingPolicy();
  const after = (nowMs: number, bytes = 100) => {
    policy.record(nowMs, bytes);
    return policy;
  };
  expect(upTo(100).some((second) => after(second * 1000).isSustained)).toBe(false);
  expect(upTo(100).findIndex((ms) => after(200_000 + ms).isSustained)).toBe(SUSTAINED_WRITE_BATCHES);
  const areBulk = [after(200_050, WINDOW_BYTES_MAX).isBulk, after(200_150).isBulk, after(200_250).isBulk];
  expect(areBulk).toEqual([true, true, false]);
  expect(after(201_000).isSustained).toBe(false);
});

test("L90 an occasional write is staged if the commit thread runs, and indexed at once", async () => {
  const store = await open({ ...STAGED, staging: "auto", maintenanceIntervalMs: 500 });
  await store.disk.startStaging();
  await fill(store, 3);
  await expect.poll(indexedBatches).toBe(3);
  await expect.poll(() => readFileSync(join(dir, "durable-marker"), "latin1")).toMatch(/staged 0+2\s/);
});

test("L90 an occasional write that a running indexing pass missed gets a pass of its own", async () => {
  await (await open()).close();
  const ports = { logger: vi.fn(), requestIndexing: vi.fn(), onCommitted: vi.fn(), onFailed: vi.fn() };
  const stager = new Stager(
    resolveOptions({ dir, durability: "fsync" }),
    new Ring(),
    { sequence: 0, files: [] },
    ports,
  );
  onTestFinished(() => stager.stop());
  await stager.start();
  const ops: LogOp[] = [{ type: "append", key: LOG.key, batch: makeBatch({ baseOffset: Offset(0) }) }];
  for (const ticket of [1, 2]) expect(stager.tryStage({ ticket: ticket as Ticket, ops, bytes: 200 })).toBe(true);
  const requestsAfter = (sequence: number) => {
    stager.onIndexed({ sequence, files: [] }, { beganMs: 0, endedMs: 0, bytes: 0 });
    return ports.requestIndexing.mock.calls.length;
  };
  expect([requestsAfter(1), requestsAfter(2)]).toEqual([2, 2]);
});

test("L90 under a sustained load, the first commits are direct, later ones are staged, and all reach the data file", async () => {
  const store = await open({ staging: "auto", maintenanceIntervalMs: 500 });
  await fill(store, 3);
  expect([indexedBatches(), existsSync(join(dir, "staging.db"))]).toEqual([3, false]);
  while (!/staged 0*[1-9]/.test(readFileSync(join(dir, "durable-marker"), "latin1"))) await fill(store, 10);
  await expect.poll(indexedBatches).toBe(store.store.logs.get(LOG.key)!.logEndOffset);
  await store.close();
  expect(readdirSync(dir).filter((name) => name.startsWith("staging"))).toEqual([]);
});

test.each([
  ["fsync", [1, 2]],
  ["os", []],
] as const)("with %s durability, staging.db is synced after the rows %j", (durability, expected) => {
  const synced: number[] = [];
  const sync = vi.spyOn(CommitSync.prototype, "sync");
  onTestFinished(() => sync.mockRestore());
  sync.mockImplementation(() => void synced.push(countRows(join(dir, "staging.db"), "staged")));
  const file = new StagingFile(resolveOptions({ dir, durability }));
  for (const sequence of [1, 2]) file.append(sequence, Buffer.of(0), 0);
  file.close();
  expect(synced).toEqual(expected);
});

test("L91 a write batch behind a direct commit is not staged before it", async () => {
  const store = await open(STAGED);
  const publish = vi.spyOn(Ring.prototype, "publish");
  onTestFinished(() => publish.mockRestore());
  const log = store.store.create(LOG);
  store.store.submitWrites({ checkpoint: true });
  // The ring is indexed before queued write batches, when this log would not exist yet.
  log.append(makeBatch({ baseOffset: 0 }));
  const committed = store.commit();
  expect(publish).not.toHaveBeenCalled();
  await committed;
  expect(publish).toHaveBeenCalledOnce();
});

test("L93 only a query that concerns staged records has them indexed first", async () => {
  const store = await open(STAGED);
  await fill(store, 10);
  const log = store.store.logs.get(LOG.key)!;
  const old = await store.query((id) => log.readCold(id, { from: Offset(0), upTo: Offset(1), maxBytes: 1000 }));
  expect([old.type, indexedBatches()]).toEqual(["read", 1]);
  expect(await store.offsets(LOG)).toEqual(upTo(10));
  expect(indexedBatches()).toBe(10);
});

test("L93 a query for staged records fails if the directory fails before they are indexed", async () => {
  // The data file has a page limit that cannot be lifted, and its pages are nearly used up.
  const store = await open({ ...STAGED, pagesMax: -100, fullRetryMs: 0 });
  await fill(store, 1, 300_000);
  await fill(store, 6, 25_000);
  expect(store.store.health.state).toBe("online");
  const log = store.store.logs.get(LOG.key)!;
  const read = (from: number) =>
    store.query((id) => log.readCold(id, { from: Offset(from), upTo: Offset(from + 1), maxBytes: 1000 }));
  const failure = { type: "read-failed", error: "KAFKA_STORAGE_ERROR" };
  expect([await read(1), await read(2), await read(0)]).toMatchObject([failure, failure, { type: "read" }]);
  await store.close();
  expect(await (await open()).offsets(LOG)).toEqual(upTo(7));
});

test("L94 staging.db stays small while many rings' worth of data pass through", async () => {
  const store = await open(STAGED);
  await fill(store, 250, 50_000);
  expect(statSync(join(dir, "staging.db")).size).toBeLessThan(1.5 * RING_BYTES);
  await store.disk.abandon();
  const written = upTo(250).map((baseOffset) => makeBatch({ baseOffset, sizeBytes: 50_000 }).meta);
  const found = await (await open()).readAll(LOG);
  expect(found.map((batch) => (typeof batch === "string" ? batch : batch.meta))).toEqual(written);
});

describe("L95 commits go to the data files if staging.db", () => {
  test("is locked", async () => {
    const store = await open(STAGED);
    await fill(store, 3);
    const other = new Database(join(dir, "staging.db"), { timeout: 10_000 });
    other.exec("BEGIN IMMEDIATE");
    await fill(store, 3);
    other.close();
    expect(store.logger.join()).toMatch(/Staging in .* is paused \(SQLITE_BUSY/);
    expect(indexedBatches()).toBe(6);
    await store.disk.abandon();
    const again = await open();
    expect([again.store.cleanShutdown, await again.offsets(LOG)]).toEqual([true, upTo(6)]);
  });

  test("has no space", async () => {
    const store = await open({ ...STAGED, pagesMax: 40 });
    await fill(store, 20, 10_000);
    expect(store.logger.join()).toMatch(/Staging in .* is paused \(SQLITE_FULL/);
    await store.disk.abandon();
    const again = await open();
    expect([again.store.cleanShutdown, await again.offsets(LOG)]).toEqual([true, upTo(20)]);
  });
});

describe("L92 after a crash", () => {
  const staging = (suffix = "") => join(dir, `staging.db${suffix}`);

  async function expectLoss(message: RegExp): Promise<number> {
    const after = await open();
    expect(after.store.cleanShutdown).toBe(false);
    expect(after.logger.join()).toMatch(message);
    const offsets = await after.offsets(LOG);
    expect(offsets).toEqual(upTo(offsets.length));
    after.store.acknowledgeLoss("records");
    await after.close();
    const again = await open();
    expect([again.store.cleanShutdown, await again.offsets(LOG)]).toEqual([true, offsets]);
    return offsets.length;
  }

  test("a truncated WAL of staging.db is reported once, and leaves a prefix", async () => {
    const store = await open(STAGED);
    await fill(store, 30);
    await crash(store);
    truncateSync(staging("-wal"), Math.floor(statSync(staging("-wal")).size * 0.7));
    const count = await expectLoss(/staging.db has lost acknowledged commits/);
    expect(count > 10 && count < 30).toBe(true);
  });

  test("a deleted staging.db is reported", async () => {
    const store = await open(STAGED);
    await fill(store, 5);
    await crash(store);
    rmSync(staging());
    expect(await expectLoss(/staging.db has lost acknowledged commits \(4 of 4/)).toBe(1);
  });

  test("a corrupt row ends the replay, and the file is kept", async () => {
    const store = await open(STAGED);
    await fill(store, 10);
    await store.disk.abandon();
    new Database(staging()).exec("PRAGMA wal_checkpoint(TRUNCATE)").close();
    const bytes = readFileSync(staging());
    bytes[bytes.lastIndexOf(makeBatch({ baseOffset: 6 }).bytes) - 5]! ^= 1;
    writeFileSync(staging(), bytes);
    expect(await expectLoss(/staging.db is corrupt .*wrong checksum/)).toBe(6);
    expect(existsSync(staging(".orphan"))).toBe(true);
  });

  test("a missing row ends the replay", async () => {
    const store = await open(STAGED);
    await fill(store, 10);
    await store.disk.abandon();
    new Database(staging()).exec("DELETE FROM staged WHERE sequence = 4").close();
    expect(await expectLoss(/staging.db is corrupt .*the rows after 3 are missing/)).toBe(4);
  });

  // Without the marker, as after a power failure with `durability: "os"`.
  test("entries are not applied to a data file that lost the truncation before them", async () => {
    const first = await open(STAGED);
    await fill(first, 2);
    const log = first.store.logs.get(LOG.key)!;
    log.append(makeBatch({ baseOffset: 2 }));
    await first.close();
    const old = readFileSync(dataFile());
    const store = await open(STAGED);
    store.store.logs.get(LOG.key)!.truncateTo(Offset(2));
    await store.append(LOG, makeBatch({ baseOffset: 2, epoch: 1 }));
    await store.append(LOG, makeBatch({ baseOffset: 3, epoch: 1 }));
    await store.disk.abandon();
    for (const path of [`${dataFile()}-wal`, join(dir, "durable-marker")]) rmSync(path, { force: true });
    writeFileSync(dataFile(), old);
    expect(await expectLoss(/have lost commits, so their part of .*staging.db cannot be applied/)).toBe(3);
  });
});

describe("L85 a backup", () => {
  test("has staged records indexed before it pauses the node, which stages again afterwards", async () => {
    const store = await open({ ...STAGED, maintenanceIntervalMs: 5 });
    await fill(store, 5);
    // On a busy host, the node can miss the time limit of a backup's request.
    for (let hasResponded = false; !hasResponded;) {
      const cut = await takeConsistentCut([dir], { isRunning: true, signal: new AbortController().signal });
      for (const file of cut.files.get(dir)!) file.release();
      hasResponded = cut.unresponsive.length === 0;
    }
    expect(indexedBatches()).toBe(5);
    while (indexedBatches() === store.store.logs.get(LOG.key)!.logEndOffset) await fill(store, 1);
  });

  test("of a node that did not pause includes staging.db, and notices later staged commits", async () => {
    const store = await open(STAGED);
    await fill(store, 5);
    const snapshot = new DirectorySnapshot(dir);
    snapshot.capture({ isRunning: false });
    expect(snapshot.isCurrent()).toBe(true);
    await fill(store, 1);
    expect(snapshot.isCurrent()).toBe(false);
    const copy = freshDir();
    for (const file of snapshot.files) await file.copyTo(join(copy, file.name), () => {});
    snapshot.release();
    const restored = await open({ dir: copy });
    expect([restored.store.cleanShutdown, await restored.offsets(LOG)]).toEqual([true, upTo(5)]);
    await restored.close();
    removeDir(copy);
  });
});
