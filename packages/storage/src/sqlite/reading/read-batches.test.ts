/** Reads generated logs as ranges and row by row. Both must agree with each other, and with what was written. */
import { readFileSync, writeFileSync } from "node:fs";
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import { sealBatch } from "@vitrine/protocol/crc32c";
import type { Batch } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { LocalStorage, LOG } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { batchesIn, batchOf } from "../writing/batch-header.ts";
import { DamagedRange } from "./extent-reader.ts";
import { readBatches } from "./read-batches.ts";

const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const [TRANSACTIONAL, CONTROL] = [0x10, 0x20];
const NEIGHBOUR = descriptor(1);

interface Read {
  readonly from: number;
  readonly upTo: number;
  readonly maxBytes: number;
}

/** Mostly small batches, with compaction gaps, transactions, elections and a few large ones. */
function generateBatches(random: Random, count: number): Batch[] {
  const below = (limit: number) => randomBelow(random, limit);
  let [baseOffset, epoch] = [0, 2];
  return Array.from({ length: count }, () => {
    if (below(25) === 0) baseOffset += 1 + below(5);
    if (below(150) === 0) epoch += 1;
    const [records, sizeBytes] = [1 + below(3), below(80) === 0 ? 9_000 + below(40_000) : 70 + below(300)];
    const { bytes } = makeBatch({ baseOffset, records, sizeBytes, epoch, producerId: 7 + below(3) });
    baseOffset += records;
    bytes[22] = [TRANSACTIONAL, TRANSACTIONAL | CONTROL][below(12)] ?? 0;
    sealBatch(bytes);
    return batchOf(bytes);
  });
}

/** A log in a sealed file and an active one, whose rows alternate with those of another log. */
function storeLog(random: Random): { local: LocalStorage; written: Batch[] } {
  const local = new LocalStorage().commit({ type: "create", descriptor: NEIGHBOUR });
  const [written, others] = [generateBatches(random, 400), generateBatches(random, 400)];
  for (let at = 0; at < written.length; at += 100) {
    local.append(written.slice(at, at + 100)).append(others.slice(at, at + 100), NEIGHBOUR);
    if (at === 200) local.rotate();
  }
  return { local, written };
}

function generateRead(random: Random, endOffset: number): Read {
  const from = randomBelow(random, endOffset);
  const upTo = randomBelow(random, 3) === 0 ? from + randomBelow(random, 300) : Infinity;
  return {
    from,
    upTo,
    maxBytes: [1, 2_000, 6_000, 20_000, 1_000_000][randomBelow(random, 5)]! + randomBelow(random, 500),
  };
}

function outcomeOf(local: LocalStorage, read: Read, usesRanges: boolean) {
  try {
    const { pieces, nextOffset } = readBatches(local.files, { ...local.query(), ...read }, { usesRanges });
    return { result: { bytes: Buffer.concat(pieces).toString("latin1"), nextOffset }, pieces };
  } catch (error) {
    if (!(error instanceof DamagedRange)) throw error;
    return { result: error.damage, pieces: [] };
  }
}

function expectedBatches(written: readonly Batch[], { from, upTo, maxBytes }: Read): Batch[] {
  let sizeBytes = 0;
  const inRange = written.filter(({ meta }) => meta.lastOffset >= from && meta.lastOffset < upTo);
  return inRange.filter(({ bytes }, at) => (sizeBytes += bytes.length) <= maxBytes || at === 0);
}

test("DF25 a read returns the written batches that fit, most of them in ranges", () => {
  const random = seededRandom(SEED);
  const { local, written } = storeLog(random);
  let [batchCount, pieceCount] = [0, 0];
  for (let round = 0; round < 300; round++) {
    const read = generateRead(random, written.at(-1)!.meta.lastOffset);
    const expected = expectedBatches(written, read);
    const { pieces, result } = outcomeOf(local, read, true);
    const bytes = Buffer.concat(expected.map((batch) => batch.bytes)).toString("latin1");
    const nextOffset = expected.length === 0 ? read.from : expected.at(-1)!.meta.lastOffset + 1;
    expect(result, JSON.stringify(read)).toEqual({ bytes, nextOffset });
    expect(pieces.flatMap((piece) => batchesIn(piece, false)).map(({ meta }) => meta)).toEqual(
      expected.map(({ meta }) => meta),
    );
    [batchCount, pieceCount] = [batchCount + expected.length, pieceCount + pieces.length];
  }
  expect(pieceCount).toBeLessThan(batchCount / 4);
});

test("joined batches have the offsets and records of their parts, and never include a transaction's", () => {
  const written = generateBatches(seededRandom(SEED), 200);
  const joined = batchesIn(Buffer.concat(written.map(({ bytes }) => bytes)), true);
  const groups: Batch[][] = [];
  for (const [at, batch] of written.entries()) {
    const continues = at > 0 && !batch.meta.isTransactional && !written[at - 1]!.meta.isTransactional;
    if (continues) groups.at(-1)!.push(batch);
    else groups.push([batch]);
  }
  const total = (parts: Batch[], field: "recordCount" | "sizeBytes") =>
    parts.reduce((sum, { meta }) => sum + meta[field], 0);
  expect(joined.map(({ meta }) => meta)).toEqual(
    groups.map((parts) => ({
      ...parts[0]!.meta,
      lastOffset: parts.at(-1)!.meta.lastOffset,
      recordCount: total(parts, "recordCount"),
      sizeBytes: total(parts, "sizeBytes"),
    })),
  );
});

const withByte = (at: number, hex: string) =>
  `UPDATE batches SET bytes = CAST(substr(bytes, 1, ${at}) || x'${hex}' || substr(bytes, ${at + 2}) AS BLOB)`;

/** Reads the whole log in both ways, continuing after each damaged range. Returns how many it met. */
function compareReads(local: LocalStorage, endOffset: number, maxBytes: number, label: string): number {
  let damaged = 0;
  for (let from = 0; from < endOffset;) {
    const [byRow, byRange] = [false, true].map((usesRanges) => {
      // A connection remembers that it has counted a file's batches, which would make the second read differ.
      local.files.forgetAll();
      return outcomeOf(local, { from, upTo: Infinity, maxBytes }, usesRanges).result;
    });
    expect(byRange, `${label}, from ${from}`).toEqual(byRow);
    if ("range" in byRow!) damaged++;
    from = Math.max(from + 1, "range" in byRow! ? byRow.range.upTo : byRow!.nextOffset);
  }
  return damaged;
}

test.each([
  ["a lost row", "DELETE FROM batches"],
  ["a base offset", withByte(6, "7f")],
  ["a length", withByte(10, "7f")],
  ["a leader epoch", withByte(15, "7f")],
  ["a format", withByte(16, "01")],
  ["a checksum", withByte(17, "5a")],
  ["a last offset", withByte(26, "40")],
  ["a record", withByte(66, "5a")],
  ["a row's leader epoch", "UPDATE batches SET leader_epoch = leader_epoch + 1"],
  ["a row's base offset", "UPDATE batches SET base_offset = base_offset - 1"],
  ["a short row", "UPDATE batches SET bytes = substr(bytes, 1, 65)"],
  ["an earlier batch's bytes", "UPDATE batches AS b SET bytes = (SELECT bytes FROM batches WHERE id = b.id - 1)"],
])("DF25 ranges find and locate the same damage as rows: %s", (name, change) => {
  const random = seededRandom(SEED);
  const { local, written } = storeLog(random);
  for (const [fileNo, first] of [
    [1, 10],
    [2, 310],
  ] as const) {
    const { baseOffset } = written[first + randomBelow(random, 80)]!.meta;
    local.execute(fileNo, `${change} WHERE partition_id = ${local.state(LOG).id} AND base_offset = ${baseOffset}`);
  }
  expect(compareReads(local, written.at(-1)!.meta.lastOffset, 30_000, name)).toBeGreaterThanOrEqual(2);
});

test("DF25 ranges and rows agree after any byte of a file's pages has changed", () => {
  const random = seededRandom(SEED);
  const { local, written } = storeLog(random);
  const { path } = local.query().extents[0]!;
  const intact = readFileSync(path);
  // The rows' own columns and the index are a small part of the file, and lie just before each batch or at a page's
  // end.
  const starts = written.slice(0, 300).map(({ bytes }) => intact.indexOf(bytes.subarray(0, 30)));
  let damaged = 0;
  for (let round = 0; round < 24; round++) {
    const nearRow = starts[randomBelow(random, starts.length)]! - randomBelow(random, 30);
    const at = round % 2 === 0 && nearRow > 0 ? nearRow : 4_096 + randomBelow(random, intact.length - 4_096);
    const changed = Buffer.from(intact);
    changed[at]! ^= 1 << randomBelow(random, 8);
    local.files.forgetAll();
    writeFileSync(path, changed);
    damaged += Math.min(1, compareReads(local, written[299]!.meta.lastOffset, 1_000_000, `byte ${at}`));
  }
  expect(damaged).toBeGreaterThan(6);
});
