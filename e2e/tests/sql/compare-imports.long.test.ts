/** SQL over an uploaded CSV file and over default CDC records, compared with DuckDB and PostgreSQL. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { findPython } from "../../references/clients/python.ts";
import { duckdbRows } from "../guides/duckdb.ts";

const POLL = { timeout: 60_000, interval: 500 };

let cluster: RunningCluster;

beforeAll(async () => void (cluster = await startCluster({ args: ["--brokers", "1"] })));
afterAll(() => cluster?.stop());

/** A notice or an error is a row too, so it fails the comparison. */
async function rowsOf(body: string): Promise<unknown[][]> {
  const text = await (await cluster.fetch("/sql?from=earliest", { method: "POST", body })).text();
  return text
    .trim()
    .split("\n")
    .map((line): unknown[] => Object.values(JSON.parse(line) as object));
}

describeWith(findPython(), "an uploaded CSV file", ({ program }) => {
  test("has DuckDB's results", async () => {
    const rows = Array.from({ length: 1_000 }, (_, n) => [
      n,
      String(n * 97).padStart(5, "0"),
      (((n * 7_919) % 700) / 4 - 20).toFixed(2),
      n % 3 === 0 ? "" : (n % 40).toFixed(n < 500 ? 1 : 0),
      (n / 1e7).toExponential(),
      n % 2 === 0 ? "True" : "False",
    ]);
    const body = ["id,zip,fare,tip,rate,paid", ...rows.map(String), ""].join("\r\n");
    const dir = mkdtempSync(join(tmpdir(), "vitrine-fares-"));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    writeFileSync(join(dir, "fares.csv"), body);
    const upload = { method: "POST", headers: { "content-type": "text/csv" }, body };
    await (await cluster.fetch("/topics/fares/records", upload)).text();
    for (const query of [
      "SELECT id, zip, fare, tip, rate, paid FROM fares ORDER BY fare, id",
      "SELECT MAX(fare), MIN(fare), SUM(fare), COUNT(tip), AVG(tip), MIN(zip) FROM fares WHERE paid AND fare > 9.5",
    ])
      expect(await rowsOf(query)).toEqual(duckdbRows(program, dir, query.replace("fares", "'fares.csv'")));
  });
});

withProgram("postgres", (program) => {
  test("XF20 default CDC records have PostgreSQL's results, declared or not", async () => {
    await using server = await startPostgres(program);
    await using stack = new AsyncDisposableStack();
    const client = new pg.Client({ host: "127.0.0.1", port: server.port, user: "vitrine", database: "postgres" });
    await client.connect();
    stack.defer(() => client.end());
    await client.query(`SET timezone = 'UTC';
      CREATE TABLE orders AS SELECT n AS id, n % 3 AS shop, (n * 7919 % 900000 / 100.0 - 500)::numeric(6, 2) AS total,
        NULLIF(round(n / 7.0, 5 - n / 100), 1) AS rate, date '1969-06-01' + n * 50 AS due,
        timestamp '1960-01-01' + n * interval '300 days 1.234567 seconds' AS created,
        timestamptz '2026-03-01' + n * interval '1 hour' AS paid, time '00:00' + n * interval '61 seconds' AS opens
      FROM generate_series(1, 500) n;
      ALTER TABLE orders ADD PRIMARY KEY (id)`);
    await new ConnectClient(cluster.ready.connect).create("shop", {
      "connector.class": "PostgresConnector",
      "database.hostname": "127.0.0.1",
      "database.port": String(server.port),
      "database.user": "vitrine",
      "database.dbname": "postgres",
      "topic.prefix": "shop",
    });
    const { rows: expected } = await client.query({
      rowMode: "array",
      text: `SELECT shop, SUM(total)::float8, SUM(rate)::float8, MIN(due)::text, MAX(opens)::text,
        to_char(MIN(created), $1), to_char(MAX(created), $1), to_char(MAX(paid), $1) FROM orders GROUP BY 1 ORDER BY 1`,
      values: ['YYYY-MM-DD"T"HH24:MI:SS.MS'],
    });
    const totals = (source: string) => `SELECT after->shop, SUM(after->total), SUM(after->rate), MIN(after->due),
      MAX(after->opens), MIN(after->created), MAX(after->created), MAX(CAST(after->paid AS TIMESTAMP))
      FROM ${source} WHERE op = 'r' GROUP BY after->shop`;
    await expect.poll(() => rowsOf(`${totals("`shop.public.orders`")} ORDER BY 1`), POLL).toEqual(expected);
    await rowsOf(`CREATE STREAM orders (op STRING, after STRUCT<shop INT, total DECIMAL(6, 2), rate DECIMAL(9, 5), due DATE,
        opens TIME, created TIMESTAMP, paid TIMESTAMP>) WITH (KAFKA_TOPIC = 'shop.public.orders', VALUE_FORMAT = 'JSON');
      CREATE TABLE totals AS ${totals("orders")}`);
    await expect.poll(() => rowsOf("SELECT * FROM totals ORDER BY 1"), POLL).toEqual(expected);
  });
});
