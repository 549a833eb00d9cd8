/** A SQL table with JSON keys in a JDBC sink with the default converters (IO42a, IO145b). */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import SqliteFile from "better-sqlite3";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";

const POLL = { timeout: 60_000, interval: 250 };

test("the sink asks for the key column, and then stores one row per key, without quotes", async () => {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-sql-export-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "copy.db");
  const copy = new SqliteFile(path);
  onTestFinished(() => void copy.close());
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  await runSql(
    cluster,
    `CREATE STREAM sales (region STRING, total INT) WITH (KAFKA_TOPIC = 'sales', FORMAT = 'JSON', PARTITIONS = 1);
     CREATE TABLE revenue AS SELECT region, SUM(total) AS total FROM sales GROUP BY region;
     INSERT INTO sales VALUES ('EU', 1), ('EU', 2);`,
  );
  const connect = new ConnectClient(cluster.ready.connect);
  const config = { "connector.class": "JdbcSink", topics: "REVENUE", "connection.url": `sqlite:${path}` };
  await connect.create("copy", config);
  const status = async () => JSON.stringify((await connect.request("GET", "/connectors/copy/status")).body);
  await expect.poll(status, POLL).toContain("name the key's columns in pk.fields");

  await connect.request("PUT", "/connectors/copy/config", { ...config, "pk.fields": "REGION" });
  const rows = () => copy.prepare("SELECT REGION, TOTAL FROM REVENUE").raw().all();
  await expect.poll(rows, POLL).toEqual([["EU", 3]]);
  await runSql(cluster, "INSERT INTO sales VALUES ('EU', 4);");
  await expect.poll(rows, POLL).toEqual([["EU", 7]]);
});
