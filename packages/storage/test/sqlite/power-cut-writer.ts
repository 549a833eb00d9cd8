/**
 * The process that the power-cut test traces. It prints what the store has acknowledged, as one JSON line each time
 * that changes. Arguments: directory, workload.
 */
import { readdirSync, statSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { Offset } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import { type Batch, type LogDescriptor, METADATA_LOG } from "@vitrine/storage/log";
import { batchOf } from "../../src/sqlite/writing/batch-header.ts";
import type { Acknowledged, AcknowledgedBatch } from "./acknowledged.ts";
import { compact } from "./compact.ts";
import { descriptor, type TestOptions, TestStore } from "./open-store.ts";

const ORDERS = descriptor(0);
/** It shares the files of ORDERS, and so is copied forward when their records expire. */
const SPARSE = descriptor(1);
const TABLE = descriptor(2, "compact:-1:-1");
const METADATA = { ...descriptor(3), key: METADATA_LOG };
const BATCHES_PER_PRODUCER = 3;
/** With these limits, a short load already has old segments and idle producers. */
const MAINTAINED = {
  segmentRowsMax: 0,
  unpackedProducersMax: 4,
  maintenanceIntervalMs: 20,
  idleMs: 20,
  indexesKeys: false,
};

const WORKLOADS = {
  direct: { options: { ...MAINTAINED, segmentBytes: 220_000, checkpointPages: 30 }, run: mixedLoad },
  staged: { options: { ...MAINTAINED, segmentBytes: 400_000, staging: "always", indexIntervalMs: 40 }, run: mixedLoad },
  large: { options: { ...MAINTAINED, segmentBytes: 8_000_000 }, run: largeCommits },
  "killed-direct": { options: {}, run: killedBeforeSync },
  "killed-staged": { options: { staging: "always" }, run: killedBeforeSync },
  "stopped-staged": { options: { staging: "always" }, run: () => write(100, ORDERS) },
  "stopped-direct": { options: {}, run: () => write(100, ORDERS, METADATA) },
} satisfies Record<string, { options: TestOptions; run: () => Promise<void> }>;
export type Workload = keyof typeof WORKLOADS;

const [dir = "", name] = process.argv.slice(2);
const workload = WORKLOADS[name as Workload];
const opened = await TestStore.open(dir, workload.options);
const { store } = opened;
const openedAt = now();
const loaded: AcknowledgedBatch[] = [];
// A broker treats everything that it loads as durable, and acknowledges a retry of it.
for (const log of store.logs.values())
  for (const batch of await opened.readAll(log.descriptor)) loaded.push(summaryOf(log.descriptor, batch as Batch));
report({ instant: openedAt, batches: loaded, directoryId: store.directoryId });
await workload.run();
await opened.close();

async function mixedLoad(): Promise<void> {
  for (let round = 1; round <= 24; round++) {
    await write(24_000, ORDERS, TABLE);
    if (round % 4 === 1) await write(100, SPARSE);
    if (round % 8 === 1) await vote(round);
  }
  await untilFileDeleted(() => expire(ORDERS));
  await write(100, ORDERS, SPARSE);
  await untilFileDeleted(async () => {
    const log = store.create(TABLE);
    const offsets = offsetsBelow(log.logEndOffset - 1).filter((offset) => keyAt(offset) === "overwritten");
    report({ released: { key: TABLE.key, offsets } });
    await compact(opened, log, log.logEndOffset);
  });
  // A change of the retention settings moves the log to other files.
  await write(100, { ...SPARSE, retentionClass: TABLE.retentionClass }, TABLE);
  await write(100, ORDERS, TABLE);
}

/** Into a rollback journal, and back to a WAL. */
async function largeCommits(): Promise<void> {
  // Only the active file counts. A sealed one keeps its empty WAL while a connection is open, or if two close at once.
  const activeFileHas = (suffix: string) => {
    const files = readdirSync(dir).toSorted();
    return files.includes(files.findLast((file) => /^data-.*\.db$/.test(file)) + suffix);
  };
  const [hasJournal, hasWal] = [() => activeFileHas("-journal"), () => activeFileHas("-wal")];
  for (let commits = 0; commits < 3; commits = hasJournal() && !hasWal() ? commits + 1 : 0)
    await write(420_000, ORDERS);
  await untilFileDeleted(() => expire(ORDERS));
  while (!hasWal()) await write(100, ORDERS);
  await write(100, ORDERS);
}

/** Leaves a commit in the page cache, which the next process loads. */
async function killedBeforeSync(): Promise<void> {
  for (let round = 0; round < 3; round++) await write(100, ORDERS);
  writeFileSync(process.env.DISK_TRACE_KILL!, "");
  await write(100, ORDERS);
}

async function write(valueBytes: number, ...logs: readonly LogDescriptor[]): Promise<void> {
  const batches = logs.map((target) => {
    const log = store.create(target);
    const baseOffset = log.logEndOffset;
    const value = Buffer.alloc(valueBytes, `${target.partition}@${baseOffset}`);
    const producer = {
      producerId: Math.floor(baseOffset / BATCHES_PER_PRODUCER),
      producerEpoch: 0,
      baseSequence: baseOffset % BATCHES_PER_PRODUCER,
    };
    const record = { key: Buffer.from(keyAt(baseOffset)), value, timestampMs: 1000 };
    const batch = batchOf(buildBatch([record], { baseOffset, leaderEpoch: 0, ...(target !== METADATA && producer) }));
    log.append(batch);
    log.setHighWatermark(log.logEndOffset);
    return summaryOf(target, batch);
  });
  await opened.commit();
  report({ batches });
}

async function vote(epoch: number): Promise<void> {
  await write(100, METADATA);
  store.saveQuorumState({ leaderEpoch: epoch, leaderId: 1, votedId: 1, votedDirectoryId: store.directoryId });
  store.saveSnapshot({ endOffset: store.create(METADATA).logEndOffset, epoch, bytes: new Uint8Array(100) });
  await opened.commit();
  report({ epoch });
}

/** Deletes all but the last two records. */
async function expire(target: LogDescriptor): Promise<void> {
  const log = store.create(target);
  const start = Offset(log.logEndOffset - 2);
  report({ released: { key: target.key, offsets: offsetsBelow(start) } });
  log.setLogStartOffset(start);
  await opened.commit();
}

async function untilFileDeleted(free: () => Promise<void>): Promise<void> {
  const before = readdirSync(dir).filter((file) => file.endsWith(".db"));
  await free();
  while (new Set(before).isSubsetOf(new Set(readdirSync(dir)))) await setTimeout(5);
}

function keyAt(offset: number): string {
  return offset % 8 === 0 ? `key-${offset}` : "overwritten";
}

function offsetsBelow(end: number): number[] {
  return Array.from({ length: end }, (_, offset) => offset);
}

function summaryOf({ key }: LogDescriptor, { meta, bytes }: Batch): AcknowledgedBatch {
  return { key, meta, checksum: crc32(bytes) };
}

function now(): number {
  return statSync(process.env.DISK_TRACE!).size;
}

function report(acknowledged: Partial<Acknowledged>): void {
  if (store.health.state === "offline") throw new Error(JSON.stringify(opened.events.at(-1)));
  process.stdout.write(`${JSON.stringify({ instant: now(), ...acknowledged })}\n`);
}
