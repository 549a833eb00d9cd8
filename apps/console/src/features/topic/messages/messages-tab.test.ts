import { groupPartitionColumns, type GroupPartitionFields } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, clusterView, partition, topic, topicsView, topicView } from "../../../../test/fixtures.ts";
import { type Setup, show } from "../../../../test/page.ts";
import {
  ndjson,
  record,
  tailRecord,
  topicRoutes,
  watchSubscriptions,
  type WireRecord,
} from "../../../../test/records.ts";
import { DeleteRecordsDialog } from "./delete-records-dialog.tsx";
import { MessagesTab } from "./messages-tab.tsx";
import { TailTable } from "./tail-table.tsx";

const partitions = (start1 = 0, leader1 = 2) => ({
  "topic:orders": topicView("orders", [
    partition(0, { log_start: 0 }),
    partition(1, { log_start: start1, leader: leader1 }),
    partition(2, { log_start: 0 }),
  ]),
});
const views = { cluster: clusterView(), topics: topicsView(topic("orders", 1)), ...partitions() };
const log = [record(0, 3, "a"), record(1, 4, "b"), record(1, 5, "a"), record(0, 6, null, { tomb: true })];

async function showTab(query = "", setup: Setup = {}) {
  const page = await show(null, {
    url: `/topics/orders?${query}`,
    views: { ...views, ...setup.views },
    http: { ...topicRoutes(log), ...setup.http },
  });
  const subscriptions = watchSubscriptions();
  await page.update(h(MessagesTab, { topic: "orders", partitions: 3 }));
  const deliver = async (records: WireRecord[]) => {
    const { listener } = subscriptions.at(-1)!;
    listener.opened();
    listener.records(records.map(tailRecord), 0);
    listener.caughtUp();
    await page.pass(300);
  };
  return { page, subscriptions, deliver };
}

test("a tail merges partitions by time, filters what it has loaded, and counts arrivals while paused", async () => {
  const { page, subscriptions, deliver } = await showTab();
  await deliver([log[1]!, log[2]!, log[0]!, log[3]!]);
  expect(subscriptions.map(({ request }) => request)).toMatchObject([
    { topic: "orders", partitions: null, from: "-50", isolation: "committed" },
  ]);
  expect(page.table("tail-table")).toEqual([
    "| P | Offset | Time | Key | Value",
    "| 0 | 3 | 11:59:03.000 | a | v0.3",
    "| 1 | 4 | 11:59:04.000 | b | v1.4",
    "| 1 | 5 | 11:59:05.000 | a | v1.5",
    "| 0 | 6 | 11:59:06.000 | none | tombstone",
  ]);
  await page.fill("tail-filter", "key = a");
  await page.click("tail-pause");
  await deliver([record(2, 7, "a"), record(2, 8, "b"), record(2, 9, "c")]);
  expect([page.keys("tail-table"), page.text("tail-status"), page.text("tail-pause")]).toEqual([
    ["0:3", "1:5"],
    "paused",
    "Resume (3 new)",
  ]);
  await page.click("tail-pause");
  expect([page.keys("tail-table"), page.text("tail-status")]).toEqual([["0:3", "1:5", "2:7"], "live"]);
});

test("records leave the list when they are deleted, and all of them when the topic is replaced", async () => {
  const { page, deliver } = await showTab();
  await deliver(log);
  await page.push(partitions(5, -1));
  await page.pass(1_000);
  expect(page.keys("tail-table")).toEqual(["0:3", "1:5", "0:6"]);
  expect(page.text("tail-deleted")).toMatch(/^1 record was deleted, .* starts at offset 5 in partition 1\.$/);
  expect([page.text("tail-omitted").slice(0, 25), page.text("tail-status")]).toEqual([
    "Partition 1 has no leader",
    "not up to date",
  ]);
  await page.push({ topics: topicsView(topic("orders", 1, { topic_id: "new" })) });
  expect([page.lines("tail-topic-deleted")[0], page.has("tail-table")]).toEqual([
    "The topic was deleted and recreated, so 3 records left this list. The records below belong to the new topic.",
    false,
  ]);
});

test("the start picker restarts the tail at an offset of one partition, or reads a range of times", async () => {
  const { page, subscriptions } = await showTab("p=2");
  await page.fill("tail-start", "offset");
  await page.fill("tail-start-value", "1,200");
  await page.click("tail-start-go");
  await page.fill("tail-isolation", "uncommitted");
  expect(
    subscriptions.map(({ request, isOpen }) => [request.partitions, request.from, request.isolation, isOpen]),
  ).toEqual([
    [[2], "-50", "committed", false],
    [[2], "2:1200", "committed", false],
    [[2], "2:1200", "uncommitted", true],
  ]);
  await page.fill("tail-start", "time");
  await page.fill("tail-start-value", "2026-06-15 10:00");
  await page.fill("tail-until", "2026-06-15 09:00");
  expect(page.disabledReason("tail-start-go")).toBe("The end must be after the start.");
  await page.fill("tail-until", "2026-06-15 11:00");
  await page.click("tail-start-go");
  await page.pass(300);
  expect(page.writes.at(-1)?.[0]).toContain(
    "partitions=2&timestamp=2026-06-15T10:00:00.000Z&until=2026-06-15T11:00:00.000Z&isolation=uncommitted",
  );
  expect(page.lines("tail-empty")).toEqual(["No records in this range"]);
});

test("a group starts at its commits, at the beginning without one, and at the end if it is past it", async () => {
  const data = [
    { topic: "orders", partition: 0, offset: 140 },
    { topic: "audit", partition: 1, offset: 77 },
    { topic: "orders", partition: 2, offset: 999 },
  ];
  const lags = [0, 1].map((p) =>
    groupPartitionColumns.row({ topic: "orders", p, lag: 10 + p, behind_s: 0 } as GroupPartitionFields),
  );
  const { page } = await showTab("from=group:billing", {
    views: { "group:billing": { rows: lags } },
    http: { "GET /groups/billing/offsets": { data }, "GET /topics/orders/records": { next: "2:355" } },
  });
  expect(page.writes.map(([, body]) => body)).toEqual([{ start: "0:140,1:0,2:355" }]);
  expect(page.text("tail-group-note")).toMatch(/no offset for partition 1, .* Its lag elsewhere is now 10 offsets\.$/);
  expect(page.text("tail-past-end")).toMatch(/^The committed offset 999 is past the end of partition 2, .* 355\.$/);
});

test("a search continues at its cursor, adds up its progress, and exports its first response's range", async () => {
  const search = (_url: URL, { cursor }: { cursor?: string }) =>
    ndjson(
      cursor === "0:4"
        ? [
            log[2],
            log[0],
            { search: { state: "done", looked: 30, total: 30, skipped: 2, indexed: 0, next: "0:0", end: "0:99" } },
          ]
        : [
            log[2],
            { search: { state: "limit", looked: 20, total: 50, skipped: 0, indexed: 0, next: "0:4", end: "0:9" } },
          ],
    );
  const { page } = await showTab("q=key+%3D+a", { http: { "POST /topics/orders/search": search } });
  await page.click("tail-search");
  expect(page.text("search-status")).toBe("1 record found (20 of 50 offsets scanned, newest first); there may be more");
  await page.click("Find more");
  expect(page.text("search-status")).toBe(
    "2 records found (all 50 offsets scanned); 2 offsets skipped because of a corrupt batch",
  );
  expect(page.links("search-csv")).toEqual([
    "/v1/topics/orders/search?filter=key+=+a&end=0:9&order=oldest&download=csv&value_format=schema&faults=off",
  ]);
  await page.click(page.all("tail-row-pick")[1]!);
  expect([page.keys("tail-table"), page.links("picked-ndjson")[0]]).toEqual([
    ["1:5", "0:3"],
    expect.stringContaining("records=0:3&"),
  ]);
});

test("the latest records are counted as keys", async () => {
  const { page } = await showTab("latest=1", { http: topicRoutes(log.slice(0, 3)) });
  expect(page.writes[0]?.[0]).toMatch(/latest_by_key=1.*order=newest.*limit=500/);
  expect(page.text("search-status")).toBe("3 keys found (all 3 offsets scanned)");
});

test("the server checks a filter for the records whose preview is truncated", async () => {
  const cut = [
    record(0, 3, "a", { size: 9_000 }),
    record(1, 4, "b", { size: 9_000 }),
    record(2, 5, "a", { size: 9_000 }),
  ];
  const { page, deliver } = await showTab("q=key+%3D+a", { http: topicRoutes(cut.slice(0, 2)) });
  await deliver(cut);
  await page.pass(150);
  expect([page.keys("tail-table"), page.text("tail-count")]).toEqual([
    ["0:3"],
    "1 record; 1 could not be checked (deleted or unreadable)",
  ]);
});

test("fields, headers and the parts of a group record get columns of their own", async () => {
  const table = (name: string, ...records: WireRecord[]) =>
    h(TailTable, {
      topic: name,
      records: records.map(tailRecord),
      follow: false,
      selected: null,
      jumps: 0,
      onOpen() {},
      onInteraction() {},
    });
  const order = record(0, 3, '{"id":7}', {
    enc: "json",
    v: { id: 8, user: { name: "al" } },
    h: [
      ["a", "1"],
      ["b", null],
    ],
  });
  const page = await show(table("orders", order), { url: "/?cols=value.user.name,key.id,value.none" });
  expect(page.table("tail-table")[1]).toBe(
    '| 0 | 3 | 11:59:03.000 | {"id":7} | al | 7 | | {"id":8,"user":{"name":"al"}} | a=1 b=null',
  );
  const key = { type: "OffsetCommit", group: "billing", topic: "orders", partition: 2 };
  const offsets = await show(
    table("__consumer_offsets", record(0, 3, "", { k_json: key, enc: "json", v: { offset: 17 }, ts: ago(1) })),
  );
  expect(offsets.table("tail-table")[1]).toBe("| 0 | 3 | 11:59:59.000 | OffsetCommit | billing | orders-2 | offset 17");
});

test("records are deleted within the bounds of the chosen partition, or from all partitions", async () => {
  const dialog = h(DeleteRecordsDialog, { topic: "orders", onClose() {} });
  const page = await show(dialog, {
    views,
    http: {
      "DELETE /topics/orders/partitions/1/records": { partition: 1, log_start: 230 },
      "DELETE /topics/orders/records?dry_run=1": {
        etag: '"e1"',
        records: 540,
        partitions: [
          { partition: 0, log_start: 0, end: 500 },
          { partition: 1, log_start: 210, end: 250 },
        ],
        unavailable: [],
      },
    },
  });
  await page.fill("delete-records-typed", "orders");
  await page.fill("delete-records-partition", "1");
  const labels = [];
  for (const before of ["210", "251", "250", "230"]) {
    await page.fill("delete-records-before", before);
    labels.push(page.disabledReason("delete-records-confirm") ?? page.text("delete-records-confirm"));
  }
  expect(labels).toEqual([
    "Enter an offset.",
    "Enter an offset.",
    "Delete up to 40 records",
    "Delete up to 20 records",
  ]);
  await page.click("delete-records-confirm");
  await page.fill("delete-records-partition", "all");
  await page.click("Delete up to 540 records");
  expect(page.writes.flat()).toEqual([
    "DELETE /topics/orders/records?dry_run=1",
    "DELETE /topics/orders/partitions/1/records?before=230",
    "DELETE /topics/orders/records?max_records=540",
  ]);
});

test.each(["", "q=key+%3D"])("Enter does not search for an empty or incomplete condition (%s)", async (query) => {
  const { page } = await showTab(query);
  await page.fire("tail-filter", "submit");
  expect(page.url).not.toContain("find=");
});

test("the list marks binary keys and values as base64", async () => {
  const { page, deliver } = await showTab();
  await deliver([record(0, 3, null, { k_b64: "//4=", v: "AAH/", enc: "base64" }), record(0, 4, "//4=", { v: "AAH/" })]);
  expect(page.table("tail-table").slice(1)).toEqual([
    "| 0 | 3 | 11:59:03.000 | base64 //4= | base64 AAH/",
    "| 0 | 4 | 11:59:04.000 | //4= | AAH/",
  ]);
});
