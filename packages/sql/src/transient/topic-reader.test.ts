/** What a push query reads and says about its input, on logs whose bounds all differ. */
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { createUnevenLogs, offsetAtTime, seededDraws } from "../../../connect/test/uneven-logs.ts";
import { planTransient } from "../planner/plan-query.ts";
import { catalog, parse } from "../planner/test-catalog.ts";
import { inputNotices } from "./input-notices.ts";
import { resultRowsOf } from "./result-rows.ts";
import { offsetsAtTime, TopicReader } from "./topic-reader.ts";

test("each partition is read from its own start, and the notice counts only the skipped topic", async () => {
  const node = await startBroker();
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const logs = await createUnevenLogs(node.engine, draws);
  const [orders, payments] = [logs.slice(0, 3), logs.slice(3)];
  const starts = [0, orders[1]!.start + 2, orders[2]!.end + 5];
  const reader = await TopicReader.open(node.engine, [
    { topic: "orders", from: "earliest", starts },
    { topic: "payments", from: "latest" },
  ]);
  onTestFinished(() => (reader.close(), node.stop()));
  const expected = [...orders[0]!.records, ...orders[1]!.records.slice(2)];
  const read = [];
  while (read.length < expected.length)
    for (const { input, records } of await reader.read(1_000))
      read.push(
        ...records.map(({ offset, value }) => ({ topic: input.topic, partition: input.partition, offset, value })),
      );
  expect(expected).toMatchObject(read.toSorted((a, b) => a.partition - b.partition));
  expect(reader.inputs).toMatchObject(
    logs.map(({ topic, partition, end }) => ({ topic, partition, endOffset: end, logEnd: end, position: end })),
  );

  const count = payments.flatMap(({ records }) => records).length;
  expect(inputNotices(reader.inputs, new Set(["payments"]), "hint")).toEqual([
    { reason: "started_at_latest", count, message: expect.stringContaining("at the end of payments, after") },
  ]);
  expect(inputNotices(reader.inputs.slice(2), new Set(), "hint")).toMatchObject([
    { message: expect.stringMatching(/^Topic orders has no committed records. Earlier records were deleted/) },
  ]);
  const { timestampMs } = draws.pick(expected);
  const found = await offsetsAtTime(node.engine, "orders", timestampMs);
  expect(orders.map(({ partition }) => found.get(partition)!.offset)).toEqual(
    orders.map((log) => offsetAtTime(log, timestampMs)),
  );
});

test("a tombstone has its key and window in their selected columns, and the same key text as its row", () => {
  const sql = `SELECT WINDOWEND, n, COUNT(*), u, WINDOWSTART FROM s WINDOW TUMBLING (SIZE 1 SECOND)
    GROUP BY u, n EMIT CHANGES`;
  const resultOf = resultRowsOf(planTransient(parse<"select">(sql).query, catalog));
  const key = { key: ["ann", 7], window: { startMs: 1_000, endMs: 2_000 } };
  expect([resultOf(key, [2_000, 7, 3, "ann", 1_000]), resultOf(key, null)]).toEqual([
    { values: [2_000, 7, 3, "ann", 1_000], key: '["ann",7,1000,2000]', isDeleted: false },
    { values: [2_000, 7, null, "ann", 1_000], key: '["ann",7,1000,2000]', isDeleted: true },
  ]);
});
