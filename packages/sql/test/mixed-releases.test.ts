import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../connect/test/one-broker.ts";
import { readReleases } from "@vitrine/kafka-client";
import { CommandLog } from "../src/server/command-log.ts";
import { startService } from "./service-harness.ts";

test("XC26 statements store what 0.6.0 would until its last server disconnects", { timeout: 60_000 }, async () => {
  const cluster = await startBroker({ "offsets.topic.num.partitions": "1" });
  onTestFinished(() => cluster.stop());
  const { engine } = cluster;
  const { client } = startService(engine, "mixed");
  const log = new CommandLog(engine, "_vitrine-sql-mixed-commands", new AbortController().signal, () => undefined);
  const run = async (sql: string) => {
    const result = await client.run(sql);
    await log.sync();
    const query = [...log.state.queries.values()].at(-1)?.definition;
    return { warnings: result.warnings.join(), version: query?.plan.version, defaulted: query?.defaulted };
  };
  const windows = (name: string) =>
    `CREATE TABLE ${name} AS SELECT k, COUNT(*) AS n FROM clicks WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY k`;
  await client.run(`SET 'processing.guarantee' = 'at_least_once';
    CREATE STREAM clicks (k STRING KEY, n INT) WITH (KAFKA_TOPIC = 'clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 1)`);

  const disconnect = await cluster.connectAs("vitrine-sql", "0.6.0");
  expect(await run(windows("b"))).toEqual({
    warnings: expect.stringContaining("REBUILD B;"),
    version: 4,
    defaulted: ["max.timestamp.ahead.ms"],
  });

  disconnect();
  expect(await run(windows("b").replace("CREATE", "CREATE OR REPLACE"))).toMatchObject({ version: 4 });
  // A server that is too old is rejected, so it holds nothing back.
  await cluster.connectAs("vitrine-sql", "0.5.0");
  expect(await run(windows("c"))).toMatchObject({ version: 5 });
});

test("XC26 a client without CLUSTER_ACTION cannot pass for an older server", async () => {
  const cluster = await startBroker({
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  });
  onTestFinished(() => cluster.stop());
  await cluster.connectAs("vitrine-sql", "0.6.0");
  expect(await readReleases(cluster.engine)).toMatchObject({ level: 1, mixed: false, processes: [{ role: "broker" }] });
});
