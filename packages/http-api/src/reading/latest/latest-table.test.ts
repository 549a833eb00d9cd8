import { seededRandom } from "@vitrine/core";
import type { LogRecord } from "@vitrine/kafka-client";
import { heldBytesOf } from "@vitrine/operations";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { logRecord, positionsAt } from "../../../test/log-records.ts";
import { readRecord } from "../records/record-json.ts";
import { LatestTable } from "./latest-table.ts";

const FORM = { topic: { topicId: "abcdefgh" } };

function finish<Result>(work: Generator<void, Result>): Result {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value;
}

test("LV7: keys are in the order of a Map that has followed the partition", () => {
  const [random, table, followed] = [seededRandom(1), new LatestTable(FORM), new Set<string>()];
  for (let offset = 0; offset < 2_000; offset++) {
    const key = `k${random.nextUint32() % 8}`;
    const value = random.nextUint32() % 4 === 0 ? null : Buffer.from("1");
    table.add(0, [{ offset, timestampMs: offset, key: Buffer.from(key), value, headers: [] } as unknown as LogRecord]);
    if (value === null) followed.delete(key);
    else followed.add(key);
    if (random.nextUint32() % 5 === 0) finish(table.detach());
    if (random.nextUint32() % 15 > 0) continue;
    finish(table.encode());
    expect(finish(table.snapshot(new Map())).map((record) => record.key)).toEqual([...followed]);
  }
});

test("detached records no longer depend on their response, and replaced ones are not counted", () => {
  const response = Buffer.from("a1b2a3c4");
  const records = [0, 1, 2, 3].map((offset) => ({
    ...logRecord({ offset, key: null, value: null }),
    key: response.subarray(2 * offset, 2 * offset + 1),
    value: response.subarray(2 * offset + 1, 2 * offset + 2),
  }));
  const table = new LatestTable(FORM);
  table.add(4, records.slice(0, 3));
  table.add(7, records.slice(3));
  expect(table.addedBytes()).toBe(3 * heldBytesOf(records[0]!));
  finish(table.detach());
  response.fill("0");
  finish(table.encode());
  expect(finish(table.snapshot(new Map())).map(({ json }) => JSON.parse(json))).toMatchObject([
    { partition: 4, key: "a", value: 3 },
    { partition: 4, key: "b", value: 2 },
    { partition: 7, key: "c", value: 4 },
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
      table.add(write.partition, [logRecord(write)]);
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
