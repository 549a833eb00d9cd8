import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import type { SinkRecord } from "@vitrine/connect/plugin";
import { UPSERT, event, movedFrom, movedTo, sinkTask, sqliteDatabase } from "../../../test/jdbc.ts";
import { UNAVAILABLE } from "../../unavailable-value.ts";
import { jdbcSink } from "./jdbc-sink.ts";

interface Delivery {
  readonly hasLsn: boolean;
  /** Only a single task holds a half back for its partner. */
  readonly maxTasks: number;
}

type Choose = (count: number) => number;

/** Each key has its own partition. */
function history(pick: Choose, { hasLsn }: Delivery) {
  const source = new Map<number, string>();
  const records: SinkRecord[] = [];
  for (let lsn = 1; lsn <= 24; lsn++) {
    const at = (partition: number) => ({ partition, offset: lsn, ...(hasLsn && { lsn }) });
    const [id, newId] = [pick(3), pick(3)];
    const old = source.get(id);
    if (old === undefined && source.size > 1) continue;
    const large = old === undefined || pick(3) === 0 ? `v${lsn}` : UNAVAILABLE;
    source.delete(id);
    if (old !== undefined && source.has(newId)) {
      records.push(event("d", id, {}, at(id)));
      continue;
    }
    const isMove = old !== undefined && newId !== id;
    source.set(isMove ? newId : id, large === UNAVAILABLE ? old! : large);
    const halves = [movedTo(id, newId, at(id)), movedFrom(id, newId, { large }, at(newId))];
    if (isMove) records.push(...(pick(2) === 0 ? halves : halves.toReversed()));
    else records.push(event("u", id, { large }, at(id)));
  }
  const queues = [...Map.groupBy(records, ({ partition }) => partition).values()];
  const arrived = records.map(() => {
    const open = queues.filter((queue) => queue.length > 0);
    return open[pick(open.length)]!.shift()!;
  });
  return { arrived, expected: [...source].map((row) => row.join("|")).toSorted() };
}

async function outcomes(delivery: Delivery, seeds: readonly number[]): Promise<string[]> {
  const db = await sqliteDatabase("CREATE TABLE t (id int PRIMARY KEY CHECK (id >= 0), large text)");
  const results: string[] = [];
  for (const seed of seeds) {
    const random = seededRandom(seed);
    const pick: Choose = (count) => randomBelow(random, count);
    const { arrived, expected } = history(pick, delivery);
    await db.run("DELETE FROM t");
    const sink = await sinkTask(jdbcSink, db.url, UPSERT, delivery.maxTasks);
    // Rolls its call back, so that the other records are written again.
    const invalid = () => event("c", -1, {}, { partition: 9, ...(delivery.hasLsn && { lsn: 99 }) });
    while (arrived.length > 0)
      await sink.put(...arrived.splice(0, 1 + pick(12)), ...(pick(3) === 0 ? [invalid()] : []));
    await sink.task.close!([0, 1, 2].map((partition) => ({ topic: "t", partition, deleted: true })));
    const rows = () => db.rows("SELECT * FROM t ORDER BY 1");
    const isExact = String(await rows()) === String(expected);
    const isReported = sink.rejected.some(({ partition }) => partition !== 9);
    results.push(`${isExact ? "exact" : "wrong"}, ${isReported ? "reported" : "silent"}`);
    // The fix that the error names: a snapshot.
    await sink.put(...expected.map((row) => row.split("|")).map(([id, large]) => event("r", +id!, { large: large! })));
    expect(await rows(), `seed ${seed}`).toEqual(expected);
    await sink.task.stop!();
  }
  return results;
}

const FIRST_SEEDS = Array.from({ length: 12 }, (_, seed) => seed);

test("a single task copies key changes exactly, however partitions lag (IO46)", async () => {
  const results = await outcomes({ hasLsn: true, maxTasks: 1 }, FIRST_SEEDS);
  expect(new Set(results)).toEqual(new Set(["exact, silent"]));
});

test.each([
  { hasLsn: true, maxTasks: 2 },
  { hasLsn: false, maxTasks: 1 },
])("a key change that cannot be paired is rejected, and never takes stale values: %o (IO46)", async (delivery) => {
  const results = await outcomes(delivery, [...FIRST_SEEDS, 33, 50, 74, 91, 97, 104, 122, 154, 176]);
  expect(results).toContain("wrong, reported");
  expect(results).not.toContain("wrong, silent");
});
