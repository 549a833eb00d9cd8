/** Data of 0.4.0 to 0.7.0 (log format 4): two brokers after a shutdown or a kill, written by `stored-release.ts`. */
import Database from "better-sqlite3";
import { expect, test } from "vitest";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { eventuallyMatches } from "../../fixtures/http/queue-client.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { readStored } from "../../fixtures/storage/data-files.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";
import { archivedValue, COUNTS, insertClick, writeOrder } from "../../fixtures/storage/stored-release.ts";
import { itemsOf, logsOf } from "../../fixtures/workloads/replica-logs.ts";

const numbers = (length: number) => Array.from({ length }, (_, index) => String(index));

async function checkStoredState(cluster: RunningCluster): Promise<void> {
  await eventuallyMatches(() => valuesOf(cluster, "moved"), numbers(COUNTS.epochs));
  // Epoch 0 ended at offset 1.
  expect((await cluster.fetch("/topics/moved/records?cursor=0:1@0")).status).toBe(200);
  expect((await cluster.fetch("/topics/moved/records?cursor=0:2@0")).status).toBe(410);

  const retry = await writeOrder(cluster, 0);
  expect([retry.status, await retry.json()]).toMatchObject([200, { offsets: [{ first_offset: 0 }] }]);
  expect(await produce(cluster, "orders", "next")).toBe(COUNTS.producers);

  await eventuallyMatches(() => valuesOf(cluster, "prices"), ["null", "2"]);

  await runSql(cluster, insertClick(3));
  await untilRows(cluster, { "SELECT n FROM hours": ['{"N":3}'] });

  // Retention has run by now, and would have removed these records by their timestamps.
  expect(await valuesOf(cluster, "history")).toEqual(numbers(COUNTS.oldRecords));
}

async function checkArchive(cluster: RunningCluster): Promise<void> {
  const expected = [...Array.from({ length: COUNTS.files }, (_, index) => archivedValue(index)), "last"];
  for (const [offset, value] of expected.entries()) {
    const stored = await cluster.fetch(`/topics/archive/partitions/0/records/${offset}/value`);
    expect((await stored.text()) === value, `the value at offset ${offset}`).toBe(true);
  }
}

test("packed producers and epochs, arrival times and a windowed query of 0.4.0, stopped", () =>
  withStoredCluster("2027-01-01-stopped", "2027-01-01T18:10:08Z", checkStoredState));

test("the same and packed segments of 0.4.0, killed", () =>
  withStoredCluster("2027-01-01-killed", "2027-01-01T22:24:19Z", async (cluster) => {
    await checkStoredState(cluster);
    await checkArchive(cluster);
  }));

test("the same of 0.6.0, killed", () =>
  withStoredCluster("2027-01-05-killed", "2027-01-05T15:15:36Z", async (cluster) => {
    await checkStoredState(cluster);
    await checkArchive(cluster);
  }));

test("the same of 0.7.0, killed", () =>
  withStoredCluster("2027-01-10-killed", "2027-01-10T05:28:46Z", async (cluster) => {
    await checkStoredState(cluster);
    await checkArchive(cluster);
  }));

test("L138 the same of 0.5.0, killed, whose files have no table of leader writes", () =>
  withStoredCluster("2027-01-04-killed", "2027-01-04T10:54:57Z", async (cluster) => {
    await checkStoredState(cluster);
    await checkArchive(cluster);

    await produce(cluster, "prices", "3", "key=jam");
    expect(await cluster.json("/topics/prices/compact", { method: "POST" })).toMatchObject({ complete: true });
    expect(itemsOf((await logsOf(cluster, "prices")).replicas[0]!)).toEqual(["1 tea", "3 jam"]);

    // Without the table, a broker would still run, but could not report what it discards after a restart.
    const db = new Database(readStored(cluster.dataDir, 1, "orders")!.file, { readonly: true });
    try {
      const marked = db.prepare("SELECT topic_name FROM leader_writes JOIN partitions ON id = partition_id").pluck();
      await expect.poll(() => marked.all()).toContain("orders");
    } finally {
      db.close();
    }
  }));
