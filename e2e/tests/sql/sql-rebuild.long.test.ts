/** Two SQL servers rebuild a pipeline while its source changes and they are killed. The test's own record is right. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";
import { startSqlServer } from "../../fixtures/http/sql-server.ts";
import { followTable, sortedRows } from "../../fixtures/http/table-subscription.ts";

const POLL = { timeout: 120_000, interval: 10 };
const ACCOUNT_COUNT = 3_000;
/** More than one transaction of tombstones. */
const REGION_COUNT = 2_000;
const seed = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const random = seededRandom(seed);

const SUSPENDING = /TOTALS.*to delete obsolete rows/;
/** The progress at which a round kills, and how many of the two servers. */
const KILLS: readonly (readonly [progress: RegExp, servers: number])[] = [
  [/TOTALS.*/, 0],
  [/TOTALS.*/, 2],
  [/TOTALS.*% of its sources/, 1],
  [SUSPENDING, 2],
  [/TOTALS.*deleting \d/, 2],
  [/SIZES.*(?:reading|% of) its sources/, 2],
];

type Account = { readonly region: string; readonly balance: number };
type Range = readonly [from: number, to: number];

const totalsIn = ([from, to]: Range, more: string) =>
  `SELECT region, COUNT(*) AS n, SUM(balance) AS total${more} FROM accounts
   WHERE balance >= ${from} AND balance < ${to} GROUP BY region`;

function expectedOf(accounts: ReadonlyMap<string, Account>, [from, to]: Range) {
  const matching = accounts.values().filter(({ balance }) => balance >= from && balance < to);
  const totals = Array.from(
    Map.groupBy(matching, ({ region }) => region),
    ([region, all]) => [region, all.length, all.reduce((sum, { balance }) => sum + balance, 0)] as const,
  );
  const sizes = Array.from(
    Map.groupBy(totals, ([, n]) => n),
    ([n, all]) => [n, all.reduce((sum, [, , total]) => sum + total, 0)],
  );
  return { totals, sizes };
}

test(`XB10 a rebuild converges after a kill in each phase, seed ${seed}`, { timeout: 900_000 }, async () => {
  const cluster = await startCluster({ args: ["--brokers", "1"] });
  onTestFinished(() => cluster.stop());
  const directory = mkdtempSync(join(tmpdir(), "vitrine-sql-rebuild-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const args = ["--bootstrap-server", cluster.bootstrapServers, "--service-id", "rebuild", "--state-dir"];
  const start = (index: number) => startSqlServer([...args, join(directory, `${index}`)]);
  const servers = await Promise.all([0, 1].map(start));
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.kill()));
  });
  const sql = (script: string, index = 0) => runSql(cluster, script, `${servers[index]!.url}/sql?from=earliest`);
  const progressAt = async (index: number) => {
    const response = await post(cluster, `${servers[index]!.url}/ksql`, { ksql: "SHOW QUERIES;" });
    const [{ queries }] = (await response.json()) as [{ queries: { id: string; rebuild?: string }[] }];
    return queries.flatMap(({ id, rebuild }) => (rebuild === undefined ? [] : `${id} ${rebuild}`));
  };
  const progress = async () => (await Promise.all([0, 1].map(progressAt))).flat().join("\n");
  /** The phase before the first tombstone would otherwise be over too soon for a poll to see it. */
  const holdTombstoneProducer = async () => {
    const headers = { authorization: `Bearer ${cluster.ready.token}`, "content-type": "application/json" };
    const [queryId] = /CTAS_TOTALS_\d+/.exec(JSON.stringify(await sql("SHOW QUERIES")))!;
    const transactionalId = `_vitrine-sql-rebuild-rebuild-${queryId}`;
    const rule = { request: "InitProducerId", transactional_id: transactionalId, delay_ms: POLL.timeout };
    const response = await post(cluster, "/faults", rule, { headers });
    expect(response.ok, await response.text()).toBe(true);
    return () => cluster.fetch("/faults", { method: "DELETE", headers: { authorization: headers.authorization } });
  };
  const accounts = new Map<string, Account>();
  const change = async (count: number) => {
    const records = Array.from({ length: count }, () => {
      const key = `a${randomBelow(random, ACCOUNT_COUNT)}`;
      const account = { region: `r${randomBelow(random, REGION_COUNT)}`, balance: randomBelow(random, 100) };
      if (randomBelow(random, 10) > 0) accounts.set(key, account);
      else accounts.delete(key);
      return accounts.has(key) ? { key, value: account } : { key, tombstone: true };
    });
    const response = await post(cluster, "/topics/accounts/records", records);
    expect(response.ok, await response.text()).toBe(true);
  };
  const rowsOf = async (select: string, index: number) => sortedRows((await sql(select, index)).map(Object.values));

  let range: Range = [0, 50];
  await sql(
    `SET 'session.timeout.ms' = '6000';
     CREATE TABLE accounts (id STRING PRIMARY KEY, region STRING, balance INT)
       WITH (KAFKA_TOPIC = 'accounts', VALUE_FORMAT = 'JSON', PARTITIONS = 3);
     CREATE TABLE totals AS ${totalsIn(range, "")};
     CREATE TABLE sizes AS SELECT n, SUM(total) AS total FROM totals GROUP BY n;`,
  );
  await change(2 * ACCOUNT_COUNT);
  // The cluster's own SQL service is never killed, and reads the result topic as a sink does.
  await runSql(
    cluster,
    `CREATE TABLE copy (region STRING PRIMARY KEY, n INT, total INT) WITH (KAFKA_TOPIC = 'TOTALS', VALUE_FORMAT = 'JSON')`,
  );
  const untilSubscriberHas = await followTable(`${cluster.url}/sql/tables/COPY/changes`);
  await untilSubscriberHas(expectedOf(accounts, range).totals);

  for (const [round, [moment, killed]] of KILLS.entries()) {
    range = round % 2 === 0 ? [50 + randomBelow(random, 10), 100] : [0, 40 + randomBelow(random, 10)];
    const release = moment === SUSPENDING ? await holdTombstoneProducer() : null;
    await sql(`REBUILD totals AS ${totalsIn(range, round % 3 === 0 ? ", AVG(balance) AS mean" : "")}`, round % 2);
    const isBusy = round % 2 === 0;
    const changingProgress = async () => (isBusy && (await change(5)), progress());
    await expect.poll(changingProgress, POLL).toMatch(moment);
    await Promise.all(servers.slice(0, killed).map((server) => server.kill()));
    await release?.();
    if (isBusy) await change(100);
    for (let index = 0; index < killed; index++) servers[index] = await start(index);
    await expect.poll(changingProgress, { ...POLL, interval: 50 }).toBe("");
    const { totals, sizes } = expectedOf(accounts, range);
    for (const index of [0, 1])
      for (const [select, rows] of [
        ["SELECT region, n, total FROM totals", totals],
        ["SELECT n, total FROM sizes", sizes],
      ] as const) {
        // Without later changes, a result that is no longer marked as incomplete must be exact.
        if (isBusy)
          await expect.poll(() => rowsOf(select, index), { ...POLL, interval: 200 }).toEqual(sortedRows(rows));
        else expect(await rowsOf(select, index), `round ${round}`).toEqual(sortedRows(rows));
      }
    await untilSubscriberHas(totals);
  }
});
