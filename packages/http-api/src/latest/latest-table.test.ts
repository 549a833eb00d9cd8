import { seededRandom } from "@vitrine/core";
import type { LogRecord } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { LatestTable } from "./latest-table.ts";

function finish<Result>(work: Generator<void, Result>): Result {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value;
}

test("LV7: keys are in the order of a Map that has followed the partition", () => {
  const [random, table, followed] = [seededRandom(1), new LatestTable(), new Set<string>()];
  for (let offset = 0; offset < 2_000; offset++) {
    const key = `k${random.nextUint32() % 8}`;
    const value = random.nextUint32() % 4 === 0 ? null : Buffer.from("1");
    table.add(0, [{ offset, timestampMs: offset, key: Buffer.from(key), value, headers: [] } as unknown as LogRecord]);
    if (value === null) followed.delete(key);
    else followed.add(key);
    if (random.nextUint32() % 15 > 0) continue;
    finish(table.encode());
    expect(finish(table.snapshot(new Map())).map((record) => record.key)).toEqual([...followed]);
  }
});
