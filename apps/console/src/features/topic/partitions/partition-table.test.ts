import { type ReplicaDamage, transactionColumns, type TransactionFields } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, clusterView, node, NOT_ATTACHED, partition, topicView } from "../../../../test/fixtures.ts";
import { show } from "../../../../test/page.ts";
import { AddPartitionsDialog } from "./add-partitions-dialog.tsx";
import { BlockingTransactions, useBlockedPartitions } from "./blocking-transactions.tsx";
import { DamagedReplicas } from "./damaged-replicas.tsx";
import { Leaderless } from "./leaderless.tsx";
import { PartitionTable } from "./partition-table.tsx";

const moved = partition(1, { leader: 3, isr: 0b011, leo: [253, 257, 241], lso: 244 });
const producers = [1, 2].map((n) => ({
  producer_id: 700 + n,
  epoch: 60 + n,
  last_sequence: 80 + n,
  last_offset: 240 + n,
  last_ts: ago(30 + n),
  leader_epoch: 11,
}));
const views = {
  cluster: clusterView([node(1), node(2), node(3), node(4, { state: "down" })]),
  "topic:orders": topicView("orders", [
    partition(10, { replicas: [4, 1], leader: 4, isr: 0b11 }),
    partition(2, { leader: -1, isr: 0 }),
    moved,
  ]),
  "partition:orders/1": { ...topicView("orders", [moved]), info: { producers } },
};

test("each partition has its own row, in numeric order, with the log end of its leader", async () => {
  const page = await show(h(PartitionTable, { topic: "orders" }), { views, http: NOT_ATTACHED });
  expect(page.keys("partition-table")).toEqual(["1", "2", "10"]);
  expect(page.table("partition-table").slice(0, 2)).toEqual([
    "# | Leader | Epoch | ISR | Replicas | Log start | High watermark | Log end | Replica lag | Records / s | Size",
    "1 | 3 | 11 | 2 of 3 | 2 in sync 3 leader 1(−16) out of sync, catching up | 210 | 250 | " +
      "257 | b2 4 b1 16 | 21.0 | 701 B",
  ]);
  expect(page.texts(/^partition-(2|10)-(leader|isr)$/)).toEqual(["none", "0 of 3", "4 is offline", "1 of 2"]);

  await page.click("partition-1");
  expect(page.figures("partition-drawer")).toEqual({
    Leader: "broker 3",
    "Leader epoch": "11",
    "Log start": "210",
    "High watermark": "250",
    "Last stable offset": "244",
    "Log end": "257",
    Size: "701 B",
    "Records / s": "21.0",
  });
  expect(page.table("producer-table").slice(1)).toEqual([
    "701 | 61 | 81 | 241 | 31 s ago",
    "702 | 62 | 82 | 242 | 32 s ago",
  ]);
  expect(page.links("partition-drawer")).toEqual([
    "/topics/orders/p/1",
    "/reassignments?goal=move&topic=orders&partitions=1&replicas=2,3,1",
  ]);
});

test("partitions whose leader is missing or offline are named, and open their own details", async () => {
  const page = await show(h(Leaderless, { topic: "orders" }), { views });
  await page.subscribe(views);
  expect(page.text()).toBe("2 partitions without a leader: #2 #10");
  await page.click("#10");
  expect(page.url).toMatch(/\?partition=10$/);
});

test("damage without a copy comes first, and the command names its partition", async () => {
  const replica = (n: number, state: ReplicaDamage["state"]): ReplicaDamage => ({
    partition: 4 + n,
    broker: n,
    state,
    offsets: 3,
    ranges: [{ first_offset: 10 * n, last_offset: 10 * n + 2 }],
    unavailable: [8, 9],
  });
  const page = await show(h(DamagedReplicas, { topic: "orders" }));
  await page.subscribe({
    "topic:orders": topicView("orders", [], { damage: [replica(1, "repairing"), replica(2, "no-copy")] }),
  });
  expect(page.lines().slice(0, 3)).toEqual([
    "2 damaged replicas",
    expect.stringMatching(/^Partition 6 on broker 2: .*20.*22\. Reads fail, .* Broker 8 or 9 may have one/),
    expect.stringMatching(/^Partition 5 on broker 1: .*10.*12\. Repair in progress\.$/),
  ]);
  expect(page.text("accept-loss-command")).toBe("npx vitrine topics accept-loss orders --partition 6");
});

test("a partition that stays blocked names its oldest transaction", async () => {
  const held = [0, 1, 2, 3, 4].map((p) => ({ topic: p === 0 ? "audit" : "orders", p, lso: 10 + p, hw: 50 }));
  const open: Partial<TransactionFields>[] = [
    { id: "young", partitions: ["orders/2"], first_offsets: [30] },
    { id: "old", partitions: ["orders/2"], first_offsets: [12] },
  ];
  const rows = open.map((fields) => transactionColumns.row(fields as TransactionFields));
  const Blocked = ({ only }: { only: number | null }) =>
    h(BlockingTransactions, { held: useBlockedPartitions("orders", only) });
  const page = await show(h(Blocked, { only: null }), {
    views: { transactions: { rows, info: { held, unavailable: [] } } },
  });
  expect(page.text()).toBe("");
  await page.pass(1_500);
  expect(page.lines().slice(1)).toEqual([
    "Partition 2 cannot be read from offset 12 until transaction old commits or aborts.",
    "Partition 3 cannot be read from offset 13 until an open transaction commits or aborts. " +
      "Also blocked: 1 more partition.",
  ]);
  await page.update(h(Blocked, { only: 2 }));
  expect(page.links()).toEqual(["/transactions?held=orders/2"]);
});

test("adding partitions sends the new total, in the request and in both commands", async () => {
  const page = await show(h(AddPartitionsDialog, { topic: "orders", present: 6, onClose() {} }));
  expect(page.value("add-partitions-count")).toBe("7");
  await page.fill("add-partitions-count", "10");
  await page.click("Add 4 partitions");
  expect(page.writes).toEqual([["PATCH /topics/orders", { partitions: 10 }]]);
  expect(page.texts(/^curl/).join()).toMatch(/\{"partitions":10\}.*--partitions 10$/);
});
