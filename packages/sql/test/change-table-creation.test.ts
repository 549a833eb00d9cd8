/** What CREATE TABLE with an ENVELOPE takes from the topic's events, and what it rejects (XD2, XD4). */
import { TYPE_HEADERS } from "@vitrine/core";
import { expect, test } from "vitest";
import type { TestValue } from "../../connect/test/one-broker.ts";
import { linesOf, recordsOf, startCluster, untilLines, untilRebuilt } from "./rebuild-harness.ts";
import { startService, until } from "./service-harness.ts";

const TOPIC = "shop.public.orders";
const WITH = `WITH (KAFKA_TOPIC = '${TOPIC}', ENVELOPE = 'DEBEZIUM')`;

/** The key and the row have different types for `id`, which shows the header that a column's type came from. */
function event(id: number, column: string, sentMs: number, lsn: number): TestValue {
  return {
    key: JSON.stringify({ id }),
    value: { op: "c", after: { id, [column]: 10 * id }, source: { lsn, version: "1.0" }, ts_ms: sentMs },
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
  ["a column that the source lacks", "(id INT, m INT)", [event(1, "n", 9_000, 50)], "no field for column M"],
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
  await untilLines(client.accepting(), "SELECT * FROM orders", ["2 20"]);

  await deleteBefore(2);
  expect(await client.run(`CREATE OR REPLACE TABLE orders ${WITH}`)).toMatchObject({
    warnings: [expect.stringContaining(`Topic ${TOPIC} no longer has an event`)],
  });
  expect(await client.failure("SELECT * FROM orders")).toContain(lost);
});

test("XD3 events without a schema need a column list, and the encodings that their values do not show", async () => {
  const untyped = (id: number, more: object) => ({ key: `{"id":${id}}`, value: { op: "c", after: { id, ...more } } });
  const { client, cluster } = await startWith([untyped(1, { born: 43_286_400_000_000, total: "12.50" })]);
  const declare = (encoding: string) =>
    `CREATE OR REPLACE TABLE orders (id INT, born TIMESTAMP, total DECIMAL(8, 2)) ${WITH.replace(")", encoding)}`;
  expect(await client.failure(`CREATE TABLE orders ${WITH}`)).toContain("list the table's columns");
  expect(await client.failure(declare(")"))).toContain("ENCODING = 'BORN=micros'");
  expect(await client.failure(declare(", ENCODING = 'born=text')"))).toContain("millis, micros or nanos");
  expect(await client.failure(declare(", ENCODING = 'bron=micros')"))).toContain("list the table's columns");
  await client.run(declare(", ENCODING = 'born=micros')"));
  await untilLines(client, "SELECT * FROM orders", ["1 43286400000 12.5"]);

  await cluster.write(TOPIC, [untyped(2, { born: null, total: "1500" })]);
  await until(async () => expect(await client.failure("SELECT * FROM orders")).toContain("ENCODING = 'TOTAL="));
  await client.run(declare(", ENCODING = 'born=micros, total=text')"));
  await untilLines(client, "SELECT * FROM orders", ["1 43286400000 12.5", "2 null 1500"]);
});

test("XD12 a table of release 0.6.0 keeps its rules and its readers, also when replaced, until REBUILD", async () => {
  const { client, cluster, engine, admin } = await startWith([event(1, "n", 8_000, 50)]);
  await client.run(`CREATE TABLE orders ${WITH}; TERMINATE ALL`);
  const [{ value }] = (await recordsOf(engine, "_vitrine-sql-rebuild-commands")) as unknown as [{ value: Uint8Array }];
  const text = Buffer.from(value).toString().replaceAll("_vitrine-sql-rebuild-", "_vitrine-sql-stored-");
  const command = JSON.parse(text, (name, part: unknown) => {
    if (name === "plan") return { ...(part as object), version: 1 };
    if (name === "root") return { ...(part as object), revision: undefined };
    return ["isStandard", "isStrict", "isFromVitrine"].includes(name) ? undefined : part;
  }) as object;
  const name = "_vitrine-sql-stored-commands";
  await admin.createTopic({ name, partitions: 1, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  await cluster.write(name, [{ value: command }]);
  const stored = startService(engine, "stored").client;
  await cluster.write(TOPIC, [event(2, "m", 9_000, 60)]);
  await untilLines(stored, "SELECT * FROM orders", ["1 10", "2 null"]);
  await until(async () => {
    const result = await stored.query("SELECT * FROM orders");
    result.close();
    expect(result.upstream?.summary).toBe("earlier_release");
  });
  await stored.run(`CREATE OR REPLACE TABLE orders ${WITH}`);
  await untilLines(stored, "SELECT * FROM orders", ["1 10 null", "2 null 20"]);
  expect(JSON.stringify((await stored.queries())[0]!.notices)).toContain("run `REBUILD ORDERS;`");

  await stored.run("REBUILD orders");
  await untilRebuilt(stored);
  await untilLines(stored, "SELECT * FROM orders", ["1 null", "2 20"]);
  expect((await stored.queries())[0]!.notices).toEqual([]);
});
