import { groupPartitionColumns, type GroupPartitionFields, type TopicFields } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import {
  alice,
  clusterView,
  flowGraph,
  group,
  groupsView,
  node,
  partition,
  problem,
  problemsView,
  topic,
  topicsView,
  topicView,
} from "../../../test/fixtures.ts";
import { failure, type Setup, show, showHook } from "../../../test/page.ts";
import { TopicUsers } from "./affected-resources.tsx";
import { TopicPage } from "./topic-page.tsx";
import { useHasAdvanced } from "./use-has-advanced.ts";
import { isDeleted, useLogStarts } from "./use-log-starts.ts";
import { useKeepsPartition, userPartitionCount } from "./use-partition-count.ts";

const orders = (fields: Partial<TopicFields> = {}) =>
  topicsView(topic("audit", 2), topic("orders", 1, { groups: 0, ...fields }));
const partitions = { "topic:orders": topicView("orders", [partition(0), partition(1, { hw: 290 })]) };
const showTopic = (views: Setup["views"] = {}, setup: Setup = {}) =>
  show(h(TopicPage), {
    url: "/topics/orders?tab=groups",
    route: "/topics/$topic",
    views: { cluster: clusterView(), topics: orders(), ...partitions, ...views },
    ...setup,
  });

test("the headline has the topic's figures, or the sums of its partitions once it has all of them", async () => {
  const problems = problemsView(
    problem("data-loss", ["topic", "audit"]),
    problem("under-replicated", ["topic", "orders"]),
    problem("writes-discarded", ["topic", "orders"]),
  );
  const page = await showTopic({ problems });
  expect(page.text("topic-headline-detail")).toBe("11 partitions, replication factor 3, min ISR 2");
  expect(page.figures("topic-headline")).toEqual({
    "Records / s": "101 201 B/s, written 41 s ago",
    Size: "301 B 401 offsets",
  });
  expect(page.texts("problem-title")).toEqual(["writes-discarded of orders"]);
  await page.push({ topics: orders({ partitions: 2 }) });
  expect(page.figures("topic-headline")).toEqual({
    "Records / s": "41.0 1.6 kB/s, written 41 s ago",
    Size: "1.4 kB 120 offsets",
  });
});

test("the title is the worst state of the replicas, and the cause names the brokers that hold them", async () => {
  const nodes = [node(3, { state: "frozen" }), node(1), node(2, { state: "down" }), node(4, { state: "down" })];
  const page = await showTopic({ cluster: clusterView(nodes) });
  const titles = [];
  for (const counts of [{ urp: 7 }, { urp: 7, below_min_isr: 6 }, { urp: 7, below_min_isr: 6, offline: 5 }]) {
    await page.push({ topics: orders(counts) });
    titles.push(page.text("topic-isr-state"));
  }
  expect(titles).toEqual(["7 partitions under-replicated", "6 partitions under min ISR", "5 partitions offline"]);
  expect(page.text("topic-cause")).toBe("Broker 2 is down. Broker 3 is frozen.");
  await page.push({
    cluster: clusterView(nodes, { quorum: { has: false, leader: -1, epoch: 1, voters: [1, 2, 3] } }),
    topics: orders({ urp: 2 }),
    "topic:orders": topicView("orders", [partition(0), partition(3, { isr: 0b001 })]),
  });
  expect(page.text("topic-isr-state")).toBe("Writes with acks=all time out on 1 partition");
  expect(
    ["add-partitions", "delete-records", "delete-topic"].map((item) => page.disabledReason(item) !== null),
  ).toEqual([true, false, true]);
});

test("the consumers' lag counts only this topic", async () => {
  const lagOn = (name: string, p: number, lag: number) =>
    groupPartitionColumns.row({ topic: name, p, lag, lag_s: 59, behind_s: lag - 20 } as GroupPartitionFields);
  const page = await showTopic({
    groups: groupsView(
      group("search", 1),
      group("other", 2, { topics: ["audit"] }),
      group("billing", 3, { topics: ["audit", "orders"] }),
    ),
    "group:search": { rows: [lagOn("orders", 0, 31)] },
    "group:billing": { rows: [lagOn("orders", 0, 32), lagOn("audit", 1, 70), lagOn("orders", 5, 45)] },
  });
  expect(page.table("topic-group-table").slice(1)).toEqual([
    "billing | Stable | 3 | 2 | 77 | 25 s | 5: 45 | Keeping up",
    "search | Stable | 1 | 1 | 31 | 11 s | 0: 31 | Keeping up",
  ]);
});

test.each([
  ["READ", ["query-with-sql"]],
  ["WRITE", ["import"]],
  ["ALTER", ["add-partitions"]],
  ["DELETE", ["delete-records", "delete-topic"]],
])("%s on the topic enables %j", async (operation, enabled) => {
  const page = await showTopic({}, { user: alice(`${operation} TOPIC orders`, "ALL TOPIC audit") });
  const actions = [
    "query-with-sql",
    "import",
    "add-partitions",
    "reassign-topic-link",
    "delete-records",
    "delete-topic",
  ];
  expect(actions.filter((action) => page.disabledReason(action) === null)).toEqual(enabled);
});

test("the dialogs change this topic, and a topic that stays absent is reported", async () => {
  const partitions = Array.from({ length: 11 }, () => ({}));
  const http = {
    "PATCH /topics/orders": { partitions },
    "DELETE /topics/orders?dry_run=1": { etag: '"e1"', records: 401, partitions, unavailable: [] },
  };
  const page = await showTopic({}, { http });
  await page.click("add-partitions");
  await page.fill("add-partitions-count", "11");
  expect(page.disabledReason("add-partitions-submit")).toMatch(/^Enter more than the current 11\./);
  await page.fill("add-partitions-count", "14");
  await page.click("Add 3 partitions");
  await page.click("delete-topic");
  expect(page.lines("delete-topic-dialog")[1]).toMatch(/^Up to 401 records in 11 partitions will be deleted/);
  await page.fill("delete-topic-typed", "orders");
  await page.click("delete-topic-confirm");
  expect(page.writes).toEqual([
    ["PATCH /topics/orders", { partitions: 14 }],
    ["DELETE /topics/orders?dry_run=1"],
    ["DELETE /topics/orders?max_records=401"],
  ]);
  await page.push({ topics: topicsView() });
  expect(page.has("no-topic")).toBe(false);
  await page.pass(2_500);
  expect(page.has("no-topic")).toBe(true);
});

test.each([
  ["with another ETag", [{ etag: '"e2"' }], true],
  ["after it was missing", [failure(404, "no such topic"), {}], true],
  ["with another ETag, after a failure", [failure(503, "no leader"), { etag: '"e2"' }], true],
  ["after a failure", [failure(503, "no leader"), {}], false],
  ["with more records", [{ records: 9 }], false],
])("a preview %s clears the typed name: %j", async (_, responses, isCleared) => {
  const request = "DELETE /topics/orders?dry_run=1";
  const preview = { etag: '"e1"', records: 5, partitions: [{}], unavailable: [] };
  const page = await showTopic({}, { http: { [request]: preview } });
  await page.click("delete-topic");
  await page.fill("delete-topic-typed", "orders");
  for (const one of responses) await page.poll({ [request]: typeof one === "function" ? one : { ...preview, ...one } });
  expect([page.value("delete-topic-typed"), page.has("action-replaced")]).toEqual([
    isCleared ? "" : "orders",
    isCleared,
  ]);
  expect(page.disabledReason("delete-topic-confirm")).toBe(isCleared ? "Type the name of the topic first." : null);
  await page.fill("delete-topic-typed", "orders");
  expect(page.disabledReason("delete-topic-confirm")).toBeNull();
});

test.each([
  [() => Promise.reject(new TypeError("offline")), "The server is unreachable, or the connection was closed."],
  [
    async () =>
      Response.json({ ...(await failure(504, "timed out")().json()), side_effects: "possible" }, { status: 504 }),
    "timed out.",
  ],
])("a failed preview does not say that the topic may have been deleted (%#)", async (response, text) => {
  const page = await showTopic({}, { http: { "DELETE /topics/orders?dry_run=1": response } });
  await page.click("delete-topic");
  expect(page.text("form-error")).toBe(`The preview failed: ${text}`);
});

test("an empty topic's dialog says so", async () => {
  const preview = { etag: '"e1"', records: 0, partitions: [{}], unavailable: [] };
  const page = await showTopic({}, { http: { "DELETE /topics/orders?dry_run=1": preview } });
  await page.click("delete-topic");
  expect(page.lines("delete-topic-dialog")[1]).toMatch(/^The topic is empty\. It will be deleted/);
});

test("a deletion affects writers, readers and everything downstream; emptying affects only readers", async () => {
  const flow = flowGraph([
    ["producer:shop", "topic:orders", 1],
    ["topic:orders", "group:billing", 1, 7],
    ["topic:audit", "group:billing", 1, 5],
    ["topic:other", "group:billing", 1, 90],
    ["topic:orders", "query:Q", 1],
    ["query:Q", "topic:big", 1],
    ["topic:big", "queue:mail", 1, 3],
  ]);
  const page = await show(h(TopicUsers, { topics: ["orders", "audit"], isDeleted: true }), {
    http: { "GET /cluster/flow": flow },
  });
  const readers = ["Consumer group billing reads, 12 unread offsets", "SQL query Q reads"];
  expect(page.lines().slice(1, -1)).toEqual(["Producer shop writes", ...readers, "Queue mail further downstream"]);
  await page.update(h(TopicUsers, { topics: ["orders", "audit"], isDeleted: false }));
  expect(page.lines().slice(1, -1)).toEqual(readers);
});

test("log starts survive a partition that reports nothing, but not the topic's recreation", async () => {
  const { page, result } = await showHook(
    function useStarts() {
      return {
        starts: useLogStarts("orders"),
        hasDeleted: [
          useHasAdvanced("orders", "log_start"),
          useHasAdvanced("orders", "log_start", 2),
          useHasAdvanced("orders", "hw", 2),
        ],
      };
    },
    { views: { topics: orders(), ...partitions } },
  );
  await page.push({
    "topic:orders": topicView("orders", [
      partition(0, { log_start: 0, positions_epoch: -1 }),
      partition(1, { log_start: 230 }),
      partition(2, { log_start: 0 }),
    ]),
  });
  expect(result()).toEqual({
    starts: new Map([
      [0, 110],
      [1, 230],
    ]),
    hasDeleted: [true, false, true],
  });
  expect([229, 230].map((offset) => isDeleted({ partition: 1, offset }, result().starts))).toEqual([true, false]);
  await page.push({ topics: orders({ topic_id: "new" }) });
  expect(result().starts).toEqual(new Map());
});

test("a copy keeps its partition in its own topic, or in an empty one of the same size", async () => {
  const topics = topicsView(
    topic("orders", 1),
    topic("used", 1),
    topic("empty", 1, { records: 0 }),
    topic("wider", 2, { records: 0 }),
    topic("__consumer_offsets", 3),
  );
  const { result } = await showHook(
    function useTargets() {
      return [
        useKeepsPartition("orders", "orders"),
        useKeepsPartition("orders", "used"),
        useKeepsPartition("orders", "empty"),
        useKeepsPartition("orders", "wider"),
      ];
    },
    { views: { topics } },
  );
  expect(result()).toEqual([true, false, true, false]);
  expect(["wider", "__consumer_offsets", "absent"].map(userPartitionCount)).toEqual([12, null, null]);
});
