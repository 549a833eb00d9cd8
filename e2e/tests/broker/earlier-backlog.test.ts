/** Data of release 0.6.0 (5b906c96): one broker and its services after a kill, written by `stored-backlog.ts`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { withStoredCluster } from "../../fixtures/cluster/stored-cluster.ts";
import { valuesOf } from "../../fixtures/cluster/topics.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";
import {
  FILES,
  lineOf,
  orderOf,
  PROCESSED,
  range,
  SHOPS,
  writeInput,
  WRITTEN,
} from "../../fixtures/storage/stored-backlog.ts";
import { untilRows } from "../../fixtures/storage/stored-queries.ts";

/** Every order and line below `count` has been processed exactly once. */
async function checkResults(cluster: RunningCluster, count: number): Promise<void> {
  const ids = range(0, count);
  const orders = ids.map(orderOf);
  const totalOf = (shop: string) => {
    const own = orders.filter(({ key }) => key === shop);
    return { SHOP: shop, N: own.length, AMOUNT: own.reduce((sum, { value }) => sum + value.amount, 0) };
  };
  const lines = (rows: readonly object[]) => rows.map((row) => JSON.stringify(row));
  await untilRows(cluster, {
    "SELECT shop, n, amount FROM totals ORDER BY shop": lines(SHOPS.map(totalOf)),
    "SELECT n FROM parities": lines([{ N: count / 2 }, { N: count / 2 }]),
    "SELECT id, city FROM located ORDER BY id": lines(
      orders.map(({ key, value }) => ({ ID: value.id, CITY: `${key} city` })),
    ),
  });
  await expect.poll(() => valuesOf(cluster, "lines")).toEqual(ids.map(lineOf));
  const copied = () => readFileSync(join(cluster.dataDir, FILES.sink), "utf8").trimEnd().split("\n").toSorted();
  await expect.poll(copied).toEqual(lines(orders.map(({ value }) => value)).toSorted());
}

async function checkQueue(cluster: RunningCluster): Promise<void> {
  const queue = new QueueClient(cluster, "mail");
  const settings = { max_deliveries: 4, dead_letter_topic: "mail.dead" };
  await queue.expectState({ accepted: 1, dead: 1, delayed: 1, in_flight: 1, waiting: 4, settings });
  expect((await queue.call("GET", "/dead")).body).toMatchObject({
    jobs: [{ value: "dead", source: { offset: 1 }, reason: "no such mailbox" }],
  });
  // The lock of the job in flight outlasts the kill.
  const jobs = await queue.take(4, { max: 10 });
  expect(jobs.map(({ value }) => value)).toEqual(["released", "waiting 0", "waiting 1", "waiting 2"]);
  expect(jobs[0]).toMatchObject({ delivery_count: 2 });
  await queue.acceptAll(jobs);
  await queue.expectState({ accepted: 5, dead: 1, delayed: 1, in_flight: 1, waiting: 0 });
}

/** A source knows its file by the inode, which no archive preserves. So the unread lines come as a rotated file. */
function rotateInput(dataDir: string): void {
  const path = join(dataDir, FILES.source);
  writeFileSync(path, readFileSync(path, "utf8").split("\n").slice(PROCESSED).join("\n"));
}

async function checkAll(cluster: RunningCluster): Promise<void> {
  await checkResults(cluster, WRITTEN);
  await checkQueue(cluster);
  await writeInput(cluster, range(WRITTEN, WRITTEN + 6));
  await checkResults(cluster, WRITTEN + 6);
  const connect = new ConnectClient(cluster.ready.connect);
  for (const name of ["lines", "copy"]) await connect.untilStates(name, "RUNNING RUNNING");
}

test("queries, connectors and a queue of 0.6.0 finish their backlog after a kill, and continue", () =>
  withStoredCluster("2027-01-09-backlog", "2027-01-09T17:39:54Z", checkAll, rotateInput));
