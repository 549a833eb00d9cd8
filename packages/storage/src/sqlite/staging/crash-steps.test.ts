/**
 * A crash at every step of staging, indexing and recovery. The parts of all three threads run here in one, so that the
 * directory can be copied before and after each write. SQLite makes each commit atomic, so there are no other states.
 */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { LogDescriptor, LogKey, LogOp, Ticket } from "@vitrine/storage/log";
import { afterEach, expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, freshDir, removeDir } from "../../../test/sqlite/open-store.ts";
import { rotate } from "../files/file-maintenance.ts";
import { resolveOptions } from "../options.ts";
import { DurableMarker, StagedMarker } from "../recovery/durable-marker.ts";
import { describeDirectory, openDirectory, type OpenStorage } from "../recovery/open-directory.ts";
import { postedFrom } from "../transfer/posted-writes.ts";
import { Slabs } from "../transfer/slabs.ts";
import { layoutOf } from "../writing/log-state.ts";
import type { Baseline } from "./entry-format.ts";
import { entryBytesMax, EntryWriter, isStagedOp } from "./entry-writer.ts";
import { commitAfterRing } from "./ring-indexer.ts";
import { Ring } from "./ring.ts";
import { StagingFile } from "./staging-file.ts";
import { extentsIn } from "../reading/plan-extents.ts";

type Image = Map<string, Buffer>;
/** Each log's batches as `offset@epoch`, and the last offset that its producer wrote. */
type Contents = Map<LogKey, string>;
type Step = "index" | "rotate" | { readonly path: "staged" | "direct"; readonly ops: readonly LogOp[] };

const A = descriptor(0, "week");
const B = descriptor(1, "compact");
const PRODUCER_ID = 7;

function append({ key }: LogDescriptor, offset: number, epoch = 0): LogOp[] {
  const at = Offset(offset);
  const sequences = { producerEpoch: 0, baseSequence: offset, lastSequence: offset };
  const batches = [{ ...sequences, baseOffset: at, lastOffset: at, timestampMs: 1 }];
  const producer = { producerId: PRODUCER_ID, producerEpoch: 0, coordinatorEpoch: -1, batches, markers: [] };
  return [
    { type: "append", key, batch: makeBatch({ baseOffset: offset, epoch }) },
    { type: "producers", key, removed: [], changed: [{ ...producer, lastSeenMs: 1, transactionFirstOffset: null }] },
  ];
}
const create = (log: LogDescriptor): LogOp[] => [{ type: "create", descriptor: log }];
const staged = (...ops: LogOp[][]): Step => ({ path: "staged", ops: ops.flat() });
const direct = (...ops: LogOp[][]): Step => ({ path: "direct", ops: ops.flat() });

const STEPS: readonly Step[] = [
  direct(create(A), create(B)),
  staged(append(A, 0), append(B, 0)),
  staged(append(A, 1)),
  "index",
  staged(append(A, 2), append(B, 1)),
  staged(append(A, 3)),
  // The staged batches 2 and 3 must not come back.
  direct([{ type: "truncate", key: A.key, offset: Offset(2), logStartOffset: Offset(0) }], append(A, 2, 1)),
  staged(append(B, 2)),
  "rotate",
  staged(append(A, 3, 1), append(B, 3)),
  "index",
  // B moves to a file that its staged batch never touches.
  staged(append(B, 4)),
  direct(create({ ...B, retentionClass: "week" })),
  staged(append(A, 4, 1), append(B, 5)),
  direct([{ type: "remove", key: A.key }]),
  direct(create({ ...A, retentionClass: "day" })),
  staged(append(A, 0, 2), append(B, 6)),
];

const dirs: string[] = [];
afterEach(() => {
  vi.restoreAllMocks();
  for (const dir of dirs.splice(0)) removeDir(dir);
});

function open(image: Image): OpenStorage {
  const dir = freshDir();
  dirs.push(dir);
  for (const [name, bytes] of image) writeFileSync(join(dir, name), bytes);
  return openDirectory(resolveOptions({ dir, durability: "fsync", ballastBytes: 0 }), () => {});
}

function close({ storage, lock }: OpenStorage): void {
  storage.shards.closeAll();
  storage.shards.marker.close();
  lock.close();
}

/** Calls back with each distinct state of the newest directory. Every commit is followed by a write to the marker. */
function watchWrites(onImage: (image: Image) => void): () => void {
  let previous = "";
  const capture = () => {
    const dir = dirs.at(-1)!;
    const names = readdirSync(dir).filter((name) => !/-shm$|^directory\.lock/.test(name));
    const image: Image = new Map(names.map((name) => [name, readFileSync(join(dir, name))]));
    const hash = createHash("sha1");
    for (const [name, bytes] of image) hash.update(name).update(bytes);
    const digest = hash.digest("hex");
    if (digest !== previous) onImage(image);
    previous = digest;
  };
  for (const method of ["record", "recordIndexed", "forget", "sync"] as const) {
    const original = Reflect.get(DurableMarker.prototype, method) as (...args: unknown[]) => void;
    vi.spyOn(DurableMarker.prototype, method).mockImplementation(function (this: DurableMarker, ...args: unknown[]) {
      capture();
      original.apply(this, args);
      capture();
    });
  }
  return capture;
}

function contentsOf(opened: OpenStorage): Contents {
  const { shards, writer } = opened.storage;
  const contents: Contents = new Map();
  for (const { descriptor: log, producers } of describeDirectory(opened).logs) {
    const layout = layoutOf(writer.logs.get(log.key)!);
    const { partitionId } = layout;
    const extents = extentsIn(layout, 0, Infinity);
    const batches = extents.flatMap(({ fileNo, fromOffset, untilOffset }) =>
      shards
        .file(fileNo)!
        .db.prepare<[number, number, number], { offset: number; epoch: number; bytes: Buffer }>(
          `SELECT base_offset AS offset, leader_epoch AS epoch, bytes FROM batches
           WHERE partition_id = ? AND last_offset >= ? AND last_offset < ? ORDER BY base_offset`,
        )
        .all(partitionId, fromOffset, untilOffset),
    );
    for (const { offset, epoch, bytes } of batches)
      expect(bytes.equals(makeBatch({ baseOffset: offset, epoch }).bytes)).toBe(true);
    const written = batches.map(({ offset, epoch }) => `${offset}@${epoch}`);
    contents.set(log.key, `${written.join()} ${producers[0]?.batches[0]?.lastOffset ?? -1}`);
  }
  return contents;
}

/** What the logs contain after this many steps. */
function expectedAfter(steps: number): Contents {
  const logs = new Map<LogKey, string[]>();
  for (const op of STEPS.slice(0, steps).flatMap((step) => (typeof step === "string" ? [] : step.ops))) {
    if (op.type === "create" && !logs.has(op.descriptor.key)) logs.set(op.descriptor.key, []);
    else if (op.type === "remove") logs.delete(op.key);
    else if (op.type === "truncate") logs.get(op.key)!.length = op.offset;
    else if (op.type === "append") logs.get(op.key)!.push(`${op.batch.meta.baseOffset}@${op.batch.meta.leaderEpoch}`);
  }
  return new Map(Array.from(logs, ([key, batches]) => [key, `${batches.join()} ${batches.length - 1}`]));
}

/** Runs the steps, and returns every state of the directory with the number of steps that were acknowledged by then. */
function crashImages(): { readonly image: Image; readonly acknowledged: number }[] {
  const images: { image: Image; acknowledged: number }[] = [];
  const opened = open(new Map());
  const { storage } = opened;
  const ring = new Ring();
  const file = new StagingFile(storage.shards.options);
  const marker = new StagedMarker(storage.shards.dir);
  let baseline: Baseline = storage.baseline;
  let writtenBaseline: Baseline | null = null;
  let sequence = 0;
  let acknowledged = 0;
  const capture = watchWrites((image) => images.push({ image, acknowledged }));
  for (const step of STEPS) {
    if (step === "rotate")
      for (const active of storage.shards.active.slice(1)) rotate(storage.shards, storage.writer, active);
    else if (step === "index" || step.path === "direct") {
      const writeBatches = step === "index" ? [] : [{ ticket: 1 as Ticket, ops: step.ops, bytes: 0 }];
      commitAfterRing(
        storage,
        ring,
        writeBatches.map((writeBatch) => postedFrom([writeBatch], new Slabs())),
      );
      ({ baseline } = storage);
    } else {
      const ops = step.ops.filter(isStagedOp);
      const files = writtenBaseline === baseline ? null : baseline.files;
      const entry = { sequence: ++sequence, indexedSequence: baseline.sequence, files, ops };
      const start = ring.reserve(entryBytesMax(ops, files));
      ring.publish(start, new EntryWriter(ring.bytes).write(start, entry));
      writtenBaseline = baseline;
      const span = ring.awaitUnstaged()!;
      file.append(span.sequence, ring.bytes.subarray(span.start, span.end), span.indexedSequence);
      capture();
      marker.record(span.sequence);
      ring.markStaged(span.next, 0, 0);
    }
    acknowledged++;
    capture();
  }
  vi.restoreAllMocks();
  expect(storage.failed).toBe(false);
  marker.close();
  file.close();
  close(opened);
  return images;
}

/** Each log has what was acknowledged, and all or none of the step that was in flight. */
function expectRecovered(opened: OpenStorage, acknowledged: number): Contents {
  const contents = contentsOf(opened);
  const allowed = [expectedAfter(acknowledged), expectedAfter(acknowledged + 1)];
  for (const { key } of [A, B])
    expect(
      allowed.map((logs) => logs.get(key)),
      `${key} after ${acknowledged} steps`,
    ).toContain(contents.get(key));
  expect(opened.losses.has("records")).toBe(false);
  expect(readdirSync(opened.storage.shards.dir).filter((name) => name.startsWith("staging"))).toEqual([]);
  close(opened);
  return contents;
}

test("L91 L92 a crash at any step loses nothing that was acknowledged, and applies nothing twice", () => {
  const images = crashImages();
  expect(images.length).toBeGreaterThan(2 * STEPS.length);
  for (const { image, acknowledged } of images) expectRecovered(open(image), acknowledged);
});

test("L92 a crash at any step of the recovery gives the same result as none", () => {
  // Both have staged entries for two files.
  for (const steps of [6, STEPS.length]) {
    const { image } = crashImages().find(({ acknowledged }) => acknowledged === steps)!;
    const interrupted: Image[] = [];
    watchWrites((state) => interrupted.push(state));
    const opened = open(image);
    vi.restoreAllMocks();
    const contents = expectRecovered(opened, steps);
    expect(interrupted.length).toBeGreaterThan(5);
    for (const state of interrupted) expect(expectRecovered(open(state), steps)).toEqual(contents);
  }
});
