import { Offset, ZERO_UUID } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { applyLogOp, emptyStoredLog } from "../memory/stored-log.ts";
import type { LogKey } from "../partition-log.ts";
import { packColumns, PackedColumns } from "../store/packed-columns.ts";
import { ProducerBudget, UNPACKED_PRODUCERS_MAX } from "./producer-budget.ts";
import { ProducerState } from "./producer-state.ts";

const { meta: TEMPLATE } = testBatch({ baseOffset: 0, producerId: 1, baseSequence: 0 });
const metaAt = (offset: number, producerId: number) => ({
  ...TEMPLATE,
  baseOffset: Offset(offset),
  lastOffset: Offset(offset),
  producerId,
});

/** Like the batch of an Idempotency-Key, whose id, epoch and sequence are hashes. */
function keyed(n: number) {
  const hash = Math.imul(n, 0x9e37_79b1) >>> 0;
  const position = { producerEpoch: hash % 32_766, baseSequence: hash >>> 1, maxTimestampMs: 1.8e12 + n * 200 };
  return { ...metaAt(n, 2 ** 52 + hash * 2 ** 20), ...position };
}

function budgeted(budget: ProducerBudget) {
  const log = { producers: new ProducerState(), highWatermark: Infinity };
  const write = (meta: typeof TEMPLATE) => {
    log.producers.append(meta, meta.baseOffset);
    budget.count(log);
    budget.enforce(meta.maxTimestampMs);
    return log.producers.takeChanges();
  };
  return { ...log, write };
}

const storedBytes = ({ blocks }: ProducerState) => blocks.reduce((sum, { bytes }) => sum + bytes.length, 0);

test("columns return every value exactly", async () => {
  const values = [fc.nat(300), fc.integer(), fc.integer({ min: -1, max: 2 ** 48 }), fc.maxSafeInteger()];
  const column = fc.oneof(...[...values, fc.constantFrom(2 ** 63, -1, 0.5)].map((value) => fc.array(value)));
  await fc.assert(
    fc.property(fc.array(column), (columns) => {
      const packed = new PackedColumns(packColumns(columns));
      const read = (at: number) => Array.from({ length: packed.length(at) }, (_, row) => packed.get(at, row));
      expect(columns.map((_, at) => read(at))).toEqual(columns);
    }),
  );
});

test("L39 packing and restarts do not change what is known of any producer", async () => {
  const actions = ["write", "write", "write", "begin", "end", "pack", "truncate", "expire", "restart"] as const;
  const steps = fc.array(fc.tuple(fc.constantFrom(...actions), fc.nat(11)), { minLength: 100, maxLength: 200 });
  const key = "log" as LogKey;
  await fc.assert(
    fc.property(steps, (sequence) => {
      const disk = emptyStoredLog({ key, topicId: ZERO_UUID, partition: 0, topicName: "t", retentionClass: "" });
      const plain = new ProducerState();
      let packed = new ProducerState();
      let end = Offset(0);
      let nowMs = 0;
      for (const [action, n] of sequence) {
        if (action === "truncate") end = Offset(Math.max(0, end - n));
        if (action === "expire") nowMs += 100;
        const appends = action === "write" || action === "begin" || action === "end";
        const meta = { ...metaAt(end, n), isTransactional: action !== "write", isControl: action === "end" };
        if (appends) end = Offset(end + 1);
        for (const state of [plain, packed]) {
          if (appends) state.append(meta, end, { commits: true, coordinatorEpoch: end });
          if (action === "truncate") state.truncateFromEnd(end, end);
          if (action === "expire" || action === "pack") state.expire(nowMs, 350);
          state.transactions.onHighWatermark(end);
        }
        if (action === "pack") packed.pack(nowMs, end);
        const { blocks, ...rows } = packed.takeChanges();
        applyLogOp(disk, { type: "producers", key, ...rows });
        if (blocks) applyLogOp(disk, { type: "producer-blocks", key, blocks });
        const loaded = { blocks: disk.producerBlocks, highWatermark: end };
        if (action === "restart") packed = new ProducerState([...disk.producers.values()], () => {}, loaded);
        const known = (state: ProducerState) => [state.size, state.transactions.firstOffset, state.get(n)];
        expect(known(packed)).toEqual(known(plain));
      }
      expect(new Set(packed.entries)).toEqual(new Set(plain.entries));
    }),
    { numRuns: 50 },
  );
});

test.each([
  [0, 0],
  [1, 0],
  [2, Infinity],
])("packing and a restart keep a transaction open until its marker is committed: at %d", (highWatermark, open) => {
  const state = new ProducerState();
  const marker = { ...metaAt(1, 7), isTransactional: true, isControl: true };
  state.append({ ...metaAt(0, 7), isTransactional: true }, Offset(0));
  state.append(marker, Offset(1), { commits: true, coordinatorEpoch: 0 });
  state.pack(0, highWatermark);
  const restarted = new ProducerState(state.unpacked, () => {}, { blocks: state.blocks, highWatermark });
  expect(restarted.transactions.firstOffset).toBe(open);
});

test("L39 a remembered key takes at most 40 bytes, and its retry is a duplicate", () => {
  const { producers, write } = budgeted(new ProducerBudget(0));
  const keys = Array.from({ length: 30_000 }, (_, n) => keyed(n));
  for (const meta of keys) write(meta);
  expect(producers.unpacked.length).toBeLessThanOrEqual(UNPACKED_PRODUCERS_MAX);
  expect(storedBytes(producers) / (producers.size - producers.unpacked.length)).toBeLessThanOrEqual(40);
  expect(keys.filter((meta) => producers.check(meta).kind !== "duplicate")).toEqual([]);
});

test("L39 producers in regular use are not packed repeatedly", () => {
  const { write } = budgeted(new ProducerBudget(0, 16));
  const changes = Array.from({ length: 1000 }, (_, n) => write(metaAt(n, n % 100)));
  expect(changes.findLastIndex(({ blocks }) => blocks)).toBeLessThan(200);
});

test("L39 many producers that keep returning are each counted and stored once", () => {
  const budget = new ProducerBudget(0, 64);
  const { producers, write } = budgeted(budget);
  for (let n = 0; n < 20_000; n++) write(metaAt(n, keyed(n).baseSequence % 1000));
  expect([budget.ids, budget.forgotten]).toEqual([1000, 0]);
  expect(storedBytes(producers)).toBeLessThan(1000 * 100);
});

test("L38 at the limit, the oldest ids of the largest partition are forgotten and counted", () => {
  const budget = new ProducerBudget(0, 16);
  budget.idsMax = 100;
  const [quiet, busy] = [budgeted(budget), budgeted(budget)];
  for (let n = 0; n < 500; n++) (n < 10 ? quiet : busy).write(metaAt(n, n));
  expect([budget.ids, budget.forgotten, quiet.producers.size]).toEqual([100, 400, 10]);
  expect(busy.producers.entries.map(({ producerId }) => producerId - 410)).toEqual([...Array(90).keys()]);
});
