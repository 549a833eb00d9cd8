/** Old state in blocks. The storage thread's code runs in this thread, so that each test decides when files change. */
import { existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { Offset, ZERO_UUID } from "@vitrine/core";
import { type Batch, type LogDisk, QueuedStore } from "@vitrine/storage/log";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, test } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { editRootPage } from "../../test/sqlite/damaged-directory.ts";
import { descriptor, freshDir, removeDir } from "../../test/sqlite/open-store.ts";
import { rotate } from "./files/file-maintenance.ts";
import { packStep } from "./files/state-packing.ts";
import { resolveOptions, type SqliteDiskOptions } from "./options.ts";
import { extentsIn, extentsToCheck, readEnd, timeRetentionEnd } from "./reading/plan-extents.ts";
import { ReadFiles } from "./reading/read-files.ts";
import { describeDirectory, openDirectory } from "./recovery/open-directory.ts";
import { postedFrom } from "./transfer/posted-writes.ts";
import { Slabs } from "./transfer/slabs.ts";
import { blocksOf } from "./writing/log-blocks.ts";
import { layoutOf } from "./writing/log-state.ts";
import { checkRange } from "./damage/check-range.ts";

const { key } = descriptor();
let dir = "";
let node: ReturnType<typeof openNode>;
let written: Batch[] = [];

function openNode(options: Partial<SqliteDiskOptions> = {}) {
  const defaults = { dir, durability: "fsync", ballastBytes: 0, segmentRowsMax: 0, copyForwardBelow: 0 } as const;
  let report: Parameters<LogDisk["onReport"]>[0] = () => {};
  const open = openDirectory(resolveOptions({ ...defaults, ...options }), (message) => {
    if (message.type === "failed") throw new Error(message.reason);
    if (message.type === "committed") report({ ...message, ticket: message.ticket as typeof store.nextTicket });
  });
  const { storage } = open;
  const slabs = new Slabs();
  const disk: Partial<LogDisk> = {
    loaded: { ...describeDirectory(open), directoryId: ZERO_UUID },
    adopt: (bytes) => bytes,
    write: (writeBatch) => storage.commit([postedFrom([writeBatch], slabs)]),
    onReport: (listener) => void (report = listener),
  };
  const store = new QueuedStore(disk as LogDisk, { unpackedProducersMax: 4 });
  return { ...open, store, shards: storage.shards, log: store.logs.get(key) ?? store.create(descriptor()) };
}

function close(): void {
  node.shards.closeAll();
  node.shards.marker.close();
  node.lock.close();
}

function restart(between: () => void = () => {}, options?: Partial<SqliteDiskOptions>): void {
  close();
  between();
  node = openNode(options);
}

function begin(): void {
  dir = freshDir();
  written = [];
  node = openNode();
}

function end(): void {
  close();
  removeDir(dir);
}

beforeEach(begin);
afterEach(end);

const state = () => node.storage.writer.logs.get(key)!;
const activeFile = () => node.shards.activeFile(state().fileNo);
const commit = () => node.store.submitWrites({ checkpoint: true, wallMs: 1 });
const filesOfOldest = (kind: string) =>
  [...blocksOf(state())].find((block) => block.kind === kind)!.fileNos.map((no) => node.shards.pathOf(no));

/** Each batch has its own producer, and each call its own leader epoch. */
function append(count: number, sizeBytes = 200): void {
  const { log } = node;
  const epoch = log.epochs.latestEpoch + 1;
  for (let n = 0; n < count; n++) {
    written.push(makeBatch({ baseOffset: log.logEndOffset, producerId: log.logEndOffset, epoch, sizeBytes }));
    log.append(written.at(-1)!);
  }
  log.setHighWatermark(log.logEndOffset);
  commit();
}

/** Returns the number of rows that the file change wrote. */
function changeFile(): number {
  rotate(node.shards, node.storage.writer, activeFile());
  const rows = activeFile().db.prepare<[], number>("SELECT total_changes()").pluck().get()!;
  // Removing a log schedules maintenance, as a file change of the storage thread does.
  node.store.remove(node.store.create(descriptor(1)).descriptor.key);
  commit();
  while (node.storage.maintain());
  return rows;
}

function age(files: number, sizeBytes?: number): number[] {
  return Array.from({ length: files }, () => {
    append(5, sizeBytes);
    return changeFile();
  });
}

function expectRecords(): void {
  const files = new ReadFiles();
  const extents = extentsIn(layoutOf(state()), 0, Infinity);
  const located = extents.map((extent) => ({ ...extent, path: node.shards.pathOf(extent.fileNo) }));
  const rows = [...files.batches(state().id, located, state().logStart, Infinity)];
  files.forgetAll();
  expect(rows.map(([row]) => [row.base_offset, row.leader_epoch])).toEqual(
    written.map(({ meta }) => [meta.baseOffset, meta.leaderEpoch]),
  );
  const sizeBytes = activeFile().db.prepare("SELECT size_bytes FROM v_partitions").pluck().get();
  expect(sizeBytes).toBe(written.reduce((sum, { bytes }) => sum + bytes.length, 0));
}

const forgotten = () => written.filter(({ meta }) => node.log.producers.check(meta).kind !== "duplicate").length;

test("L130 L134 a file change writes no more rows, and a query gets no more extents, in an old log", () => {
  const rows = age(60, 4000);
  expect(Math.max(...rows.slice(10))).toBeLessThanOrEqual(10);
  const { entries } = node.log.epochs;
  restart();
  expectRecords();
  expect([forgotten(), node.log.epochs.entries, node.log.producers.unpacked]).toEqual([0, entries, []]);
  expect(state().segments.length).toBeLessThanOrEqual(8);
  const layout = layoutOf(state());
  // Four segments, and the tail, which may hold abort markers.
  expect(extentsIn(layout, 100, readEnd(layout, 100, 1000), true)).toHaveLength(5);
  expect(extentsIn(layout, 0, timeRetentionEnd(layout, written[10]!.meta.maxTimestampMs))).toHaveLength(6);
});

test("a file change posts only the new segment of an old log", () => {
  age(12);
  append(1);
  rotate(node.shards, node.storage.writer, activeFile());
  const { segments } = state();
  expect(node.storage.writer.takeLayouts()).toMatchObject([
    { segments: segments.slice(-1), keptSegments: segments.length - 1 },
  ]);
});

test("reading a sealed file writes nothing, and still finds the commits that a reader kept in its WAL", () => {
  age(1);
  append(1);
  const blocking = new ReadFiles();
  blocking.inTransaction(() => {
    blocking.open(activeFile().path).commits.get();
    age(1);
  });
  blocking.forgetAll();
  const names = readdirSync(dir);
  const files = new ReadFiles();
  const extents = extentsIn(layoutOf(state()), 0, written.length);
  const sealed = extents.map((extent) => ({ ...extent, path: node.shards.pathOf(extent.fileNo), isSealed: true }));
  expect(sealed.map(({ path }) => existsSync(`${path}-wal`))).toEqual([false, true]);
  expect([...files.batches(state().id, sealed, 0, Infinity)]).toHaveLength(written.length);
  expect(readdirSync(dir)).toEqual(names);
  files.forgetAll();
});

test("L134 the scrub reads every batch, in steps that open few files", () => {
  age(20);
  append(5);
  const files = new ReadFiles();
  const stepBytes: number[] = [];
  for (let from = 0, upTo = Infinity; from < upTo;) {
    const { extents, stopAt } = extentsToCheck(layoutOf(state()), from);
    const located = extents.map((extent) => ({ ...extent, path: node.shards.pathOf(extent.fileNo) }));
    const step = checkRange(files, { partitionId: state().id, extents: located, from, upTo, stopAt, maxBytes: 1e6 });
    stepBytes.push(step.bytes);
    ({ next: from, upTo } = step);
  }
  files.forgetAll();
  expect(stepBytes).toEqual([8000, 8000, 5000]);
});

test("L132 a directory that holds only producers comes to rest, and deletes their files when they expire", () => {
  restart(undefined, { segmentBytes: 400_000, copyForwardBelow: 0.25, leftoverMs: 0 });
  for (let n = 0; n < 10; n++) append(1000);
  node.log.setLogStartOffset(node.log.logEndOffset);
  commit();
  const commitsAfterMaintenance = () => {
    for (let step = 0; step < 50; step++) node.storage.maintain();
    return [activeFile().fileNo, activeFile().commits];
  };
  expect(commitsAfterMaintenance()).toEqual(commitsAfterMaintenance());
  expect(forgotten()).toBe(0);
  node.log.producers.expire(1000, 1);
  changeFile();
  expect(node.shards.sealedFiles).toEqual([]);
});

test("L121 the purged offset survives file changes, moves and restarts, and follows a truncation", () => {
  const afterRestart = () => {
    commit();
    changeFile();
    restart();
    return node.log.purgedTo;
  };
  append(10);
  node.log.setCleanedTo(Offset(5), true);
  expect(afterRestart()).toBe(0);
  node.log.markPurged(8);
  expect(afterRestart()).toBe(8);
  node.store.create(descriptor(0, "compact"));
  expect(afterRestart()).toBe(8);
  node.log.truncateTo(Offset(6), { unclean: true });
  append(10);
  expect(afterRestart()).toBe(6);
});

test("L136 arrival marks survive file changes, moves and restarts, and follow a truncation", () => {
  const afterRestart = () => {
    commit();
    changeFile();
    restart();
    return node.log.arrivals.join(" ");
  };
  append(10);
  node.log.setArrivals([
    [4, 1_000],
    [8, 2_000],
  ]);
  expect(afterRestart()).toBe("4,1000 8,2000");
  node.store.create(descriptor(0, "compact"));
  expect(afterRestart()).toBe("4,1000 8,2000");
  node.log.truncateTo(Offset(6), { unclean: true });
  append(10);
  expect(afterRestart()).toBe("4,1000");
});

test("L138 the leader's writes survive file changes, moves, restarts of the node and of the log", () => {
  const afterRestart = () => {
    commit();
    changeFile();
    restart();
    return node.log.leaderWrites;
  };
  const discard = { leaderEpoch: 1, fromOffset: 2, toOffset: 3, acknowledged: 1, isExact: true, newLeaderId: 2 };
  const writes = { marks: [[0, 1, "leader"]], unreported: [{ ...discard, cause: "restart" }] } as const;
  append(10);
  node.log.setLeaderWrites(writes);
  expect(afterRestart()).toEqual(writes);
  node.store.create(descriptor(0, "compact"));
  expect(afterRestart()).toEqual(writes);
  node.log.truncateFullyAndStartAt(Offset(50));
  expect(afterRestart()).toEqual(writes);
});

test("DF23 losing one file costs only its own batches, and its blocks get a second copy again", () => {
  age(14);
  for (const kind of ["segments", "producers", "producers"]) {
    const [path] = filesOfOldest(kind);
    restart(() => rmSync(path!));
    changeFile();
    changeFile();
    expect(filesOfOldest(kind).map(existsSync)).toEqual([true, true]);
  }
  expect([forgotten(), node.store.cleanShutdown]).toEqual([0, true]);
  expect(node.log.damaged.reduce((sum, { from, upTo }) => sum + upTo - from, 0)).toBeLessThanOrEqual(3 * 5);
});

test("DF24 segments without a readable block are damage, and return with the block's file", () => {
  age(14);
  for (let n = 0; n < 2; n++) changeFile();
  const paths = filesOfOldest("segments");
  restart(() => paths.forEach((path) => renameSync(path, `${path}.away`)));
  expect(node.log.damaged[0]).toMatchObject({ from: 5 });
  age(4);
  restart(() => paths.forEach((path) => renameSync(`${path}.away`, path)));
  expect(node.log.damaged).toEqual([]);
  expectRecords();
});

test("DF24 producers without a readable block are counted as forgotten", () => {
  age(2);
  changeFile();
  const paths = filesOfOldest("producers");
  restart(() => paths.forEach((path) => editRootPage(path, "blocks", (page) => page.fill(0))));
  expect([forgotten(), node.store.producerBudget.forgotten]).toEqual([10, 10]);
  expectRecords();
});

test.each(["blocks", "packed_state", "packed_epochs", "partitions", "segments", "producers"])(
  "DF18 a damaged page of %s in the newest file costs no record, epoch or producer",
  (table) => {
    age(10);
    append(5);
    const { path } = activeFile();
    const { entries } = node.log.epochs;
    restart(() => editRootPage(path, table, (page) => page.fill(0)));
    expectRecords();
    expect([forgotten(), node.log.epochs.entries, node.log.damaged]).toEqual([0, entries, []]);
  },
);

test("L130 packed state agrees with a list of batches after truncation, compaction, moves and copying forward", async () => {
  const actions = fc.constantFrom("age", "age", "start", "truncate", "compact", "move", "empty", "restart");
  const steps = fc.array(fc.tuple(actions, fc.nat(99)), { minLength: 20, maxLength: 20 });
  await fc.assert(
    fc.property(steps, (sequence) => {
      end();
      begin();
      age(8, 4000);
      for (const [action, n] of sequence) {
        const { log } = node;
        const at = (share: number) =>
          Offset(log.logStartOffset + Math.floor(((log.logEndOffset - log.logStartOffset) * share) / 100));
        if (action === "age") age(3, 4000);
        else if (action === "start") log.setLogStartOffset(at(n / 4));
        else if (action === "truncate") log.truncateTo(at(100 - n / 3), { unclean: true });
        else if (action === "move") node.store.create(descriptor(0, `class-${n % 2}`));
        else if (action === "compact") {
          const [from, upTo] = [at(n / 2), at(n / 2 + 20)];
          const isInside = ({ meta }: Batch) => meta.baseOffset >= from && meta.baseOffset < upTo;
          written = written.filter((batch, index) => !isInside(batch) || index % 3 === 0);
          log.replace(from, upTo, written.filter(isInside));
        } else restart(undefined, { copyForwardBelow: action === "empty" ? 0.15 : 0 });
        commit();
        while (node.storage.maintain());
        written = written.filter(({ meta }) => meta.baseOffset >= at(0) && meta.baseOffset < at(100));
        expectRecords();
        expect([forgotten(), node.log.producers.size, node.log.damaged]).toEqual([0, log.logEndOffset, []]);
      }
    }),
    { numRuns: 4, endOnFailure: true },
  );
});

test("L130 every log is packed, even if each file change leaves time for only one", () => {
  const { storage, shards, store } = node;
  const logs = [0, 1, 2, 3].map((partition) => store.create(descriptor(partition)));
  for (let baseOffset = 0; baseOffset < 20; baseOffset++) {
    for (const log of logs) log.append(makeBatch({ baseOffset }));
    commit();
    rotate(shards, storage.writer, activeFile());
    packStep(shards, storage.writer, () => storage.commitOpen(), 1);
  }
  for (const { segments } of storage.writer.logs.values()) expect(segments.length).toBeLessThanOrEqual(10);
});
