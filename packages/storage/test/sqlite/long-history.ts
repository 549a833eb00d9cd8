/**
 * The contents of `format-3-long-history.br`, a directory that release 0.3.0 wrote. Each of the first FILES rounds is
 * in its own data files. The next is in the active files, followed by a producer expiry sweep. The last is only in
 * staging.db, because the node was then killed.
 */
import { readFileSync } from "node:fs";
import { deserialize } from "node:v8";
import { brotliDecompressSync } from "node:zlib";
import { buildBatch, buildControlBatch } from "@vitrine/protocol";
import type { Batch } from "@vitrine/storage/log";
import { batchOf } from "../../src/sqlite/writing/batch-header.ts";
import { descriptor } from "./open-store.ts";

export const FILES = 310;
export const SWEPT_AT_MS = Date.parse("2026-12-31T12:00Z");
const ROUNDS_PER_EPOCH = 25;

export const LOGS = [
  { log: descriptor(0), firstRound: 0, oneTimeProducers: 4_200 },
  { log: descriptor(1), firstRound: 0, oneTimeProducers: 3 },
  { log: descriptor(2), firstRound: 0, oneTimeProducers: 0 },
  { log: descriptor(3, "compact"), firstRound: FILES, oneTimeProducers: 300 },
] as const;

/** It writes in every round that has no transactional batch. */
const STEADY_PRODUCER_ID = 1;
/** Below FILES, a round's batch has that offset. Only logs that start at round 0 have these transactions. */
export const ABORTED = { producerId: 2, firstOffset: 10, markerOffset: 290, type: "ABORT" } as const;
const COMMITTED = { producerId: 3, firstOffset: 20, markerOffset: 30, type: "COMMIT" } as const;
export const OPEN = { producerId: 4, firstOffset: 300 } as const;

/** A log's batches, indexed by round. */
export function roundsOf({ log, firstRound, oneTimeProducers }: (typeof LOGS)[number]): Batch[][] {
  let offset = 0;
  let sequence = 0;
  return Array.from({ length: FILES + 2 }, (_, round) => {
    if (round < firstRound) return [];
    const timestampMs = SWEPT_AT_MS + round - FILES;
    const next = (producerId: number) => ({
      producerId,
      producerEpoch: 0,
      baseOffset: offset++,
      leaderEpoch: Math.floor(round / ROUNDS_PER_EPOCH),
    });
    const records = [{ key: null, value: Buffer.from(`${log.partition} ${round}`), timestampMs }];
    const write = (producerId: number, baseSequence: number, isTransactional = false) =>
      batchOf(buildBatch(records, { ...next(producerId), baseSequence, isTransactional }));

    const begun = [ABORTED, COMMITTED, OPEN].find(({ firstOffset }) => firstOffset === round);
    if (begun) return [write(begun.producerId, 0, true)];
    const ended = [ABORTED, COMMITTED].find(({ markerOffset }) => markerOffset === round);
    if (ended) {
      const options = { ...next(ended.producerId), isTransactional: true };
      return [batchOf(buildControlBatch([{ type: ended.type, coordinatorEpoch: 1 }], timestampMs, options))];
    }
    const length = round < FILES ? 0 : round === FILES ? oneTimeProducers : 1;
    return [write(STEADY_PRODUCER_ID, sequence++), ...Array.from({ length }, () => write(hashedId(offset), offset))];
  });
}

/** Scattered over the range that `Idempotency-Key`s use. */
function hashedId(seed: number): number {
  return 2 ** 52 + Number(BigInt.asUintN(52, BigInt(seed) * 0x9_e377_9b97_f4a7n));
}

/** The directory's files, by name. */
export function storedFiles(): Map<string, Buffer> {
  const archive = readFileSync(new URL("./format-3-long-history.br", import.meta.url));
  return deserialize(brotliDecompressSync(archive)) as Map<string, Buffer>;
}
