/** A SQL table with JSON keys in a JDBC sink with the default converters, and the advice that it gets (IO145b). */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import SqliteFile from "better-sqlite3";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";

const POLL = { timeout: 60_000, interval: 250 };

test("keys that keep their quotes are a problem, whose advice removes them", async () => {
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
  const config = {
    "connector.class": "JdbcSink",
    topics: "REVENUE",
    "connection.url": `sqlite:${path}`,
    "insert.mode": "upsert",
    "pk.mode": "record_key",
    "pk.fields": "REGION",
    "auto.create": "true",
  };
  await connect.create("copy", config);
  const rows = () => copy.prepare("SELECT REGION, TOTAL FROM REVENUE").raw().all();
  const evidence = async () => {
    const response = await cluster.fetch("/cluster/problems");
    const { problems } = (await response.json()) as { problems: { kind: string; evidence: string[] }[] };
    return problems.flatMap((one) => (one.kind === "connector-needs-action" ? one.evidence : [])).join();
  };
  await expect.poll(rows, POLL).toEqual([['"EU"', 3]]);
  await expect.poll(evidence, POLL).toContain("with their quotes");

  const settings = (await evidence()).matchAll(/([\w.]+)=([\w.]+)/g).map(([, name, value]) => [name!, value!] as const);
  await connect.request("PUT", "/connectors/copy/config", { ...config, ...Object.fromEntries(settings) });
  await connect.request("PUT", "/connectors/copy/stop");
  await connect.untilStates("copy", "STOPPED ");
  // Offsets can be reset only after every task has ended.
  await expect.poll(() => connect.request("DELETE", "/connectors/copy/offsets"), POLL).toMatchObject({ status: 200 });
  copy.exec("DELETE FROM REVENUE");
  await connect.request("PUT", "/connectors/copy/resume");
  await expect.poll(rows, POLL).toEqual([["EU", 3]]);
  await expect.poll(evidence, POLL).toBe("");
});
