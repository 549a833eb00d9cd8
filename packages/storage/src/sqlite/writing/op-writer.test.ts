import { join } from "node:path";
import { Offset, randomBelow, seededRandom, ZERO_UUID } from "@vitrine/core";
import {
  type AbortedTransaction,
  type Batch,
  type LogDescriptor,
  type LogOp,
  METADATA_LOG,
  type ProducerEntry,
} from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { aborted, abortOp, batchesAt, LocalStorage, LOG, numbers, range } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { rotate } from "../files/file-maintenance.ts";
import { DAMAGE_FILE } from "../files/file-names.ts";
import { readJsonFile } from "../files/json-file.ts";
import { loadStates } from "../recovery/load-logs.ts";
import { describeDirectory } from "../recovery/open-directory.ts";
import type { LogLayout } from "../transfer/messages.ts";
import { batchOf } from "./batch-header.ts";
import { layoutOf, type LogState, sizeOf } from "./log-state.ts";
import { segmentsIn } from "./segments.ts";
import { rangeOf, segmentWithout } from "./truncate-log.ts";

const { key } = LOG;
const METADATA = { ...descriptor(0, "metadata"), key: METADATA_LOG };
const bytesOf = (batches: readonly Batch[]) => batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
const newestIn = (batches: readonly Batch[]) => Math.max(-1, ...batches.map(({ meta }) => meta.maxTimestampMs));

/** A log as plain lists. Each change returns the operations that must have the same effect on the files. */
class ModelLog {
  log: LogDescriptor;
  batches: Batch[] = [];
  transactions: AbortedTransaction[] = [];
  offsets = { logStart: 0, logEnd: 0, highWatermark: 0, cleanedTo: 0, cleanings: 0 };
  /** A log start inside the tail leaves the newest timestamp as an upper bound. */
  hasExactTimes = true;
  readonly #below: (end: number) => number;

  constructor(partition: number) {
    const random = seededRandom(partition);
    this.log = descriptor(partition);
    this.#below = (end) => randomBelow(random, end);
  }

  between(from: number, upTo: number): Batch[] {
    return this.batches.filter(({ meta }) => meta.lastOffset >= from && meta.lastOffset < upTo);
  }

  change(tailFrom: number): LogOp[] {
    const { offsets, log } = this;
    const bounds = [...this.batches.map(({ meta }) => Math.max(offsets.logStart, meta.baseOffset)), offsets.logEnd];
    const picked = [0, 1].map(() => bounds[this.#below(bounds.length)]!);
    const { from, upTo } = range(Math.min(...picked), Math.max(...picked));
    const choice = this.#below(24);
    if (choice < 7 && from < upTo) return this.#replace(from, upTo, choice < 2);
    if (choice < 15) return numbers(0, 4).flatMap(() => this.#append());
    if (choice < 18) {
      this.#retain(0, upTo);
      for (const name of ["logEnd", "highWatermark", "cleanedTo"] as const)
        offsets[name] = Math.min(offsets[name], upTo);
      return [{ type: "truncate", key: log.key, offset: upTo, logStartOffset: Offset(offsets.logStart) }];
    }
    if (choice < 21) {
      const offset = Offset(Math.min(from + this.#below(2), offsets.logEnd));
      this.#retain((offsets.logStart = offset), Infinity);
      this.hasExactTimes &&= offset <= tailFrom || this.batches.length === 0;
      return [{ type: "log-start", key: log.key, offset }];
    }
    if (choice < 23) {
      this.log = descriptor(log.partition, `class-${this.#below(2)}`);
      return [{ type: "create", descriptor: this.log }];
    }
    this.#retain(0, 0);
    offsets.logStart = offsets.logEnd = offsets.highWatermark = from;
    offsets.cleanedTo = Math.min(offsets.cleanedTo, from);
    return [{ type: "restart", key: log.key, offset: from }];
  }

  #batch(baseOffset: number, records: number): Batch {
    return makeBatch({ baseOffset, records, sizeBytes: 61 + this.#below(99), timestampMs: this.#below(20) });
  }

  #append(): LogOp[] {
    const batch = this.#batch(this.offsets.logEnd + Number(this.#below(5) === 0), 1 + this.#below(3));
    const { baseOffset, lastOffset } = batch.meta;
    const ended = this.#below(4) === 0 ? [aborted(Math.max(0, lastOffset - this.#below(9)), lastOffset, 0)] : [];
    this.batches.push(batch);
    this.transactions.push(...ended);
    Object.assign(this.offsets, { logEnd: lastOffset + 1, highWatermark: baseOffset });
    return [
      { type: "append", key: this.log.key, batch },
      ...ended.map((transaction) => abortOp(transaction, this.log)),
      { type: "high-watermark", key: this.log.key, offset: baseOffset },
    ];
  }

  #replace(from: Offset, upTo: Offset, isRepair: boolean): LogOp[] {
    const batches = this.between(from, upTo)
      .filter(() => this.#below(3) > 0)
      .map(({ meta }) => this.#batch(meta.baseOffset, meta.recordCount));
    this.batches = [...this.between(0, from), ...batches, ...this.between(upTo, Infinity)];
    this.#retain(0, Infinity);
    const inRange = this.transactions.filter(({ lastOffset }) => lastOffset >= from && lastOffset < upTo);
    this.offsets.cleanedTo = upTo;
    return [
      { type: "replace", key: this.log.key, from, upTo, batches, ...(isRepair && { aborted: inRange }) },
      { type: "cleaned-to", key: this.log.key, offset: upTo, cleanings: ++this.offsets.cleanings, purgedTo: from },
    ];
  }

  #retain(from: number, upTo: number): void {
    this.batches = this.between(from, upTo);
    this.transactions = this.transactions.filter(({ lastOffset }) => this.between(lastOffset, lastOffset + 1)[0]);
  }
}

function expectStored(local: LocalStorage, model: ModelLog): void {
  const state = local.state(model.log);
  const { partitionId, extents } = local.query(model.log);
  const read = [partitionId, extents, 0, Infinity] as const;
  const middle = Math.ceil((state.logStart + state.logEnd) / 2);
  const parts = [
    ...segmentsIn(state.segments),
    {
      fromOffset: state.tailFrom,
      untilOffset: Infinity,
      sizeBytes: state.tailBytes,
      maxTimestampMs: state.tailMaxTimestampMs,
    },
    { fromOffset: 0, untilOffset: Infinity, sizeBytes: sizeOf(state), maxTimestampMs: state.maxTimestampMs },
  ];
  expect({
    ...state,
    crcs: Array.from(local.files.batches(...read), ([row]) => batchOf(row.bytes).meta.crc),
    transactions: local.files.abortedByMarker(...read),
    begunEarly: local.files.aborted(partitionId, extents, 0, middle),
    hasEmptySegment: state.segments.some(({ sizeBytes }) => sizeBytes === 0),
    totals: parts.map(({ sizeBytes, maxTimestampMs }) => `${sizeBytes} ${maxTimestampMs}`),
  }).toMatchObject({
    ...model.offsets,
    descriptor: model.log,
    crcs: model.batches.map(({ meta }) => meta.crc),
    transactions: model.transactions,
    begunEarly: model.transactions.filter(({ firstOffset }) => firstOffset < middle),
    hasEmptySegment: false,
    totals: parts.map(({ fromOffset, untilOffset, maxTimestampMs }) => {
      const batches = model.between(fromOffset, untilOffset);
      return `${bytesOf(batches)} ${Math.max(newestIn(batches), model.hasExactTimes ? -1 : maxTimestampMs)}`;
    }),
  });
}

test.each([0, 0.03])("random changes match a model in memory, on disk and in reports (copying below %d)", (share) => {
  const local = new LocalStorage({ segmentRowsMax: 0, copyForwardBelow: share });
  const models = numbers(0, 24).map((at) => new ModelLog(at + share * 1000));
  const layouts = new Map<string, LogLayout>();
  const json = (value: unknown) => JSON.stringify(value, (name, part: unknown) => (name === "block" ? null : part));
  local.commit(...models.map(({ log }): LogOp => ({ type: "create", descriptor: log })));
  for (let round = 0; round < 24; round++) {
    if (round % 3 === 1)
      for (const file of local.shards.active.slice(1)) rotate(local.shards, local.storage.writer, file);
    const ops = models.map((model) => model.change(local.state(model.log).tailFrom));
    const shrunk = models.filter((_, at) => !["append", "create"].includes(ops[at]![0]!.type));
    expect(
      local
        .commit(...ops.flat())
        .posted("committed")
        .at(-1)?.sizes,
    ).toMatchObject(shrunk.map(({ log, batches }) => ({ key: log.key, sizeBytes: bytesOf(batches) })));
    for (const message of local.maintain().messages.splice(0))
      for (const { keptSegments, ...layout } of "layouts" in message ? message.layouts : []) {
        const kept = layouts.get(layout.key)?.segments.slice(0, keptSegments) ?? [];
        layouts.set(layout.key, { ...layout, segments: [...kept, ...layout.segments] });
      }
    const { logs, stale } = loadStates(local.shards);
    const unpacked = (state: LogState) => ({ ...state, segments: [...segmentsIn(state.segments)] });
    expect(stale).toEqual([]);
    for (const model of models) {
      expectStored(local, model);
      expect(unpacked(logs.get(model.log.key)!)).toEqual(unpacked(local.state(model.log)));
      expect(json(layouts.get(model.log.key))).toBe(json(layoutOf(local.state(model.log))));
    }
  }
});

const PRODUCER: ProducerEntry = {
  producerId: 1,
  producerEpoch: 2,
  coordinatorEpoch: 12,
  lastSeenMs: 3,
  transactionFirstOffset: Offset(0),
  batches: [
    {
      producerEpoch: 2,
      baseSequence: 4,
      lastSequence: 5,
      baseOffset: Offset(6),
      lastOffset: Offset(7),
      timestampMs: 8,
    },
  ],
  markers: [null, Offset(0), Offset(5)].map((transactionFirstOffset, at) => ({
    offset: Offset(20 + at),
    producerEpoch: 2,
    coordinatorEpoch: 10 + at,
    timestampMs: 9,
    transactionFirstOffset,
  })),
};
const epochs = (count: number) => numbers(0, count).map((epoch) => ({ epoch, startOffset: Offset(2 * epoch) }));
const block = (id: number) => ({ id, bytes: Uint8Array.of(id), fromRow: 0, size: 1, removedBits: null });
const SIDE_OPS: LogOp[] = [
  { type: "epochs", key, entries: epochs(9) },
  { type: "producers", key, changed: [PRODUCER], removed: [] },
  { type: "producer-blocks", key, blocks: [block(1)] },
  { type: "cleaned-to", key, offset: Offset(1), cleanings: 1, purgedTo: Offset(1) },
  { type: "arrivals", key, marks: [] },
];
const SIDE = ["segments", "leader_epochs", "packed_epochs", "producers", "packed_state", "purged_offsets", "arrivals"];
const rowCount = (local: LocalStorage, fileNo: number, table: string) =>
  local.shards.activeFile(fileNo).db.prepare(`SELECT * FROM ${table}`).all().length;

test("producers, epochs and offsets follow their log to a new file and to another shard", () => {
  const plain = { ...PRODUCER, producerId: 2, coordinatorEpoch: -1, transactionFirstOffset: null, markers: [] };
  const local = new LocalStorage().append(batchesAt([30])).commit(...SIDE_OPS);
  local.commit({ type: "producers", key, changed: [plain, { ...plain, producerId: 3 }], removed: [] });
  local.commit({ type: "producers", key, changed: [], removed: [3] });
  local.rotate().commit({ type: "create", descriptor: descriptor(LOG.partition, "other") });
  expect(describeDirectory(local.opened).logs).toMatchObject([
    { epochs: epochs(9), producers: [PRODUCER, plain], producerBlocks: [block(1)], purgedTo: 1, arrivals: [] },
  ]);
  expect(local.state().generation).toBe(3);
});

test("more than eight epochs are packed, except the last two", () => {
  const local = new LocalStorage();
  for (const [count, ...rows] of [
    [9, 2, 1],
    [8, 8, 0],
  ] as const) {
    local.commit({ type: "epochs", key, entries: epochs(count) });
    expect([rowCount(local, 1, "leader_epochs"), rowCount(local, 1, "packed_epochs")]).toEqual(rows);
  }
});

test("a block is stored once, and deleted from the active file when it is replaced", () => {
  const local = new LocalStorage();
  const store = (...ids: number[]) => {
    local.commit({ type: "producer-blocks", key, blocks: ids.map(block) });
    return local.activeFile().db.prepare("SELECT id FROM blocks").pluck().all();
  };
  expect([store(1, 2), store(2, 3)]).toEqual([
    [1, 2],
    [2, 3],
  ]);
  local.rotate();
  expect([store(3, 4), store(), rowCount(local, 2, "packed_state")]).toEqual([[4], [], 0]);
});

test.each(["remove", "restart"] as const)("%s leaves no state rows, and no batches in metadata.db", (type) => {
  const local = new LocalStorage().commit({ type: "create", descriptor: METADATA }).append(batchesAt([0]), METADATA);
  local
    .append(batchesAt([0, 1]))
    .rotate()
    .append(batchesAt([2]))
    .commit(...SIDE_OPS);
  expect(SIDE.filter((table) => rowCount(local, 2, table) > 0)).toEqual(SIDE);
  const offset = Offset(1);
  local.commit({ type: "log-start", key, offset }, { type, key, offset }, { type, key: METADATA_LOG, offset });
  expect(SIDE.filter((table) => rowCount(local, 2, table) > 0)).toEqual([]);
  // Deleting a data file's batches would delay the commit, so they stay until the file is deleted.
  expect([rowCount(local, 0, "batches"), rowCount(local, 2, "batches")]).toEqual([0, 1]);
});

test("a removal is reported once, unless the log is created again, and later operations are ignored", () => {
  const local = new LocalStorage().commit({ type: "remove", key }, { type: "create", descriptor: LOG });
  local.commit({ type: "remove", key }, { type: "remove", key }, ...SIDE_OPS).append(batchesAt([0]));
  expect(local.posted("committed").slice(1)).toMatchObject([
    { removed: [], layouts: [{ partitionId: 2 }] },
    { removed: [key], layouts: [] },
    { removed: [], layouts: [] },
  ]);
});

test("a log stays in its file if it is renamed, or its retention class changes back within a commit", () => {
  const renamed = { ...LOG, topicName: "renamed" };
  const local = new LocalStorage().commit(
    { type: "create", descriptor: descriptor(LOG.partition, "other") },
    { type: "create", descriptor: renamed },
  );
  expect(loadStates(local.shards).logs.get(key)).toMatchObject({ descriptor: renamed, fileNo: 1, generation: 1 });
});

test("a retry skips the files that have committed their part, of which metadata.db is the first", () => {
  const [removed, added, last] = [descriptor(1), descriptor(2), descriptor(3, "other")];
  const local = new LocalStorage().commit(
    { type: "create", descriptor: removed },
    { type: "create", descriptor: last },
  );
  const commits = () => local.shards.active.map((file) => file.commits);
  const before = commits();
  let atFailure: number[] = [];
  vi.spyOn(local.activeFile(last), "commit").mockImplementationOnce(() => {
    atFailure = commits();
    throw new Database.SqliteError("full", "SQLITE_FULL");
  });
  const batch = makeBatch({ baseOffset: 0 });
  local.commit(
    { type: "append", key: last.key, batch },
    { type: "append", key, batch },
    { type: "epochs", key, entries: epochs(1) },
    { type: "remove", key: removed.key },
    { type: "create", descriptor: removed },
    { type: "create", descriptor: added },
    { type: "remove", key: added.key },
    { type: "quorum-state", state: { leaderEpoch: 1, leaderId: 1, votedId: 1, votedDirectoryId: ZERO_UUID } },
    { type: "snapshot", snapshot: { endOffset: Offset(1), epoch: 1, bytes: batch.bytes } },
  );
  expect(atFailure.map((count, at) => count - before[at]!)).toEqual([1, 1, 0]);
  expect(commits()).toEqual(before.map((count) => count + 1));
  expect([LOG, last, removed].map((log) => local.baseOffsets(log))).toEqual([[0], [0], []]);
  expect(local.posted("committed").at(-1)).toMatchObject({ ticket: 3, removed: [added.key], layouts: { length: 3 } });
});

test("compaction is not installed over damaged aborted transactions, but a repair is", () => {
  const local = new LocalStorage()
    .append(batchesAt([0, 1, 2]))
    .commit(abortOp(aborted(0, 1)))
    .rotate();
  local.execute(1, "UPDATE aborted_transactions SET producer_id = 1000");
  const replace = { type: "replace", key, ...range(0, 2), batches: batchesAt([1]) } as const;
  expect(local.commit(replace).baseOffsets()).toEqual([0, 1, 2]);
  expect(readJsonFile(join(local.dir, DAMAGE_FILE))).toEqual({ logs: [[key, [range(0, 2)]]] });
  expect(local.commit({ ...replace, aborted: [aborted(0, 1)] }).baseOffsets()).toEqual([1, 2]);
  expect(local.posted("damaged")).toMatchObject([{ key, range: range(0, 2) }]);
});

test.each([
  { first: 5, abortedFrom: 3 },
  { first: 1000, abortedFrom: 0 },
])("a segment bounds its aborted records only if their rows are intact: %o", ({ first, abortedFrom }) => {
  const local = new LocalStorage().append(batchesAt([6, 7])).commit(abortOp(aborted(5, 6)), abortOp(aborted(3, 7)));
  local.execute(1, `UPDATE aborted_transactions SET first_offset = ${first} WHERE last_offset = 6`);
  expect(local.rotate().state().segments).toMatchObject([{ abortedFrom }]);
});

test.each([
  { lost: [0], cut: range(4, 8), sizes: [400, 400] },
  { lost: [4], cut: range(4, 8), sizes: [400, 400] },
  { lost: [2, 6, 8, 10], cut: range(4, 8), sizes: [400, 400] },
  { lost: [8], cut: range(0, 2), sizes: [1000] },
  { lost: [2], cut: range(6, 99), sizes: [600] },
])("the bytes of lost batches stay with the part that lacks them: $lost (DF6)", ({ lost, cut, sizes }) => {
  const local = new LocalStorage().append(batchesAt(numbers(0, 12, 2), { records: 2 })).rotate();
  local.execute(1, `DELETE FROM batches WHERE base_offset IN (${lost.join()})`);
  const parts = segmentWithout(local.shards, local.state(), local.state().segments[0]!, cut.from, cut.upTo);
  expect(parts).toMatchObject(sizes.map((sizeBytes) => ({ sizeBytes, maxTimestampMs: 1_000_010 })));
});

test("a damaged index neither empties a tail nor lowers a segment's newest timestamp", () => {
  const local = new LocalStorage()
    .append(batchesAt([0, 1]))
    .rotate()
    .append(batchesAt([2, 3]));
  local.execute(1, "UPDATE batches SET max_timestamp_ms = 5").execute(2, "UPDATE batches SET size_bytes = 999");
  local.commit({ type: "log-start", key, offset: Offset(1) });
  expect(local.state().segments).toMatchObject([{ sizeBytes: 200, maxTimestampMs: 1_000_001 }]);
  expect(local.commit({ type: "log-start", key, offset: Offset(3) }).state().tailBytes).toBe(1);
  expect(local.commit({ type: "log-start", key, offset: Offset(4) }).state().tailBytes).toBe(0);
});

test("a range counts the batches that end in it, and only their offsets from its start", () => {
  const batches = batchesAt([1, 4, 9], { records: 3 });
  const file = new LocalStorage().append(batches).activeFile();
  for (const from of numbers(0, 13))
    for (const until of numbers(from + 1, 14)) {
      const inside = batches.filter(({ meta }) => meta.lastOffset >= from && meta.lastOffset < until);
      const offsets = inside.flatMap(({ meta }) =>
        numbers(Math.max(from, meta.baseOffset), meta.lastOffset + 1),
      ).length;
      expect(rangeOf(file, 1, from, until)).toEqual({ bytes: bytesOf(inside), offsets, newest: newestIn(inside) });
    }
});
