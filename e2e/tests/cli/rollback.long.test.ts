/** What the manual promises of a rollback: the previous release continues on the data that this one has used. */
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterReleases, ReadReply } from "@vitrine/api";
import { PREVIOUS_RELEASE, VERSION } from "@vitrine/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { RollingHosts, SLOWLY } from "../../fixtures/cluster/rolling-hosts.ts";
import { createTopic, json, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";
import { succeed } from "../../fixtures/storage/stored-release.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

vi.setConfig({ testTimeout: 900_000 });
const CLICKS =
  "CREATE STREAM clicks (page STRING KEY, id INT) WITH (KAFKA_TOPIC='clicks', FORMAT='JSON', PARTITIONS=1);";
const countAs = (table: string) => `CREATE TABLE ${table} AS SELECT page, COUNT(*) n FROM clicks GROUP BY page;`;
const click = (id: number) => `INSERT INTO clicks (page, id) VALUES ('home', ${id});`;
const countOf = (table: string, count: number) => ({ [`SELECT n FROM ${table}`]: [`{"N":${count}}`] });
const queriesOf = async (cluster: RunningCluster) =>
  (await runSql(cluster, "SHOW QUERIES;"))[0]!["queries"] as object[];

/** `run` starts a release on the same data directory each time, and stops it afterwards. */
function dataDirectory(brokers: number) {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-rollback-"));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true, maxRetries: 20 }));
  const options = { dataDir: join(dir, "data"), args: ["--brokers", String(brokers)], readyTimeoutMs: 180_000 };
  const run = async (entry: string, steps: (cluster: RunningCluster) => Promise<unknown>) => {
    await using cluster = await startCluster({ ...options, entry });
    await steps(cluster);
  };
  return { dir, run };
}

/** Checks what the earlier rounds have left in each service, and adds to it. */
async function continueRound(cluster: RunningCluster, round: number, file: string): Promise<void> {
  const all = Array.from({ length: round + 1 }, (_, index) => `round ${index}`);
  expect(await produce(cluster, "orders", all.at(-1)!)).toBe(round);
  await eventuallyMatches(() => valuesOf(cluster, "orders"), all);

  const committed = { offsets: { orders: { 0: round } } };
  if (round > 0) await eventuallyMatches(() => cluster.json("/groups/billing/offsets"), committed);
  await succeed(cluster.fetch("/groups/billing/offsets", json("PUT", { orders: { 0: round + 1 } })));

  const queue = new QueueClient(cluster, "orders");
  const jobs = await queue.take(1, { max: 10 });
  expect(jobs).toMatchObject([{ offset: round }]);
  await queue.acceptAll(jobs);

  const subjects = `${cluster.ready.schema_registry}/subjects`;
  const schema = JSON.stringify({ type: "fixed", name: "Id", size: round + 1 });
  const registered = await cluster.json(`${subjects}/round-${round}/versions`, json("POST", { schema }));
  expect(registered).toMatchObject({ id: round + 1 });
  expect(await cluster.json(subjects)).toHaveLength(round + 1);

  appendFileSync(file, `${all.at(-1)}\n`);
  await eventuallyMatches(() => valuesOf(cluster, "lines"), all);

  await runSql(cluster, click(round));
  await untilRows(cluster, countOf("totals", round + 1));
}

describeWith(earlierRelease(PREVIOUS_RELEASE), `a rollback to ${PREVIOUS_RELEASE}`, ({ entry: earlier }) => {
  test("with a full stop keeps records, offsets, jobs, schemas, connectors and queries", async () => {
    const { dir, run } = dataDirectory(3);
    const [current, file] = [await vitrineEntry(), join(dir, "lines.txt")];
    await run(earlier, async (cluster) => {
      for (const topic of ["orders", "lines"]) await createTopic(cluster, topic);
      await new QueueClient(cluster, "orders").create();
      appendFileSync(file, "");
      const converter = "org.apache.kafka.connect.storage.StringConverter";
      const config = { "connector.class": "FileStreamSource", file, topic: "lines", "value.converter": converter };
      await succeed(cluster.fetch(`${cluster.ready.connect}/connectors/lines/config`, json("PUT", config)));
      await runSql(cluster, CLICKS + countAs("totals"));
      await continueRound(cluster, 0, file);
    });
    await run(current, async (cluster) => {
      await continueRound(cluster, 1, file);
      await createTopic(cluster, "prices", { config: { "cleanup.policy": "compact" } });
      for (const price of ["1", "2"]) await produce(cluster, "prices", price, "key=tea");
      expect(await cluster.json("/topics/prices/compact", { method: "POST" })).toMatchObject({ complete: true });
    });
    for (const [round, entry] of [[2, earlier] as const, [3, current] as const])
      await run(entry, async (cluster) => {
        await continueRound(cluster, round, file);
        expect(await valuesOf(cluster, "prices")).toEqual(["2"]);
      });
  });

  test("leaves SQL read-only after a new query, even a dropped one", async () => {
    const { run } = dataDirectory(1);
    const current = await vitrineEntry();
    await run(earlier, (cluster) => runSql(cluster, CLICKS + countAs("totals") + click(0)));
    await run(current, async (cluster) => {
      const halves = "CREATE STREAM halves AS SELECT page, ROUND(id / 2.0) half FROM clicks;";
      await runSql(cluster, `${halves} DROP STREAM halves; ${countAs("later")}`);
      await untilRows(cluster, { ...countOf("totals", 1), ...countOf("later", 1) });
    });
    await run(earlier, async (cluster) => {
      await runSql(cluster, click(1));
      await untilRows(cluster, countOf("totals", 2));
      expect(await (await post(cluster, "/sql", countAs("another"))).text()).toContain("this SQL server is read-only");
      expect(await queriesOf(cluster)).toMatchObject([{ sinks: ["TOTALS"] }]);
    });
    await run(current, async (cluster) => {
      await untilRows(cluster, { ...countOf("totals", 2), ...countOf("later", 2) });
      await runSql(cluster, countAs("another"));
    });
  });

  test("lacks a table with an ENVELOPE, which continues after the next upgrade", async () => {
    const { run } = dataDirectory(1);
    const current = await vitrineEntry();
    const insert = (cluster: RunningCluster, id: number) => {
      const value = { op: "c", after: { id }, source: { lsn: id }, ts_ms: Date.now() };
      return succeed(cluster.fetch("/topics/events/records", json("POST", { key: JSON.stringify({ id }), value })));
    };
    const rows = (count: number) => ({ "SELECT COUNT(*) n FROM mirror": [`{"N":${count}}`] });
    await run(earlier, (cluster) => createTopic(cluster, "events"));
    await run(current, async (cluster) => {
      await insert(cluster, 1);
      await runSql(
        cluster,
        "CREATE TABLE mirror (id BIGINT PRIMARY KEY) WITH (KAFKA_TOPIC='events', ENVELOPE='DEBEZIUM');",
      );
      await untilRows(cluster, rows(1));
    });
    await run(earlier, async (cluster) => {
      await insert(cluster, 2);
      expect(await queriesOf(cluster)).toEqual([]);
    });
    await run(current, (cluster) => untilRows(cluster, rows(2)));
  });

  test.skipIf(process.platform !== "linux")("of one host at a time keeps every acknowledged record", async () => {
    await using cluster = new RollingHosts();
    await cluster.open(earlier);
    await cluster.json("PUT", "/topics/orders", { partitions: 3, replication: 3 });
    const written: string[] = [];
    const write = async (host: string) => {
      for (const partition of [0, 1, 2]) {
        const value = `order ${written.length}`;
        await cluster.json("POST", "/topics/orders/records", { partition, value }, host);
        written.push(value);
      }
    };
    const releases = async () => {
      const { processes } = await cluster.json<ClusterReleases>("GET", "/cluster/releases");
      return processes.filter(({ role }) => role === "broker").map(({ release }) => release);
    };
    for (const [entry, release] of [[await vitrineEntry(), VERSION] as const, [earlier, PREVIOUS_RELEASE] as const]) {
      for (const [index, host] of cluster.hosts.entries()) {
        await cluster.command(host, "down");
        await write(cluster.hosts[(index + 1) % cluster.hosts.length]!);
        cluster.spawn(process.execPath, [entry, "host", join(cluster.dir, host)]);
        await cluster.wait();
        await write(host);
      }
      await expect.poll(releases, { timeout: SLOWLY.timeoutMs }).toEqual(cluster.hosts.map(() => release));
    }
    const { records } = await cluster.json<ReadReply>("GET", "/topics/orders/records?offset=earliest&limit=1000");
    expect(records.map(({ value }) => String(value)).toSorted()).toEqual(written.toSorted());
  });
});
