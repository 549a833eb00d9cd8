/** Which producers are packed, expired and evicted, and what the disk must then store (L36 to L39). */
import { Offset } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { numbers } from "../../../test/log/offsets.ts";
import { PackedProducers } from "./packed-producers.ts";
import { ProducerBudget } from "./producer-budget.ts";
import type { ProducerEntry } from "./producer-entry.ts";
import { ProducerTable } from "./producer-table.ts";

/** Its only batch has its id as its offset. */
function entryOf(producerId: number, more: Partial<ProducerEntry> = {}): ProducerEntry {
  const offset = Offset(producerId);
  const batches = [
    { producerEpoch: 0, baseSequence: 0, lastSequence: 0, baseOffset: offset, lastOffset: offset, timestampMs: 1 },
  ];
  const idle = { markers: [], transactionFirstOffset: null, coordinatorEpoch: -1, lastSeenMs: null };
  return { producerId, producerEpoch: 0, batches, ...idle, ...more };
}

const OPEN = { transactionFirstOffset: Offset(0) };
const entriesOf = (from: number, upTo: number, more = {}) => numbers(from, upTo).map((id) => entryOf(id, more));
const idsOf = (entries: readonly ProducerEntry[]) => entries.map(({ producerId }) => producerId);

function packedTable(count: number) {
  const onChange = vi.fn<() => void>();
  const table = new ProducerTable(entriesOf(0, count).toReversed(), [], onChange);
  table.pack(100, 0);
  /** The ids of the rows to write and to delete, and the sizes of the blocks; null if no change was reported. */
  const changes = () => {
    const { changed, removed, blocks } = table.takeChanges();
    const isReported = onChange.mock.calls.length > 0;
    onChange.mockClear();
    return isReported ? [idsOf(changed), removed, blocks?.map(({ size }) => size)] : null;
  };
  expect(changes()).toEqual([[], numbers(0, count), [count]]);
  return { table, changes };
}

test("a producer is packed only once its last marker is below the high watermark", () => {
  const marker = { producerEpoch: 0, coordinatorEpoch: 3, timestampMs: 1, ...OPEN };
  const entry = entryOf(1, {
    markers: [2, 3, 5].map((at) => ({ ...marker, offset: Offset(at) })),
    coordinatorEpoch: 3,
  });
  const table = new ProducerTable([entryOf(0, OPEN), entry], [], () => {});
  table.pack(100, 5);
  expect([idsOf(table.unpacked), table.takeChanges()]).toEqual([[0, 1], { changed: [], removed: [] }]);
  table.pack(100, 6);
  expect([idsOf(table.unpacked), table.get(1)]).toEqual([[0], { ...entry, lastSeenMs: 100 }]);
});

test("blocks are stored again only when a row no longer overrides them, or they lose a producer", () => {
  const { table, changes } = packedTable(6);
  for (const [step, expected] of [
    [() => table.putNewest(entryOf(9)), [[9], [], undefined]],
    [() => table.delete(9), [[], [9], undefined]],
    [() => table.expire(109, 10), null],
    [() => table.putNewest(entryOf(1)), [[1], [], undefined]],
    [() => table.delete(1), [[], [1], [5]]],
    [() => table.unpackFrom(5), [[5], [], [4]]],
    [() => table.evict(1), [[], [], [3]]],
    [() => [table.evict(1), table.putNewest(entryOf(3))], [[3], [], [1]]],
    [() => table.clear(), [[], [5, 3], []]],
  ] as const) {
    step();
    expect(changes(), String(step)).toEqual(expected);
  }
  expect([table.size, table.packableCount]).toEqual([0, 0]);
});

test("up to 128 returning producers stay unpacked, until they are idle for a whole sweep", () => {
  const { table, changes } = packedTable(131);
  for (const entry of entriesOf(0, 130)) table.putNewest(entry);
  const sweeps = [110, 111, 119, 120].map((nowMs) => {
    table.expire(nowMs, 10);
    return [table.size, table.packableCount, changes() !== null];
  });
  expect(sweeps).toEqual([
    [130, 2, true],
    [130, 130, true],
    [130, 130, false],
    [0, 0, true],
  ]);
});

test("the newest producers and evictions follow the order of use, across blocks", () => {
  const { table } = packedTable(9);
  for (const id of [9, 10, 7, 11]) table.putNewest(entryOf(id, id === 7 ? OPEN : {}));
  table.pack(200, 0);
  for (const id of [12, 13]) table.putNewest(entryOf(id));
  const order = [0, 1, 2, 3, 4, 5, 6, 8, 9, 10, 11, 7, 12, 13];
  for (const limit of numbers(1, 16)) expect(idsOf(table.newest(limit))).toEqual(order.slice(-limit));
  expect([table.evict(12), idsOf(table.entries)]).toEqual([12, [7, 13]]);
});

test("each addition rewrites at most one block that has lost more than half of its rows, under a new id", () => {
  let packed = new PackedProducers([]);
  const blocksAfter = (taken: number[], added: ProducerEntry[] = []) => {
    for (const id of taken) packed.take(id);
    packed = new PackedProducers(packed.stored);
    packed.add(added, 100);
    return packed.stored.map(({ id, size }) => `${id}:${size}`).join(" ");
  };
  blocksAfter([], entriesOf(0, 40));
  expect(blocksAfter([], entriesOf(40, 48))).toBe("0:40 1:8");
  expect(blocksAfter(numbers(20, 44))).toBe("0:20 1:4");
  expect([blocksAfter([0, 44]), blocksAfter([])]).toEqual(["2:19 1:3", "2:19 3:3"]);
  expect(blocksAfter([], entriesOf(100, 8_293))).toBe("2:19 3:3 4:8192 5:1");
});

test("a block is ordered by last use, and records removals from its start without a bitmap", () => {
  const packed = new PackedProducers([]);
  expect(packed.get(1)).toBeNull();
  packed.add(
    [30, null, 10, 20].map((lastSeenMs, id) => entryOf(id, { lastSeenMs })),
    25,
  );
  expect([packed.get(1)?.lastSeenMs, idsOf(packed.newest(4)), packed.removeOldest(9, 10)]).toEqual([
    25,
    [2, 3, 1, 0],
    1,
  ]);
  const stored = [9, 1, 3].flatMap((id) => {
    packed.take(id);
    return packed.stored;
  });
  const removedBits = Uint8Array.of(0b100);
  expect(stored).toMatchObject([
    { fromRow: 1, removedBits: null },
    { fromRow: 1, removedBits },
    { fromRow: 3, removedBits },
  ]);
});

function budgeted(counts: readonly number[], more = {}) {
  const budget = new ProducerBudget(5, 16);
  const logs = counts.map((count) => ({
    producers: new ProducerTable(entriesOf(0, count, more), [], () => {}),
    highWatermark: 0,
  }));
  const enforce = () => {
    for (const log of logs) budget.count(log);
    budget.enforce(100);
  };
  return { budget, enforce, tables: logs.map(({ producers }) => producers) };
}

test.each([
  [[1_000], 1_000, [1_000]],
  [[1_001], 1_000, [999]],
  [[2, 9, 5], 14, [2, 7, 5]],
  [[2, 9, 7], 12, [2, 5, 5]],
  [[2, 9, 7], 13, [2, 5, 6]],
  [[4, 9, 7], 6, [2, 2, 2]],
])("logs with %j producers and a limit of %i are levelled to %j", (counts, idsMax, left) => {
  const { budget, tables, enforce } = budgeted(counts);
  budget.idsMax = idsMax;
  enforce();
  const [before, after] = [counts, left].map((all) => all.reduce((sum, count) => sum + count));
  expect([tables.map(({ size }) => size), budget.ids, budget.forgotten]).toEqual([left, after, 5 + before! - after!]);
});

test.each([
  [
    [7, 9],
    [7, 9],
  ],
  [
    [6, 9, 8],
    [6, 0, 8],
  ],
  [
    [7, 9, 8],
    [7, 0, 0],
  ],
])("above 16 unpacked producers, the largest logs are packed until 14 are left: %j", (counts, left) => {
  const { tables, enforce } = budgeted(counts);
  enforce();
  expect(tables.map(({ packableCount }) => packableCount)).toEqual(left);
});

test("while open transactions exceed the limit, packing waits for an eighth of it in new producers", () => {
  const {
    tables: [table],
    enforce,
  } = budgeted([20], OPEN);
  const unpacked = [20, 21, 22, 23].map((id) => {
    table!.putNewest(entryOf(id));
    enforce();
    return table!.unpacked.length;
  });
  expect(unpacked).toEqual([20, 21, 22, 20]);
});
