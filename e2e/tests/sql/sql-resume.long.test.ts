/** Under `vitrine up`, persistent queries resume after a crash, a restart and an upgrade. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { insertOrder, insertShipment, untilRows } from "../../fixtures/storage/stored-queries.ts";

const STORED_AT = "2026-12-26T18:00:00Z";

test("a query resumes without a request after kill -9 of the SQL process, and after a restart", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-sql-resume-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));
  const options = { dataDir, args: ["--brokers", "1"] };
  /** Uses only the topic routes, because a request to SQL would start the service. */
  const click = async (cluster: RunningCluster, counts: readonly number[]) => {
    expect((await post(cluster, "/topics/clicks/values?key=home", { page: "home" })).status).toBeLessThan(300);
    const updates = await waitFor(
      async () => {
        const { records } = await cluster.json<{ records: unknown[] }>("/topics/VIEWS/records?isolation=committed");
        return records.length >= counts.length ? records : null;
      },
      { what: `the counts ${counts.join()}`, everyMs: 100 },
    );
    expect(updates).toMatchObject(counts.map((count) => ({ key: "home", value: { N: count } })));
  };
  {
    await using cluster = await startCluster(options);
    await runSql(
      cluster,
      `SET 'processing.guarantee' = 'exactly_once_v2';
       CREATE STREAM clicks (page STRING) WITH (KAFKA_TOPIC = 'clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
       CREATE TABLE views AS SELECT page, COUNT(*) AS n FROM clicks GROUP BY page`,
    );
    await click(cluster, [1]);
    process.kill(childrenOf(cluster.ready.pid).find(({ command }) => command.includes("sql-main"))!.pid, "SIGKILL");
    await click(cluster, [1, 2]);
  }
  await using restarted = await startCluster(options);
  await click(restarted, [1, 2, 3]);
});

/** Each result depends on stored state and on new input. */
async function checkStoredQueries(cluster: RunningCluster): Promise<void> {
  await runSql(
    cluster,
    `${insertOrder(3, "'tea', 2, 1.01, 3.0")}
     ${insertShipment(2, "sea")}
     INSERT INTO makers VALUES ('Zoë', 'Łódź');
     INSERT INTO items VALUES ('tea', 'Zoë', 7);`,
  );
  await untilRows(cluster, {
    "SELECT n, units, price, mean, deviation, low, high FROM totals": [
      '{"N":3,"UNITS":9007199254740997,"PRICE":12345678901234569.00,"MEAN":3.0,"DEVIATION":2.0,"LOW":0.10,' +
        '"HIGH":9007199254740993}',
    ],
    "SELECT first_id, last_ids, heaviest, ids, sizes, kinds, histogram FROM totals": [
      '{"FIRST_ID":1,"LAST_IDS":[2,3],"HEAVIEST":[5.0,3.0],"IDS":[1,2,3],"SIZES":[9007199254740993,2],"KINDS":2,' +
        '"HISTOGRAM":{"tea":3}}',
    ],
    "SELECT item, n FROM hours": ['{"ITEM":"tea","N":3}'],
    "SELECT WINDOWEND - WINDOWSTART AS ms, n FROM visits": ['{"MS":2000,"N":3}'],
    "SELECT price, carrier FROM shipped WHERE carrier = 'post'": ['{"PRICE":12345678901234567.89,"CARRIER":"post"}'],
    "SELECT price FROM shipped WHERE carrier = 'sea'": ['{"PRICE":0.10}'],
    "SELECT price FROM shipped WHERE carrier = 'air'": ['{"PRICE":1.01}'],
    "SELECT * FROM origins ORDER BY item": [
      '{"ITEM":"jam","STOCK":5,"CITY":"Łódź"}',
      '{"ITEM":"tea","STOCK":7,"CITY":"Łódź"}',
    ],
    "SELECT * FROM stocks": ['{"MAKER":"Zoë","STOCK":12}'],
  });
}

test.concurrent("the queries of 2026-12-26 continue from their local state", () =>
  withStoredCluster("2026-12-26-sql", STORED_AT, checkStoredQueries));

test.concurrent("the queries of 2026-12-26 continue from their changelogs", () =>
  withStoredCluster("2026-12-26-sql", STORED_AT, checkStoredQueries, (dataDir) =>
    rmSync(join(dataDir, "sql-state"), { recursive: true }),
  ));
