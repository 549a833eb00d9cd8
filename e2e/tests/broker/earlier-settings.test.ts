/** Data of release 0.7.0: one broker and its services after a kill, written by `stored-settings-and-imports.ts`. */
import { appendFileSync, renameSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";
import { post, runSql } from "../../fixtures/http/sql-client.ts";
import { changeCustomer } from "../../fixtures/storage/stored-discards-and-rebuilds.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";
import {
  ALLOWED_ORIGIN,
  copiedNotes,
  copiedVisits,
  FILE_SINK,
  FILES,
  insertSale,
  write,
  writeCarts,
} from "../../fixtures/storage/stored-settings-and-imports.ts";

const STORED_AT = "2027-01-10T05:29:35Z";

async function checkSettings(cluster: RunningCluster): Promise<void> {
  // Both topics had been deleted. The first has the stored num.partitions.
  expect((await describeTopic(cluster, "events")).partitions).toHaveLength(5);
  expect(await valuesOf(cluster, "regions")).toEqual(['{"name":"north","stores":2}']);
  // A declaration that differs from the cluster would have failed the start, had it not been applied before.
  expect((await describeTopic(cluster, "rates")).config["retention.ms"]).toBe("-1");

  const headers = { origin: ALLOWED_ORIGIN };
  expect((await cluster.fetch("/topics/rates/values", { method: "POST", headers, body: "1" })).status).toBe(201);
  expect((await cluster.fetch("/topics/rates", { method: "DELETE", headers })).status).toBe(403);
}

/** In each topic but the last, the first record expires. That shows that retention has run, and where it stopped. */
async function checkRetention(cluster: RunningCluster): Promise<void> {
  await expect.poll(() => valuesOf(cluster, "imports")).toEqual(["imported"]);
  await expect.poll(() => valuesOf(cluster, "mail")).toEqual(["redriven", "dead", "waiting"]);
  await expect.poll(() => valuesOf(cluster, "mail.dead")).toEqual(["dead"]);
  expect(await valuesOf(cluster, "restored")).toEqual(["older than a week"]);
}

async function checkRepeats(cluster: RunningCluster): Promise<void> {
  const queue = new QueueClient(cluster, "mail");
  expect((await queue.call("GET", "/dead")).body).toMatchObject({ jobs: [{ value: "dead" }] });
  expect(await queue.take(2)).toMatchObject([
    { value: "redriven", offset: 1, delivery_count: 1 },
    { value: "waiting", offset: 3 },
  ]);

  await cluster.json("/topics/refunds-dead/resend?positions=0:0,0:1,0:2", { method: "POST" });
  expect(await valuesOf(cluster, "refunds")).toEqual(["1", "0", "2"]);

  expect(await (await writeCarts(cluster)).json()).toMatchObject({ duplicate: true });
  expect((await describeTopic(cluster, "carts")).partitions.map((one) => one.high_watermark)).toEqual([6, 0, 0]);
}

async function checkQueries(cluster: RunningCluster): Promise<void> {
  await changeCustomer(cluster, 3, 1, null);
  await write(cluster, "stock", { partition: 0, key: "tea", value: { units: 9 } });
  await runSql(cluster, insertSale(1, "NULL", 8));
  await untilRows(cluster, {
    "SELECT city FROM mirror": ['{"CITY":"Lima"}'],
    "SELECT units FROM stocked": ['{"UNITS":9}'],
    "SELECT units FROM totals WHERE shop IS NULL": ['{"UNITS":10}'],
    // The late sale gets the price that had been replaced before the kill.
    "SELECT price FROM priced ORDER BY units": ['{"PRICE":5}', '{"PRICE":5}', '{"PRICE":5}', '{"PRICE":3}'],
  });

  // The query is still exactly-once, so a transaction's marker follows its last record.
  const { records } = await cluster.json<{ records: { offset: number }[] }>("/topics/PRICED/records?offset=earliest");
  expect((await describeTopic(cluster, "PRICED")).partitions[0]!.high_watermark).toBe(records.at(-1)!.offset + 2);

  const incomplete = await post(cluster, "/sql", "SELECT * FROM numbered");
  expect(incomplete.status).toBe(409);
  const [, deadLetters = ""] = /PRINT '([^']+)'/.exec(await incomplete.text()) ?? [];
  // The service id is that of the stored --sql-config.
  expect(deadLetters).toContain("shop_");
  expect(await valuesOf(cluster, deadLetters)).toEqual([expect.stringContaining('"web"')]);
}

async function checkConnectors(cluster: RunningCluster): Promise<void> {
  const connect = new ConnectClient(cluster.ready.connect);
  // The restore stopped the first, and does not stop those that were created after it.
  await connect.untilStates("original", "STOPPED ");
  for (const name of ["stores", "visits"]) await connect.untilStates(name, "RUNNING RUNNING");

  // The zip code of the new row is a string only because the offset has the columns' types.
  await expect
    .poll(() => valuesOf(cluster, "stores"))
    .toEqual(['{"zip":"0150","staff":4}', '{"zip":"5003","staff":7}']);

  // The sink had committed no offset, and adds a column only with the defaults of 0.7.
  await write(cluster, "visits", { value: { page: "shop", seconds: 3 } });
  await expect
    .poll(() => copiedVisits(cluster))
    .toEqual([
      { page: "home", seconds: null },
      { page: "cart", seconds: null },
      { page: "shop", seconds: 3 },
    ]);

  // It gets the offsets of the deleted sink of that name.
  await connect.create("notes", FILE_SINK);
  await produce(cluster, "notes", "second");
  await expect.poll(() => copiedNotes(cluster)).toBe("first\nsecond\n");
}

/** A source knows its file by the inode, which no archive preserves. It recognizes a rotated file by its content. */
function extendAndRotateSource(dataDir: string): void {
  const path = join(dataDir, FILES.source);
  appendFileSync(path, "5003,7\n");
  utimesSync(path, new Date(STORED_AT), new Date(STORED_AT));
  renameSync(path, `${path}.1`);
  writeFileSync(path, "");
}

async function checkAll(cluster: RunningCluster): Promise<void> {
  for (const check of [checkSettings, checkRetention, checkRepeats, checkQueries, checkConnectors])
    await check(cluster);
}

test("settings, declarations, retained records, queries and connectors of 0.7.0 keep their effects after a kill", () =>
  withStoredCluster("2027-01-10-settings", STORED_AT, checkAll, extendAndRotateSource));
