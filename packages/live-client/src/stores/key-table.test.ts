import { ref } from "@vue/reactivity";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { ConsumerRecord } from "../browser-types.ts";
import { KeyTable } from "./key-table.ts";

const recordOf = (key: number, value: number | null, partition = 0, timestampMs = 0) =>
  ({ key: `${key}`, value, text: value?.toString() ?? null, partition, timestampMs }) as ConsumerRecord<number>;
const range = (length: number) => Array.from({ length }, (_, at) => at);

test("CS2 CS8 every snapshot stays equal to a copy of a Map that got the same changes", async () => {
  const step = fc.record({ first: fc.nat(300), count: fc.nat(900), value: fc.option(fc.nat(9), { freq: 2 }) });
  const read = (map: ReadonlyMap<string, number>) =>
    JSON.stringify([map.size, [...map], range(1_200).map((key) => [map.has(`${key}`), map.get(`${key}`)])]);
  const property = fc.property(fc.array(step, { minLength: 6, maxLength: 12 }), (steps) => {
    const [table, model] = [new KeyTable<number>(50), new Map<string, number>()];
    const snapshots = steps.map(({ first, count, value }) => {
      const records = range(count).map((at) => recordOf(first + at, value));
      table.add(records);
      for (const { key } of records)
        if (value === null) model.delete(key!);
        else model.set(key!, value);
      return [table.values(), read(model)] as const;
    });
    for (const [values, expected] of snapshots) expect(read(values)).toBe(expected);
  });
  await fc.assert(property, { numRuns: 20 });
});

test("CS8 an update of a large table reads no other record, and gives a new Map", () => {
  let reads = 0;
  const table = new KeyTable<number>();
  table.add(range(10_001).map((key) => Object.defineProperty(recordOf(key, 0), "value", { get: () => ++reads })));
  const before = table.values();
  table.add([recordOf(7, 70)]);
  const after = table.values();
  expect([reads, after.get("7"), after === before, after === table.values()]).toEqual([0, 70, false, true]);
});

test("CS8 a view has a Map's methods, and changing it leaves the table alone", () => {
  const table = new KeyTable<number>(0);
  table.add([recordOf(1, 10), recordOf(2, 20)]);
  const values = table.values() as Map<string, number>;
  const visited: unknown[] = [];
  values.forEach((value, key) => visited.push([key, value]));
  expect(visited).toEqual([...new Map(values)]);
  expect([values instanceof Map, ...values.keys(), ...values.values()]).toEqual([true, "1", "2", 10, 20]);
  values.delete("1");
  table.add([recordOf(3, 30)]);
  expect([values.size, table.values().size]).toEqual([1, 3]);
});

test("an older record from another partition does not bring back a deleted key", () => {
  const table = new KeyTable<number>();
  table.add([recordOf(1, null, 1, 20), recordOf(1, 10, 0, 10)]);
  expect(table.values()).toEqual(new Map());
});

test.each([
  [0, 19, 2],
  [1, 19, 1],
  [1, 20, 1],
  [1, 21, 2],
])("after a record of partition 0 at 20 ms, one of partition %d at %d ms gives value %d", (partition, ms, value) => {
  const table = new KeyTable<number>();
  table.add([recordOf(7, 1, 0, 20), recordOf(7, 2, partition, ms), { ...recordOf(0, 0), key: null }]);
  expect(table.values()).toEqual(new Map([["7", value]]));
});

test("the tombstones of the last 10,000 deleted keys are remembered", () => {
  const table = new KeyTable<number>();
  const tombstones = range(10_002).map((key) => recordOf(key, null, 1, 20));
  table.add([...tombstones.toSpliced(6, 0, recordOf(5, 0, 1)), recordOf(0, 0), recordOf(1, 0)]);
  expect([...table.values().keys()]).toEqual(["5", "0"]);
});

test("only records below their own partition's log start expire (CS11)", () => {
  const table = new KeyTable<number>();
  table.add(range(4).map((offset) => ({ ...recordOf(offset, offset, offset % 2), offset })));
  for (const [logStart, hasExpired, left] of [
    [1, true, [1, 2, 3]],
    [2, false, [1, 2, 3]],
    [3, true, [1, 3]],
  ] as const) {
    table.setLogStart(0, logStart);
    table.setLogStart(1, 0);
    expect([table.dropExpired(), [...table.values().values()]]).toEqual([hasExpired, left]);
  }
});

test("a snapshot can be cloned up to the limit, or as a copy (CS8)", () => {
  const valuesOf = (size: number, isCopy?: boolean) => {
    const table = new KeyTable<number>(2);
    table.add(range(size).map((key) => recordOf(key, 0)));
    return table.values(isCopy);
  };
  expect([structuredClone(valuesOf(2)).size, structuredClone(valuesOf(3, true)).size]).toEqual([2, 3]);
  expect(() => structuredClone(valuesOf(3))).toThrow(DOMException);
  expect(valuesOf(3).constructor).toBe(Map);
});

test("a view works inside Vue's ref (CS8)", () => {
  const table = new KeyTable<number>();
  table.add(range(10_001).map((key) => recordOf(key, key)));
  const { values } = ref({ values: table.values() }).value;
  expect([values.get("7"), values.has("x"), values.size, [...values][1]]).toEqual([7, false, 10_001, ["1", 1]]);
});

test.each([0, 9])("pending values replace, delete and add keys, in a view above %d keys", (copiedKeysMax) => {
  const table = new KeyTable<number>(copiedKeysMax);
  table.add(range(3).map((key) => recordOf(key, key)));
  const values = table.values(false, new Map(Object.entries({ 0: 5, 1: undefined, 7: 0, 8: undefined, 9: 9 })));
  expect([...values].join(" ")).toBe("0,5 2,2 7,0 9,9");
  expect([values.size, values.get("0"), values.has("1"), values.has("7")]).toEqual([4, 5, false, true]);
  expect([...table.values().values()]).toEqual([0, 1, 2]);
});
