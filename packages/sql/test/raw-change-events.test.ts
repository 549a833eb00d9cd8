/** Reading change events without ENVELOPE gives the right result, or an error with the statement that does. */
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../connect/test/one-broker.ts";
import { startService, until } from "./service-harness.ts";

vi.setConfig({ testTimeout: 60_000 });

let cluster: OneBroker;
beforeAll(async () => {
  cluster = await startBroker({ "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" });
});
afterAll(() => cluster.stop());

const PLACED_US = Date.UTC(2026, 2, 1) * 1_000;

/** Order 1 is inserted with a total of 10, and then changed to 4 without its large note. */
async function writeEvents(topic: string): Promise<void> {
  const event = (op: string, at: number, after: object) => ({
    op,
    ts_ms: at,
    before: null,
    after,
    source: { lsn: at },
  });
  await cluster.write(topic, [
    { key: '{"id":1}', value: event("c", 1, { id: 1, total: 10, note: "long", placed: PLACED_US }) },
    {
      key: '{"id":1}',
      value: event("u", 2, { id: 1, total: 4, note: "__debezium_unavailable_value", placed: PLACED_US }),
    },
  ]);
}

test("XD15 a total over all versions of a row is rejected, unless the query means events", async () => {
  const { client } = startService(cluster.engine, "totals");
  await writeEvents("shop.public.orders");
  await client.run(`CREATE STREAM events (op STRING, after STRUCT<id INT, total INT, placed BIGINT>)
    WITH (KAFKA_TOPIC = 'shop.public.orders', FORMAT = 'JSON')`);
  const grouped = "SELECT after->id AS id, SUM(after->total) AS total FROM events GROUP BY after->id";
  for (const sql of [
    "SELECT SUM(after->total) FROM `shop.public.orders`",
    `${grouped} EMIT CHANGES`,
    `CREATE TABLE t AS ${grouped}`,
  ])
    expect(await client.failure(sql)).toMatch(/every version of a row.*CREATE TABLE ORDERS_ROWS WITH/);
  expect(await client.rows("SELECT SUM(after->total) FROM events WHERE op = 'c'")).toEqual([[10]]);
  expect(await client.rows("SELECT COUNT(*) FROM `shop.public.orders`")).toEqual([[2]]);
  expect(await client.failure("SELECT op FROM events WHERE after->placed > TIMESTAMP '2027-01-01'")).toContain(
    "whose unit is unknown",
  );
});

test("XD13 XD14 a table of rows needs ENVELOPE, and a placeholder is never a value", async () => {
  const { client } = startService(cluster.engine, "tables");
  await writeEvents("bills");
  const declare = (more: string) => `CREATE TABLE last (k STRUCT<id INT> PRIMARY KEY, after STRUCT<note STRING>${more})
    WITH (KAFKA_TOPIC = 'bills', FORMAT = 'JSON')`;
  expect(await client.failure(declare(""))).toContain("ENVELOPE = 'DEBEZIUM'");
  await client.run(declare(", op STRING"));
  await client.run("CREATE TABLE notes AS SELECT k, after->note AS note FROM last");
  for (const select of ["after->note FROM last", "after->note FROM `bills`", "note FROM notes"])
    await until(async () => expect(await client.failure(`SELECT ${select}`)).toMatch(/placeholder.*ENVELOPE/));
});

test("XF24 JSON with an embedded schema has the times and decimals that it names", async () => {
  const { client } = startService(cluster.engine, "embedded");
  const fields = [
    { field: "placed", type: "int64", name: "io.debezium.time.MicroTimestamp" },
    { field: "total", type: "bytes", name: "org.apache.kafka.connect.data.Decimal", parameters: { scale: "2" } },
  ];
  const schema = { type: "struct", fields: [{ field: "after", type: "struct", fields }] };
  const payload = { before: null, after: { placed: 5_000, total: "BOI=" }, op: "c" };
  await cluster.write("embedded", [{ value: { schema, payload } }]);
  const from = "FROM `embedded` WHERE payload->after->placed";
  const rows = await client.rows(`SELECT payload->after->total ${from} < TIMESTAMP '1970-01-01 00:00:01'`);
  expect(rows.map(String)).toEqual(["12.5"]);
  expect(await client.rows(`SELECT payload->after->placed ${from} = 5000`)).toEqual([[5_000]]);
  expect(await client.failure(`SELECT SUM(payload->after->total) ${from} IS NOT NULL`)).toContain("every version");
});
