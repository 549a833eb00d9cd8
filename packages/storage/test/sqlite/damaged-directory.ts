/** A directory with every kind of file, and checks of what survives damage to it. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset, ZERO_UUID } from "@vitrine/core";
import { type Batch, type LogDescriptor, METADATA_LOG, type OffsetRange } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { expect } from "vitest";
import { makeBatch } from "./batches.ts";
import { descriptor, freshDir, removeDir, TestStore } from "./open-store.ts";

export type Image = ReadonlyMap<string, Buffer>;

export const PLAIN = descriptor(0);
/** A log with offset gaps, as on a follower that has copied a compacted log. */
export const SPARSE = descriptor(1);
export const METADATA = { ...descriptor(0, "metadata"), key: METADATA_LOG };
export const VOTE = { leaderEpoch: 4, leaderId: 1, votedId: 2, votedDirectoryId: ZERO_UUID };
export const SNAPSHOT = { endOffset: Offset(4), epoch: 0, bytes: makeBatch({ baseOffset: 0 }).bytes };
const ROUNDS = 24;

const series = (length: number, step: number, sizeBytes: number) =>
  Array.from({ length }, (_, i) =>
    makeBatch({ baseOffset: i * step, records: 2, sizeBytes, epoch: i >> 3, producerId: 7, baseSequence: i * 2 }),
  );
export const WRITTEN: ReadonlyMap<LogDescriptor, readonly Batch[]> = new Map([
  [PLAIN, series(ROUNDS, 2, 5_000)],
  [SPARSE, series(ROUNDS, 3, 700)],
  [METADATA, series(8, 2, 900)],
]);

export const dataFile = (fileNo: number) => `data-delete_604800000_-1-00000${fileNo}.db`;

export function imageOf(dir: string): Image {
  return new Map(
    readdirSync(dir)
      .filter((name) => !name.endsWith("-shm"))
      .map((name) => [name, readFileSync(join(dir, name))]),
  );
}

export function restore(dir: string, image: Image): void {
  for (const name of readdirSync(dir)) rmSync(join(dir, name));
  for (const [name, bytes] of image) writeFileSync(join(dir, name), bytes);
}

/**
 * Files 1 and 2 are sealed, and each data file has eight batches of each log. `earlier` has each file's first version.
 */
export async function buildImages(): Promise<Record<"stopped" | "crashed" | "earlier", Image>> {
  const dir = freshDir();
  const earlier = new Map<string, Buffer>();
  const remember = () => imageOf(dir).forEach((bytes, name) => earlier.set(name, earlier.get(name) ?? bytes));
  let round = 0;
  const writeUpTo = async (store: TestStore, end: number) => {
    for (; round < end; round++)
      for (const [log, batches] of WRITTEN) if (batches[round]) store.store.create(log).append(batches[round]!);
    for (const log of store.store.logs.values()) log.setHighWatermark(log.logEndOffset);
    await store.commit();
  };
  for (const end of [4, 8, 16]) {
    const store = await TestStore.open(dir, end === 4 ? {} : { segmentBytes: 1 });
    await writeUpTo(store, end);
    await store.close();
    remember();
  }
  const store = await TestStore.open(dir, { staging: "always", indexIntervalMs: 3_600_000 });
  for (const end of [18, 20, 22, ROUNDS]) {
    if (end === 18) store.store.saveSnapshot(SNAPSHOT);
    if (end === 20) store.store.saveQuorumState(VOTE);
    await writeUpTo(store, end);
    if (end !== 20) remember();
  }
  const crashed = imageOf(dir);
  await store.close();
  const stopped = imageOf(dir);
  removeDir(dir);
  return { stopped, crashed, earlier };
}

export function execute(path: string, sql: string): void {
  new Database(path, { fileMustExist: true }).exec(sql).close();
}

/** Edits the first page of a table or index. */
export function editRootPage(path: string, name: string, edit: (page: Buffer) => void): void {
  const db = new Database(path, { fileMustExist: true });
  const page = db.prepare<[string], number>("SELECT rootpage FROM sqlite_schema WHERE name = ?").pluck().get(name)!;
  db.close();
  const bytes = readFileSync(path);
  edit(bytes.subarray((page - 1) * 4096, page * 4096));
  writeFileSync(path, bytes);
}

/** Reads a whole log, and checks that each batch is either intact or reported. Returns the reported ranges. */
export async function readOrReport(store: TestStore, described: LogDescriptor): Promise<readonly OffsetRange[]> {
  const log = store.store.logs.get(described.key)!;
  const read: Batch[] = [];
  const skipped: OffsetRange[] = [];
  for (let from = log.logStartOffset; from < log.logEndOffset;) {
    const spec = { from, upTo: log.logEndOffset, maxBytes: 20_000 };
    const result = await store.query((id) => log.readCold(id, spec));
    if (result.type === "read") {
      read.push(...result.batches);
      from = Offset((result.batches.at(-1)?.meta.lastOffset ?? log.logEndOffset) + 1);
      continue;
    }
    expect(result).toMatchObject({ error: "CORRUPT_MESSAGE", reason: expect.stringMatching(/offsets? \d/) });
    const { range } = store.events.findLast((event) => event.type === "damaged")!;
    expect(range.upTo).toBeGreaterThan(from);
    skipped.push(range);
    from = range.upTo;
  }
  const lost = new Set(skipped.flatMap((range) => batchesIn(described, range)));
  const expected = batchesIn(described, { from: log.logStartOffset, upTo: log.logEndOffset }).filter(
    (batch) => !lost.has(batch),
  );
  expect(read.map(({ meta }) => meta)).toEqual(expected.map(({ meta }) => meta));
  expect(read.every(({ bytes }, at) => Buffer.compare(bytes, expected[at]!.bytes) === 0)).toBe(true);
  return log.damaged;
}

export async function repair(store: TestStore, log: LogDescriptor, from: number, upTo: number): Promise<void> {
  const range = { from: Offset(from), upTo: Offset(upTo) };
  store.store.logs.get(log.key)!.repair(range, batchesIn(log, range), []);
  await store.commit();
}

function batchesIn(log: LogDescriptor, { from, upTo }: OffsetRange): Batch[] {
  return WRITTEN.get(log)!.filter(({ meta }) => meta.lastOffset >= from && meta.lastOffset < upTo);
}
