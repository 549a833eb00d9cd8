/** Windowed SQL tables → the JDBC sink with the default converters → PostgreSQL, which also computes the reference. */
import pg from "pg";
import { expect, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";

const HOUR_MS = 3_600_000;
const MINUTE = "date_trunc('minute', at), date_trunc('minute', at) + '1 minute'";
const TUMBLING = "TUMBLING (SIZE 1 MINUTE)";
/** The name, the formats, the key, the window, and its bounds in PostgreSQL. */
const TABLES = [
  ["by_text", "KEY_FORMAT='KAFKA'", "city", TUMBLING, MINUTE],
  ["by_number", "KEY_FORMAT='KAFKA'", "shop", TUMBLING, MINUTE],
  ["by_both", "KEY_FORMAT='AVRO'", "city, shop", TUMBLING, MINUTE],
  ["sessions", "KEY_FORMAT='JSON'", "city", "SESSION (10 MINUTES)", "min(at), max(at)"],
] as const;

withProgram("postgres", (program) => {
  test("IO145 XT30 each window becomes one row, with its key columns and bounds", async () => {
    await using server = await startPostgres(program);
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    await using stack = new AsyncDisposableStack();
    const url = `postgresql://vitrine@127.0.0.1:${server.port}/postgres`;
    const client = stack.adopt(new pg.Client(url), (one) => one.end());
    await client.connect();
    const post = async (path: string, init: RequestInit) => {
      const response = await cluster.fetch(path, init);
      expect(response.ok, await response.text()).toBe(true);
    };
    const sql = (body: string) => post("/sql", { method: "POST", body });
    const rows = async (text: string) =>
      (await client.query({ text: `${text} ORDER BY 1, 2, 3`, rowMode: "array" })).rows;

    await createTopic(cluster, "sales", { partitions: 1, replication: 1 });
    await sql(`CREATE STREAM sales (city STRING, shop INT, price DECIMAL(12,2), ms BIGINT)
      WITH (KAFKA_TOPIC='sales', VALUE_FORMAT='JSON', TIMESTAMP='ms');`);
    for (const [name, formats, key, window] of TABLES)
      await sql(`CREATE TABLE ${name} WITH (${formats}) AS
        SELECT ${key}, COUNT(*) AS n, SUM(price) AS total, FROM_UNIXTIME(MAX(ms)) AS latest
        FROM sales WINDOW ${window} GROUP BY ${key};`);
    const connect = new ConnectClient(cluster.ready.connect);
    const sink = { "connector.class": "JdbcSink", "connection.url": url };
    const keyless = { topics: "BY_TEXT", "table.name.format": "changes", "insert.mode": "insert" };
    await connect.create("changes", { ...sink, ...keyless });
    await connect.create("rows", {
      ...sink,
      topics: TABLES.map(([name]) => name.toUpperCase()).join(),
      "quote.sql.identifiers": "never",
    });
    await client.query(`CREATE TABLE sales (city text, shop bigint, price numeric, ms bigint)`);
    const source = "(SELECT *, 'epoch'::timestamp + ms * '1 ms'::interval AS at FROM sales) timed";
    const poll = (text: string) => expect.poll(() => rows(text), { timeout: 90_000, interval: 250 });

    // The second round updates windows and replaces sessions.
    const startMs = Date.now() - HOUR_MS;
    for (const round of [0, 1]) {
      const sales = Array.from({ length: 100 }, (_, n) => ({
        city: ["Köln", '{"a":1}', ""][n % 3],
        shop: (n % 4) - 1,
        price: (n * 37) / 100,
        ms: startMs + (round * 100 + n) * 1_700,
      }));
      await post(
        "/topics/sales/records",
        json(
          "POST",
          sales.map((value) => ({ value })),
        ),
      );
      await client.query("INSERT INTO sales SELECT * FROM json_populate_recordset(NULL::sales, $1)", [
        JSON.stringify(sales),
      ]);
      for (const [name, , key, window, bounds] of TABLES)
        await poll(`SELECT ${key}, windowstart, windowend, n, trim_scale(total), latest FROM ${name}`).toEqual(
          await rows(`SELECT ${key}, ${bounds}, count(*), trim_scale(sum(price)), max(at) FROM ${source}
            GROUP BY ${key}${window === TUMBLING ? `, ${bounds}` : ""}`),
        );
    }
    await poll(`SELECT "CITY", "WINDOWSTART", max("N") FROM changes GROUP BY 1, 2`).toEqual(
      await rows("SELECT city, windowstart, n FROM by_text"),
    );
  });
});
