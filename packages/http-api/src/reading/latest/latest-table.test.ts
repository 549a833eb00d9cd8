import { seededRandom } from "@vitrine/core";
import type { LogRecord } from "@vitrine/kafka-client";
import { heldBytesOf } from "@vitrine/operations";
import { binaryStringOf } from "@vitrine/protocol";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { logRecord, positionsAt, type RecordSpec } from "../../../test/log-records.ts";
import { readRecord } from "../records/record-json.ts";
import { LatestTable } from "./latest-table.ts";

const FORM = { topic: { topicId: "abcdefgh" } };

function fetched(spec: RecordSpec): LogRecord<string> {
  const { key, value, ...rest } = logRecord(spec);
  return { ...rest, key: key && binaryStringOf(key), value: value && binaryStringOf(value) };
}

function finish<Result>(work: Generator<void, Result>): Result {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value;
}

test("LV7: keys are in the order of a Map that has followed the partition", () => {
  const [random, table, followed] = [seededRandom(1), new LatestTable(FORM), new Set<string>()];
  for (let offset = 0; offset < 2_000; offset++) {
    const key = `k${random.nextUint32() % 8}`;
    const value = random.nextUint32() % 4 === 0 ? null : Buffer.from("1");
    table.add(0, [fetched({ offset, timestampMs: offset, key, value })]);
    if (value === null) followed.delete(key);
    else followed.add(key);
    if (random.nextUint32() % 5 === 0) table.encode().next();
    if (random.nextUint32() % 15 > 0) continue;
    finish(table.encode());
    expect(finish(table.snapshot(new Map())).map((record) => record.key)).toEqual([...followed]);
  }
});

test("added records do not depend on their response, and replaced ones are not counted", () => {
  const response = Buffer.from("1234");
  const records = ["a", "b", "a", "é"].map((key, offset) =>
    fetched({ offset, key, value: `"ü${offset}"`, headers: { h: response.subarray(offset, offset + 1) } }),
  );
  const table = new LatestTable(FORM);
  table.add(4, records.slice(0, 3));
  table.add(7, records.slice(3));
  expect(table.addedBytes).toBe(records.slice(1).reduce((sum, record) => sum + heldBytesOf(record), 0));
  response.fill("0");
  finish(table.encode());
  expect(table.addedBytes).toBe(0);
  expect(finish(table.snapshot(new Map())).map(({ json }) => JSON.parse(json))).toMatchObject([
    { partition: 4, key: "a", value: "ü2", headers: [["h", "3"]] },
    { partition: 4, key: "b", value: "ü1", headers: [["h", "2"]] },
    { partition: 7, key: "é", value: "ü3", headers: [["h", "4"]] },
  ]);
});

test("a key's newest retained record wins, then the lowest partition, and all are counted (LV1)", async () => {
  const anyWrite = fc.record({
    partition: fc.nat(2),
    timestampMs: fc.nat(2),
    key: fc.constantFrom("a", "bb", null),
    value: fc.constantFrom("1", "22", null),
    isEncoded: fc.boolean(),
  });
  const property = fc.property(fc.array(anyWrite, { minLength: 6 }), fc.nat(5), (writes, logStart) => {
    const table = new LatestTable(FORM);
    const log = writes.map((write, offset) => ({ ...write, offset }));
    for (const write of log) {
      table.add(write.partition, [fetched(write)]);
      if (write.isEncoded) finish(table.encode());
    }
    finish(table.encode());
    const retained = log
      .filter(
        (one) =>
          one.key !== null &&
          one === log.findLast(({ key, partition }) => key === one.key && partition === one.partition),
      )
      .filter(({ partition, offset }) => partition > 0 || offset >= logStart)
      .toSorted((a, b) => b.timestampMs - a.timestampMs || a.partition - b.partition)
      .map((one) => ({
        key: one.key!,
        json:
          one.value === null
            ? ""
            : readRecord(
                { ...logRecord(one), version: `${one.partition}.${one.offset}.4.abcdef` },
                one.partition,
                "auto",
              ),
      }));
    const winners = ["a", "bb"].flatMap((key) => retained.find((one) => one.key === key)?.json || []);
    expect(
      finish(table.snapshot(positionsAt(logStart)))
        .map(({ json }) => json)
        .toSorted(),
    ).toEqual(winners.toSorted());
    finish(table.encode());
    expect(table.sizeBytes).toBe(retained.reduce((sum, { key, json }) => sum + 200 + key.length + json.length, 0));
  });
  await fc.assert(property, { numRuns: 200 });
});
