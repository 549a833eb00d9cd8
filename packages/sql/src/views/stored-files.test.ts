import { globSync } from "node:fs";
import Database from "better-sqlite3";
import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { startService, until } from "../../test/service-harness.ts";

const DAY_MS = 86_400_000;

test("windows that are expired in a file of 0.4.0 return (XV17)", async () => {
  const cluster = await startBroker({ "offsets.topic.num.partitions": "1" });
  onTestFinished(() => cluster.stop());
  const { client, service, stateDir } = startService(cluster.engine, "rollback");
  await client.run(`SET 'processing.guarantee' = 'at_least_once'; SET 'statestore.cache.max.bytes' = '0';
    CREATE STREAM s (k STRING KEY, v INT) WITH (KAFKA_TOPIC='s', VALUE_FORMAT='JSON', PARTITIONS=1, RETENTION_MS=-1);
    CREATE TABLE t AS SELECT k, COUNT(*) AS n FROM s WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY k;
    INSERT INTO s (ROWTIME, k, v) VALUES (0, 'a', 1), (${2 * DAY_MS}, 'a', 1)`);
  const total = "SELECT SUM(n) FROM t";
  await until(async () => expect(await client.rows(total)).toEqual([[2]]));
  await service.close();
  const file = new Database(globSync(`${stateDir}/**/views/*.sqlite`)[0]);
  // That release keeps the fields that it does not know.
  file.exec(`UPDATE state SET json = json_set(json, '$.expiredBeforeMs', ${DAY_MS})`).close();
  expect(await startService(cluster.engine, "rollback", { stateDir }).client.rows(total)).toEqual([[2]]);
}, 60_000);
