import { createElement as h } from "react";
import { expect, test } from "vitest";
import {
  clusterView,
  flowGraph,
  flowNode,
  group,
  groupsView,
  node,
  partition,
  topic,
  topicsView,
  topicView,
} from "../../../test/fixtures.ts";
import { type Setup, show } from "../../../test/page.ts";
import ClusterPicture from "./cluster-picture.tsx";

const flow = flowGraph(
  [
    ["producer:shop", "topic:orders", 30],
    ["producer:web", "topic:orders", 10],
    ["producer:web", "topic:audit", 5],
    ["topic:orders", "group:billing", 21, 7],
    ["topic:audit", "group:search", 22, 8],
    ["topic:audit", "queue:mail", 23, 250],
  ],
  [flowNode("topic:orders", { rate: 40 }), flowNode("topic:audit", { rate: 5 })],
);
const views = {
  cluster: clusterView([node(1), node(2), node(3, { state: "down" })]),
  topics: topicsView(
    topic("orders", 1, { partitions: 2, in_msgs: 80 }),
    topic("audit", 2, { partitions: 1, in_msgs: 6 }),
  ),
  groups: groupsView(group("billing", 1), group("search", 2, { verdict: "stalled" })),
  "topic:orders": topicView("orders", [partition(0, { isr: 0b001, leo: [157, 145, 150] }), partition(1)]),
  "topic:audit": topicView("audit", [partition(5, { replicas: [3], isr: 1 })]),
};
const showPicture = (more: Setup["views"] = {}, graph = flow) =>
  show(h(ClusterPicture, { actions: null }), { views: { ...views, ...more }, http: { "GET /cluster/flow": graph } });

test("each broker has its own replicas of each topic, and each topic its worst partition", async () => {
  const page = await showPicture();
  expect(page.texts(/^picture-(topic|broker)-\w+$/)).toEqual([
    "audit 6.0/s 1 partition offline",
    "orders 80.0/s ISR 1/3",
    "Broker 1 online Kill Restart audit No replicas orders Leader 0 In sync 1",
    "Broker 2 online Kill Restart audit No replicas orders Leader 1 Behind 0 12 to fetch",
    "Broker 3 down Kill Restart audit Offline 5 orders Offline 0 1",
  ]);
  expect(page.text("indicator-controller")).toBe("Active controller: node 2");
  await page.click("broker-2-kill");
  expect(page.writes.at(-1)).toEqual(["POST /brokers/2/kill?dry_run=1"]);
});

test("producers share their topics' rates, groups have their lag, and nothing flows to a stalled one", async () => {
  const page = await showPicture();
  expect(page.texts(/^picture-(producers|consumers)-/)).toEqual([
    "web 26.0 records/s",
    "shop 60.0 records/s",
    "search lag 902 stalled",
    "mail lag 250 23.0/s",
    "billing lag 901 keeping up",
  ]);
  const wires = page.select("[data-wire]");
  expect(Object.fromEntries(wires.map(({ dataset }) => [dataset["wire"], Number(dataset["rate"])]))).toEqual({
    "producers:producer:web>topic:orders": 20,
    "producers:producer:web>topic:audit": 6,
    "producers:producer:shop>topic:orders": 60,
    "topic:audit>consumers:group:search": 0,
    "topic:audit>consumers:queue:mail": 23,
    "topic:orders>consumers:group:billing": 21,
  });
  const speeds = page.select("[data-px-per-second]").map(({ dataset }) => Number(dataset["pxPerSecond"]));
  // One dot for 10 records, and 14 pixels from dot to dot.
  expect(speeds.map((speed) => Math.round((speed / 14) * 10))).toEqual([20, 6, 60, 23, 21]);
});

test("a large cluster draws its offline brokers and busiest topics, and counts the rest", async () => {
  const nodes = Array.from({ length: 11 }, (_, at) => node(at + 1, { state: at === 10 ? "down" : "online" }));
  const topics = topicsView(topic("orders", 9), ...[1, 2, 3, 4, 5, 6, 7].map((n) => topic(`t${n}`, n)));
  const unnamed = { ...flow, missing: [{ kind: "producer", reason: "unsupported", message: "" } as const] };
  const page = await showPicture({ cluster: clusterView(nodes), topics }, unnamed);
  expect(page.all(/^picture-broker-/).map((element) => element.getAttribute("aria-label"))).toEqual(
    [1, 2, 3, 4, 5, 6, 7, 8, 11].map((id) => `Broker ${id}`),
  );
  expect([page.text("picture-topic-"), page.has("2 more brokers")]).toEqual(["2 more topics 203/s", true]);
  expect(page.texts(/^picture-producers-/)).toEqual(["All producers 114 records/s"]);
  const bars = page.select("[data-set]", "picture-broker-3");
  expect(bars.map(({ dataset }) => [dataset["set"], Number(dataset["count"])])).toEqual([
    ["in-sync", 1],
    ["catching-up", 1],
  ]);
});
