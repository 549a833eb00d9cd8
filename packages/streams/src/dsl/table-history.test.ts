/** Whole topologies as one task, as SQL's push queries run them. The model is the list of all versions of each row. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { addOperator, fallBackToLatestRow, readingTableFirst } from "../embedding/operators.ts";
import { SingleTask } from "../embedding/single-task.ts";
import { StreamsBuilder } from "./streams-builder.ts";

const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
const KEYS = ["a", "ab", "b", "c"];

interface Written {
  readonly key: string;
  readonly value: number | null;
  readonly timestampMs: number;
}

/** Each topic has two partitions, and a key stays in one. */
async function run(builder: StreamsBuilder, topics: Readonly<Record<string, readonly Written[]>>) {
  const node = await startBroker();
  const directory = mkdtempSync(join(tmpdir(), "streams-"));
  const task = new SingleTask(builder.build(), {
    config: { statestoreCacheMaxBytes: 1 << 20 },
    inputs: Object.keys(topics).map((topic) => ({ topic, partition: 0 })),
    statePath: join(directory, "state"),
    lag: () => 0,
    upstream: { plans: [], writtenTopics: [], engine: node.engine },
  });
  onTestFinished(async () => {
    task.close();
    rmSync(directory, { recursive: true });
    await node.stop();
  });
  for (const [topic, records] of Object.entries(topics))
    for (const [partition, own] of Map.groupBy(records, ({ key }) => key.length - 1)) {
      const added = own.map(({ value, ...record }, offset) => {
        return { ...record, value: value === null ? null : String(value), headers: [], offset };
      });
      task.input(topic, partition).add(added, added.length);
    }
  while (task.process(7) > 0 || !task.flush());
  return task;
}

test.each(["first", "latest"])("SM7 a record joins the row of its time, or else the %s", async (fallback) => {
  const versions = Array.from({ length: 40 }, (_, at): Written => {
    const isDeleted = at >= KEYS.length && draws.between(1, 4) === 1;
    return { key: KEYS[at] ?? draws.pick(KEYS), value: isDeleted ? null : 100 + at, timestampMs: 50 + 10 * at };
  });
  const events = Array.from({ length: 95 }, (_, at) => ({ key: draws.pick(KEYS), value: at, timestampMs: 5 * at }));
  const builder = new StreamsBuilder();
  const joined = builder.stream("events").leftJoin(builder.table("rows"), (event, row) => [event, row]);
  const results: unknown[][] = [];
  readingTableFirst(joined).foreach((_key, pair) => void results.push(pair));
  if (fallback === "latest") fallBackToLatestRow(joined);
  await run(builder, { events, rows: versions });
  expect(results).toEqual(
    events.map(({ key, value, timestampMs }) => {
      const own = versions.filter((version) => version.key === key);
      const row =
        own.findLast((version) => version.timestampMs <= timestampMs) ?? own.at(fallback === "first" ? 0 : -1)!;
      return [value, row.value];
    }),
  );
});

test("records pass internal topics in memory, and each operator counts its own", async () => {
  const events = Array.from({ length: 40 }, (_, at) => ({ key: draws.pick(KEYS), value: at, timestampMs: at }));
  const builder = new StreamsBuilder();
  const sums = new Map<string, number | null>();
  const rekeyed = addOperator<string, number, string>(
    builder.stream("events"),
    "rekey",
    "by remainder",
    (record, operator) =>
      record.value < 4 ? operator.drop("late") : operator.emit({ ...record, key: String(record.value % 3) }),
  );
  rekeyed
    .repartition()
    .groupByKey()
    .reduce((a, b) => a + b)
    .toStream()
    .repartition()
    .foreach((key, sum) => void sums.set(key, sum));
  const task = await run(builder, { events });
  const groups = Map.groupBy(events.slice(4), ({ value }) => String(value % 3));
  expect(sums).toEqual(
    new Map(Array.from(groups, ([key, own]) => [key, own.reduce((sum, { value }) => sum + value, 0)])),
  );
  const dropped = [
    { reason: "late", count: 4, last: expect.objectContaining({ partition: events[3]!.key.length - 1 }) },
  ];
  expect(task.metrics()).toContainEqual({ name: "rekey", processed: 40, forwarded: 36, dropped });
});
