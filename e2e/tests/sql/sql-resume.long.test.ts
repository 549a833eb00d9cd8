/** Under `vitrine up`, persistent queries resume after a crash and a restart. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";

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
