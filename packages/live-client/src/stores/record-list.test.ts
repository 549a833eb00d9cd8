import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { ConsumerRecord } from "../browser-types.ts";
import { RecordList } from "./record-list.ts";

const recordOf = (partition: number, offset: number, timestampMs: number) =>
  ({ topic: "t", partition, offset, timestampMs, value: timestampMs }) as ConsumerRecord<number>;

test("PC12 partitions that arrive one after another are merged by time", () => {
  const list = new RecordList<number>(4);
  list.start({ topic: "t", cursor: "0:0,1:0,2:0", hasEarlier: false });
  for (const partition of [2, 0, 1])
    list.add([0, 1, 2].map((offset) => recordOf(partition, offset, 3 * offset + partition)));
  expect([list.records.map(({ value }) => value), list.beginLoading()]).toEqual([[5, 6, 7, 8], [["t", "0:2,1:2,2:1"]]]);
});

test("PC12 with any timestamps, each partition is a gapless run that starts where earlier records end", async () => {
  const step = fc.record({
    partition: fc.nat(2),
    timestampMs: fc.nat(20),
    action: fc.constantFrom("add", "add", "load"),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: "max" }), fc.integer({ min: 1, max: 5 }), (steps, keep) => {
      const logs: ConsumerRecord<number>[][] = [[], [], []];
      const list = new RecordList<number>(keep);
      list.start({ topic: "t", cursor: "0:0,1:0,2:0", hasEarlier: false });
      let before: string | undefined;
      for (const { partition, timestampMs, action } of steps) {
        const log = logs[partition]!;
        if (action === "add") list.add([log[log.push(recordOf(partition, log.length, timestampMs)) - 1]!]);
        else if (before === undefined) before = list.hasEarlier ? list.beginLoading()[0]![1] : undefined;
        else {
          // A page with the last earlier record of each partition.
          const ends = before.split(",").map((position) => Number(position.split(":")[1]));
          const records = ends.flatMap((end, at) => logs[at]!.slice(Math.max(0, end - 1), end));
          const earlier = ends.some((end) => end > 1)
            ? ends.map((end, at) => `${at}:${Math.max(0, end - 1)}`).join()
            : null;
          list.addEarlier("t", { records, earlier });
          list.endLoading();
          before = undefined;
        }
        for (const [at, all] of logs.entries()) {
          const shown = list.records.filter((record) => record.partition === at);
          expect(shown).toEqual(all.slice(all.length - shown.length));
        }
        expect(list.hasEarlier).toBe(list.records.length < logs.flat().length);
      }
    }),
  );
});

/** Topics t and u, each with offsets 4 and 5 of two partitions. */
function filledList() {
  const list = new RecordList<number>(100);
  for (const topic of ["t", "u"]) {
    list.start({ topic, cursor: "0:4", hasEarlier: true });
    for (const partition of [0, 1]) list.add([4, 5].map((offset) => ({ ...recordOf(partition, offset, 0), topic })));
  }
  return list;
}

const contentOf = (list: RecordList<number>, topic = "t") => [
  list.records.flatMap((one) => (one.topic === topic ? `${one.partition}:${one.offset}` : [])).join(),
  new Map(list.beginLoading()).get(topic),
];
const truncation = (to: number) => ({ topic: "t", partition: 0, from: 6, to, reason: "truncated" });

test.each<[string, (list: RecordList<number>) => void, string, string | undefined]>([
  ["a truncation within the list", (list) => list.discard(truncation(5)), "0:4,1:4,1:5", "0:4,1:4"],
  ["a truncation before the list", (list) => list.discard(truncation(2)), "1:4,1:5", "0:2,1:4"],
  ["one deleted partition", (list) => list.forget("t", new Set([0])), "1:4,1:5", "1:4"],
  ["a deleted topic", (list) => list.forget("t", new Set([0, 1])), "", undefined],
  [
    "a later start",
    (list) => list.start({ topic: "t", cursor: "0:6", hasEarlier: false }),
    "0:4,0:5,1:4,1:5",
    "0:4,1:4",
  ],
  [
    "a page that completes a partition",
    (list) => list.addEarlier("t", { records: [], earlier: "1:3" }),
    "0:4,0:5,1:4,1:5",
    "0:0,1:3",
  ],
])("%s moves the end of the earlier records along, and leaves other topics alone", (_name, change, ...content) => {
  const list = filledList();
  change(list);
  expect([contentOf(list), contentOf(list, "u"), list.hasEarlier]).toEqual([content, contentOf(filledList()), true]);
});

test("a topic without records starts over only at the beginning of a log", () => {
  const list = filledList();
  for (const [cursor, hasEarlier, before] of [
    ["0:4", true, "0:4"],
    ["0:9", true, "0:4"],
    ["0:0", false, undefined],
  ] as const) {
    list.start({ topic: "v", cursor, hasEarlier });
    expect(contentOf(list, "v")).toEqual(["", before]);
  }
});

test.each([
  [null, "0:5,1:7,2:3"],
  ["0:1,1:2", "0:5,1:2,2:0"],
])("a first page with the earlier cursor %s is trimmed", (earlier, before) => {
  const list = new RecordList<number>(2);
  list.seed("t", {
    records: [recordOf(0, 4, 1), recordOf(1, 7, 2), recordOf(1, 8, 3)],
    cursor: "0:5,1:9,2:3",
    earlier,
  });
  expect(contentOf(list)).toEqual(["1:7,1:8", before]);
});

test("a loaded page raises the limit by its size, and a failed load restores it", () => {
  const list = new RecordList<number>(2);
  list.start({ topic: "t", cursor: "0:4", hasEarlier: true });
  list.addEarlier("t", { records: [recordOf(0, 3, 0)], earlier: "0:3" });
  list.beginLoading();
  list.add([4, 5, 6].map((offset) => recordOf(0, offset, 0)));
  list.endLoading();
  expect(contentOf(list)).toEqual(["0:4,0:5,0:6", "0:4"]);
});
