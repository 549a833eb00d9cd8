import { within } from "@testing-library/react";
import type { BatchOutline, PartitionLogs, ReplicaLog } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, clusterView, node, partition, problem, problemsView, topic, topicView } from "../../../test/fixtures.ts";
import { type Setup, show } from "../../../test/page.ts";
import { COLUMN_PX } from "./axis.ts";
import { PartitionView } from "./partition-view.tsx";

/** One record per batch, whose key is `k` and its offset. */
const batch = (offset: number, fields: Partial<BatchOutline> = {}): BatchOutline => ({
  base_offset: offset,
  last_offset: offset,
  record_count: 1,
  size_bytes: 70 + offset,
  compression: "lz4",
  producer_id: null,
  transaction: null,
  marker: null,
  records: [
    {
      offset,
      timestamp: ago(60 - offset),
      key: `k${offset}`,
      key_bytes: 2,
      key_hash: offset,
      value_bytes: 20 + offset,
    },
  ],
  ...fields,
});
const batches = [
  batch(0),
  batch(1, { transaction: "aborted" }),
  batch(2, { marker: "abort" }),
  batch(4, { transaction: "open" }),
  batch(5),
  batch(6),
];
const replica = (broker: number, end: number, fields: Partial<ReplicaLog> = {}): ReplicaLog => ({
  broker,
  in_sync: true,
  source: "replica",
  acts_as_leader: false,
  log_start: 0,
  log_end: end,
  durable_end: end,
  diverges_at: null,
  discarded: null,
  writers: null,
  outline: { from: 0, to: end, batches: batches.filter(({ base_offset }) => base_offset < end) },
  ...fields,
});
const group = (name: string, committed: number | null, lag: number) => ({
  group: name,
  is_rebalancing: false,
  committed,
  lag,
  member: { member_id: "m", client_id: `${name}-client` },
});
const logs: PartitionLogs = {
  partition: 1,
  leader: 2,
  leader_epoch: 11,
  log_start: 0,
  last_stable_offset: 4,
  high_watermark: 5,
  replicas: [
    replica(2, 7, {
      acts_as_leader: true,
      durable_end: 6,
      writers: [{ client_id: "shop", acks: "all", last_offset: 6, age_ms: 9 }],
    }),
    replica(3, 5),
    replica(1, 2, { discarded: { from: 2, to: 6, age_ms: 9, acknowledged: 3, exact: true } }),
  ],
  groups: [group("audit", 5, 0), group("search", 1, 4), group("billing", null, 3)],
  groups_omitted: 6,
  readers: [
    { client_id: "tail", position: 4, lag: 1 },
    { client_id: "cat", position: 3, lag: 2 },
  ],
  readers_omitted: 2,
};
const partitions = Array.from({ length: 8 }, (_, p) => partition(p, p === 1 ? { isr: 0b011, in_msgs: 1 } : {}));
const showView = (query: string, views: Setup["views"] = {}, shown = logs) =>
  show(h(PartitionView, { topic: topic("orders", 1, { partitions: 8 }) }), {
    url: `/?${query}`,
    views: {
      cluster: clusterView([node(1, { state: "frozen" }), node(2), node(3)], { process_control: false }),
      problems: problemsView(problem("group-stalled", ["group", "search"])),
      "topic:orders": topicView("orders", partitions),
      ...views,
    },
    http: {
      "GET /topics/orders/replica-logs": { min_isr: 2, partitions: [{ ...shown, partition: 4, groups: [] }, shown] },
    },
  });
const columnOf = (px: unknown) => parseFloat(String(px)) / COLUMN_PX;

test("each replica has its own role, end and cells, with the ISR of the live view", async () => {
  const page = await showView("open=1");
  expect(page.texts(/^log-(headline|1-replica-\d|1-discarded-\d)$/)).toEqual([
    "2 of 3 replicas in sync",
    "Broker 1 Out of sync Log end 2. frozen 5 behind",
    "Lost 3 records 0 s ago offsets 2–5",
    "Broker 2 Leader Log end 7. Producer shop acks=all",
    "Broker 3 In-sync follower Log end 5. 2 behind",
  ]);
  const cells = within(page.find("log-1-replica-2")).getAllByRole("option");
  expect(cells.map(({ dataset, style }) => [columnOf(style.left), dataset["look"], dataset["fate"]].join(" "))).toEqual(
    [
      "0 record committed",
      "1 aborted committed",
      "2 abort committed",
      "3 gap committed",
      "4 open committed",
      "5 record uncommitted",
      "6 record uncommitted",
    ],
  );
  expect(["log-stable", "log-end"].map((mark) => columnOf(page.find(mark).style.left))).toEqual([4, 5]);
  expect([page.text("log-keys"), page.text("Legend")]).toEqual([
    "Keys k0 k1 k4 k5 k6",
    "Removed by compaction Open transaction Aborted Abort marker Last stable offset",
  ]);
  await page.fire(cells[6]!, "pointerMove");
  expect(page.text("log-card")).toBe(
    "k6 offset 6 Not yet on every in-sync replica, so consumers cannot read it. Not yet on this broker's disk. " +
      "Time 2026-06-15 11:59:06.000 Value 26 B Batch 1 record, 76 B, lz4",
  );
  const opened = [];
  for (const offset of [5, 1, 0, 4]) {
    await page.click(cells[offset]!);
    opened.push(page.url.split("open=1")[1]);
  }
  expect(opened).toEqual(["", "&record=1:1&isolation=uncommitted", "&record=1:0", "&record=1:4&isolation=uncommitted"]);
});

test("groups with a problem come first, then the other readers by name, each at its own position", async () => {
  const page = await showView("open=1");
  await page.click("9 more readers");
  const rows = page.all(/^log-(group|reader)-/);
  expect(page.texts(/^log-(group|reader)-/)).toEqual([
    "search. group-stalled of search search-client At offset 1. lag 4",
    "audit audit-client At offset 5. caught up",
    "billing billing-client no commit, lag 3",
    "cat no group At offset 3. lag 2",
    "tail no group At offset 4. lag 1",
  ]);
  const lines = rows.map((row) => row.querySelector<HTMLElement>("[class^=log-lag]")?.style);
  expect(lines.map((style) => style && [columnOf(style.left), columnOf(style.width)])).toEqual([
    [1, 4],
    undefined,
    [2, 3],
    [3, 2],
    [4, 1],
  ]);
});

test("the buttons move the window of their own partition, which is then requested", async () => {
  const long = { ...logs, high_watermark: 900, replicas: [replica(2, 900, { outline: null })] };
  const page = await showView("open=1,4", {}, long);
  const requested = () => page.requests.findLast(([request]) => request.includes("replica-logs"))![0].split("?")[1];
  // Partition 4 is written too fast for single records, so it starts zoomed out.
  await page.click("Show records");
  await page.click("First records of partition 4");
  expect(requested()).toMatch(/^partitions=1,4&outline=1,4:0\.\.&limit=\d+$/);
  await page.click("Earlier records of partition 1");
  await page.click("Follow the latest records of partition 4");
  expect(requested()).toMatch(/outline=1:\.\.8\d\d&/);
});

test("the other partitions are lines, those in trouble first, and a line expands above the pictures", async () => {
  const loss = (acknowledged: number, exact: boolean) => ({
    partition: 5,
    broker: 3,
    first_offset: 0,
    last_offset: 9,
    acknowledged,
    exact,
  });
  const rows = [
    partition(1),
    partition(2),
    partition(3, { leader: 2 }),
    partition(5),
    partition(6),
    partition(7, { in_msgs: 900 }),
  ];
  const page = await showView("open=1", {
    "topic:orders": topicView("orders", rows, { discarded: [loss(3, true), loss(4, false)] }),
  });
  expect(
    page
      .table("partition-lines")
      .slice(1)
      .map((line) => line.split(/ ?\| ?/))
      .map(([p, , , trouble]) => `${p} ${trouble}`),
  ).toEqual(["6 No leader", "5 Lost up to 7 records", "3 Preferred leader 1 is out", "7 ", "2 "]);
  await page.click("partition-7");
  expect(page.url).toMatch(/open=7,1$/);
  await page.click("Collapse partition 1");
  await page.click("log-toggle");
  expect([page.url.split("?")[1], page.has("partition-table"), page.has("log-pictures")]).toEqual([
    "open=7&as=table",
    true,
    false,
  ]);
});
