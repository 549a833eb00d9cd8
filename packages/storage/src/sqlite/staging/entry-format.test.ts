import { Offset } from "@vitrine/core";
import { type LogKey, METADATA_LOG, type ProducerEntry, type Ticket } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { aborted, KIB, LOG, numbers } from "../../../test/sqlite/local-storage.ts";
import { ROW } from "../transfer/messages.ts";
import { postedFrom } from "../transfer/posted-writes.ts";
import { Slabs } from "../transfer/slabs.ts";
import type { Baseline } from "./entry-format.ts";
import { EntryReader } from "./entry-reader.ts";
import { entryBytesMax, EntryWriter, isStagedOp, type StagedOp } from "./entry-writer.ts";

/** A number and a text of the greatest encoded size. */
const wide = Offset(2 ** 52);
const key = "€".repeat(99) as LogKey;
const many = <Item>(item: (at: number) => Item) => numbers(0, 200).map(item);
const TIMED = { producerEpoch: wide, timestampMs: wide };
const BATCH = { ...TIMED, baseSequence: wide, lastSequence: wide, baseOffset: wide, lastOffset: wide };
const MARKER = { ...TIMED, offset: wide, coordinatorEpoch: wide, transactionFirstOffset: wide };
const producer = (producerId: number): ProducerEntry => ({
  producerId,
  producerEpoch: wide,
  coordinatorEpoch: wide,
  lastSeenMs: wide,
  transactionFirstOffset: wide,
  batches: [BATCH],
  markers: [MARKER],
});
const OPS: StagedOp[] = [
  { type: "append", key, batch: makeBatch({ baseOffset: 5, records: 3, epoch: 2, sizeBytes: 1000 }) },
  { type: "high-watermark", key, offset: wide },
  { type: "aborted", key, transaction: aborted(wide, wide, wide, wide) },
  { type: "epochs", key, entries: many(() => ({ epoch: wide, startOffset: wide })) },
  { type: "producers", key, changed: many((at) => producer(wide + at)), removed: [] },
  { type: "producers", key, changed: [], removed: many((at) => wide + 1 + at) },
];

function encode(ops: readonly StagedOp[], files: Baseline["files"] | null = null) {
  const memory = new SharedArrayBuffer(128 * KIB);
  const bytes = Buffer.from(memory).fill(0xff);
  const length = new EntryWriter(bytes).write(0, { sequence: 2, indexedSequence: 1, files, ops });
  return { memory, length, bytes: bytes.subarray(0, length) };
}

test("an entry has the documented layout", () => {
  const ops = [-1, 124, 125].map((offset) => ({ type: "high-watermark", key: "ab", offset }) as StagedOp);
  const header = [36, 0, 0, 0, ...new Uint8Array(Float64Array.of(2, 1).buffer)];
  expect([...encode(ops).bytes]).toEqual([...header, 1, 2, 0, 97, 98, 3, 2, 3, 127, 3, 128, 1, 0, 0, 0, 0]);
});

test.each(OPS)("$type stays within its size bound, and is staged except for the metadata log", (op) => {
  const ops = [op, { ...op, key: key.slice(1) as LogKey }, op];
  for (const files of [null, [{ shard: key, fileNo: wide, commits: wide }]])
    for (const some of [[], ops]) expect(encode(some, files).length).toBeLessThanOrEqual(entryBytesMax(some, files));
  expect([isStagedOp(op), isStagedOp({ ...op, key: METADATA_LOG })]).toEqual([true, false]);
});

test("reading drops every operation of an unwanted log, and keeps each producer's last state", () => {
  const { memory, length } = encode(OPS.flatMap((op) => [{ ...op, key: LOG.key }, op]));
  const { writeBatch } = new EntryReader(memory, (one) => one === key).read(0, length).finish();
  const direct = postedFrom([{ ticket: 0 as Ticket, ops: OPS.slice(0, 4), bytes: 1000 }], new Slabs());
  const ops = [...direct.ops, { ...OPS[5], changed: [producer(wide)] }];
  expect(writeBatch).toMatchObject({ type: "writes", ticket: 0, bytes: 1000, keys: [key], ops });
  expect(writeBatch.rows.with(ROW.at, 0)).toEqual(direct.rows);
});

test("an unknown operation is rejected", () => {
  const { memory, bytes, length } = encode([]);
  bytes[20] = 99;
  expect(() => new EntryReader(memory).read(0, length)).toThrow("99");
});
