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
