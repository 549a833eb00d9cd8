/**
 * Data of commit db3b81ba, which has log format 3 but records no owners and does not mark its backups. The archives
 * have the same topics: one broker after a clean shutdown, with a SQL query that uses watermarks; three brokers after
 * `kill -9`; and a backup of those three. The archive of 2026-12-31 is from release 0.3.0 (208aec1d). It also has an
 * aborted transaction, and its orders were written with `Idempotency-Key`s.
 */
import { readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { eventuallyMatches } from "../../fixtures/http/queue-client.ts";
import { runSql } from "../../fixtures/http/sql-client.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";

const STORED_AT = "2026-12-30T00:08:41Z";
const RESTORED = "Restored from a backup";

async function expectWhole(cluster: RunningCluster): Promise<void> {
  const expectValues = (topic: string, partition: number, values: readonly string[]) =>
    eventuallyMatches(() => valuesOf(cluster, topic, partition), values);
  for (const partition of [0, 1, 2]) {
    const values = [0, 3, 6, 9].map((first) => `v${first + partition}`);
    await expectValues("orders", partition, values);
  }
  await expectValues("solo", 0, ["only copy"]);
  expect([await produce(cluster, "orders", "next"), await produce(cluster, "solo", "next")]).toEqual([4, 1]);
  await eventuallyMatches(() => cluster.json("/groups/billing/offsets"), { offsets: { orders: { 0: 2, 2: 3 } } });

  await eventuallyMatches(() => cluster.json("/transactions/till"), { state: "Ongoing" });
  await produce(cluster, "payments", "next");
  expect((await cluster.fetch("/transactions/till/abort", { method: "POST" })).status).toBe(200);
  await eventuallyMatches(() => cluster.json("/topics/payments/records?isolation=committed"), {
    records: [{ value: "committed" }, { value: "next" }],
  });

  const { brokers } = cluster.ready;
  const isInSync = async () =>
    (await describeTopic(cluster, "orders")).partitions.every(({ isr }) => isr.length === brokers.length);
  await waitFor(isInSync, { what: "all replicas to be in sync" });
  const { cluster_id: clusterId } = await cluster.json<{ cluster_id: string }>("/cluster");
  for (const { id } of brokers) {
    const stored: unknown = JSON.parse(readFileSync(join(cluster.dataDir, `broker-${id}/directory.json`), "utf8"));
    expect(stored).toMatchObject({ owner: { clusterId, nodeId: id } });
  }
}

// Not concurrent: on two cores, seven brokers that start at once can exceed the start-up timeout.
test("ND3 records, transactions and a windowed query of 2026-12-29, stopped", () =>
  withStoredCluster("2026-12-29-stopped", STORED_AT, async (cluster) => {
    await expectWhole(cluster);
    const click = (id: number, time: string) =>
      `INSERT INTO clicks (ROWTIME, id, page) VALUES (${Date.parse(`2026-12-29T${time}Z`)}, ${id}, 'home');`;
    await runSql(cluster, click(5, "20:05") + click(6, "21:00"));
    await untilRows(cluster, { "SELECT n FROM hours ORDER BY n": ['{"N":1}', '{"N":5}'] });
  }));

test("ND3 three brokers of 2026-12-29, killed", () =>
  withStoredCluster("2026-12-29-killed", STORED_AT, async (cluster) => {
    expect(cluster.output).not.toContain(RESTORED);
    await expectWhole(cluster);
  }));

test("three brokers of 0.3.0, killed, still recognize their Idempotency-Keys", () =>
  withStoredCluster("2026-12-31-killed", "2026-12-31T21:14:00Z", async (cluster) => {
    await expectWhole(cluster);
    for (let order = 0; order < 12; order++) {
      const request = { method: "POST", headers: { "idempotency-key": `order-${order}` }, body: `v${order}` };
      const retry = await cluster.fetch(`/topics/orders/values?partition=${order % 3}`, request);
      expect([retry.status, await retry.json()]).toMatchObject([
        200,
        { offsets: [{ first_offset: Math.floor(order / 3) }] },
      ]);
    }
  }));

test("BK6 a backup of 2026-12-29 is recognized, and starts a new history", () =>
  withStoredCluster("2026-12-29-backup", STORED_AT, async (cluster) => {
    expect(cluster.output).toContain(RESTORED);
    await expectWhole(cluster);
    expect((await describeTopic(cluster, "solo")).partitions[0]!.leader_epoch).toBeGreaterThan(1_000_000);
    expect((await cluster.fetch("/topics/solo/records?cursor=0:2@0")).status).toBe(410);
  }));

test.each(["killed", "backup"])("ND3 directories swapped before the upgrade are rejected, %s", (ending) => {
  const swap = (dataDir: string) => {
    const move = (from: string, to: string) => renameSync(join(dataDir, from), join(dataDir, to));
    move("broker-1", "swapped");
    move("broker-2", "broker-1");
    move("swapped", "broker-2");
  };
  const started = withStoredCluster(`2026-12-29-${ending}`, STORED_AT, async () => {}, swap);
  return expect(started).rejects.toThrow(/broker-1 belongs to node 2 .*broker-2 belongs to node 1 /s);
});
