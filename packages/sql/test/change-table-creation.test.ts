/** What CREATE TABLE with an ENVELOPE takes from the topic's events, and what it rejects (XD2, XD4). */
import { TYPE_HEADERS } from "@vitrine/core";
import { expect, test } from "vitest";
import type { TestValue } from "../../connect/test/one-broker.ts";
import { linesOf, startCluster, untilLines } from "./rebuild-harness.ts";

const TOPIC = "shop.public.orders";
const WITH = `WITH (KAFKA_TOPIC = '${TOPIC}', ENVELOPE = 'DEBEZIUM')`;

/** The key and the row have different types for `id`, which shows the header that a column's type came from. */
function event(id: number, column: string, sentMs: number, lsn: number): TestValue {
  return {
    key: JSON.stringify({ id }),
    value: { op: "c", after: { id, [column]: 10 * id }, source: { lsn }, ts_ms: sentMs },
    headers: [
      { key: TYPE_HEADERS.key, value: Buffer.from("id=int64") },
      { key: TYPE_HEADERS.value, value: Buffer.from(`id=int32&${column}=int32`) },
    ],
  };
}

async function startWith(events: readonly TestValue[]) {
  const started = await startCluster();
  await started.cluster.write(TOPIC, events);
  return started;
}

test.each([
  ["time", [event(1, "renamed", 9_000, 50), event(2, "former", 8_000, 60)]],
  ["position in the source's log", [event(1, "renamed", 9_000, 60), event(2, "former", 9_000, 50)]],
])("XD2 the columns are those of the newest event by %s, with the key's own type", async (_order, events) => {
  const { client } = await startWith(events);
  await client.run(`CREATE TABLE orders ${WITH}`);
  await untilLines(client, "SELECT id FROM orders", ["1", "2"]);
  const result = await client.query("SELECT * FROM orders");
  result.close();
  expect(result.columns.slice(0, 2)).toMatchObject([{ name: "ID", type: { kind: "BIGINT" } }, { name: "RENAMED" }]);
  expect(await linesOf(client, "SELECT renamed FROM orders WHERE id = 1")).toEqual(["10"]);
});

test.each<[string, string, TestValue[], string]>([
  ["another key", "(id INT, n INT PRIMARY KEY)", [event(1, "n", 9_000, 50)], "the key of the events is (id)"],
  ["no key column", "(n INT)", [event(1, "n", 9_000, 50)], "the key of the events is (id)"],
  ["events without a key", "", [{ value: { op: "c", after: { id: 1 } } }], `topic ${TOPIC} have no key`],
  ["plain records", "", [{ key: "{}", value: { id: 1 } }], `topic ${TOPIC} has no change events`],
])("XD2 a table with %s is rejected at its name", async (_case, columns, events, reason) => {
  const { client } = await startWith(events);
  await expect(client.run(`CREATE TABLE\n  orders ${columns} ${WITH}`)).rejects.toMatchObject({
    reason: expect.stringContaining(reason),
    at: { line: 2, column: 3 },
  });
  expect(await client.sourceNames()).toEqual([]);
});

test("XD4 a table reports events that were deleted before its creation, also after a replacement", async () => {
  const { client, admin } = await startWith([event(1, "n", 8_000, 50), event(2, "n", 9_000, 60)]);
  const deleteBefore = (offset: number) => admin.deleteRecords({ topic: TOPIC, partition: 0 }, offset);
  const lost = `Events of topic ${TOPIC} were deleted before they were read`;
  await deleteBefore(1);
  expect(await client.run(`CREATE TABLE orders ${WITH}`)).toMatchObject({ warnings: [expect.stringContaining(lost)] });
  await untilLines(client, "SELECT * FROM orders", ["2 20"]);

  await deleteBefore(2);
  expect(await client.run(`CREATE OR REPLACE TABLE orders ${WITH}`)).toMatchObject({
    warnings: [expect.stringContaining(`Topic ${TOPIC} no longer has an event`)],
  });
  const result = await client.query("SELECT * FROM orders");
  result.close();
  expect(result.upstream?.notice.message).toContain(lost);
});
