/** Data of release 0.4.0 (log format 4): two brokers after a shutdown or a kill, written by `stored-release.ts`. */
import { expect, test } from "vitest";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { eventuallyMatches } from "../../fixtures/http/queue-client.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";
import { archivedValue, COUNTS, insertClick, writeOrder } from "../../fixtures/storage/stored-release.ts";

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

test("packed producers and epochs, arrival times and a windowed query of 0.4.0, stopped", () =>
  withStoredCluster("2027-01-01-stopped", "2027-01-01T18:10:08Z", checkStoredState));

test("the same and packed segments of 0.4.0, killed", () =>
  withStoredCluster("2027-01-01-killed", "2027-01-01T22:24:19Z", async (cluster) => {
    await checkStoredState(cluster);
    const expected = [...Array.from({ length: COUNTS.files }, (_, index) => archivedValue(index)), "last"];
    for (const [offset, value] of expected.entries()) {
      const stored = await cluster.fetch(`/topics/archive/partitions/0/records/${offset}/value`);
      expect((await stored.text()) === value, `the value at offset ${offset}`).toBe(true);
    }
  }));
