import { metricsColumns } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import {
  ago,
  alice,
  clusterView,
  group,
  groupsView,
  node,
  problem,
  problemsView,
  topic,
  topicsView,
} from "../../../test/fixtures.ts";
import { type Setup, show } from "../../../test/page.ts";
import Charts from "./charts.tsx";
import { HealthPanel } from "./health-panel.tsx";
import { OverviewPage } from "./overview-page.tsx";

const counts = { brokers: 3, brokers_online: 3, topics: 3, partitions: 36, urp: 7, below_min_isr: 8, offline: 9 };
const sample = (n: number) =>
  metricsColumns.row({
    ts: ago(10 - n),
    in_msgs: 110 + n,
    out_msgs: 120 + n,
    in_bytes: 130 + n,
    out_bytes: 140 + n,
    worst_lag: 999,
    urp: 0,
    offline: 0,
    below_min_isr: 0,
    consumer_lag: 150 + n,
  });
const views: Setup["views"] = {
  cluster: clusterView([node(4), node(2), node(1, { state: "down" }), node(3), node(9, { roles: ["controller"] })], {
    counts,
  }),
  topics: topicsView(topic("orders", 1), topic("__consumer_offsets", 9, { urp: 7 }), topic("audit", 2)),
  metrics: { rows: [sample(3), sample(1), sample(2)] },
};

test("the header counts the user's topics apart from internal ones, and lists every broker's address", async () => {
  const page = await show(h(OverviewPage), { views, user: alice() });
  expect(page.lines()).toContain("Vitrine 1.2.3, 2 topics, 23 partitions, and 1 internal topic with 19 partitions");
  expect(page.text("bootstrap-servers")).toBe("host1:9091,host2:9092,host3:9093,host4:9094");
  expect(["partial-view", "chart-records", "first-topic"].map((part) => page.has(part))).toEqual([true, false, false]);
  await page.push({ topics: topicsView(topic("__consumer_offsets", 9)) });
  expect(page.lines("first-topic")[0]).toBe("No topics that you can access");
});

test("the health panel lists the problems, and links to internal topics only if no others are affected", async () => {
  const problems = problemsView(problem("disk-low", ["broker", "2"]), problem("data-loss", ["topic", "audit"]));
  const page = await show(h(HealthPanel), { views: { ...views, problems } });
  expect([page.text("verdict-title"), page.texts("problem-title")]).toEqual([
    "2 problems",
    ["disk-low of 2", "data-loss of audit"],
  ]);
  expect(page.links("affected-topics")).toEqual(["/topics?sort=-isr&internal=1"]);
  await page.push({ topics: topicsView(topic("orders", 1), topic("audit", 2, { below_min_isr: 1 })) });
  expect(page.links("affected-topics")).toEqual(["/topics?sort=-isr"]);
});

test("the charts end with the live figures of the user's topics, and show replication after trouble", async () => {
  const page = await show(h(Charts), { views });
  await page.subscribe(views);
  const legends = () =>
    page.all(/^chart-(?!summary)/).map((chart) => page.text(chart.getAttribute("data-testid")!).split(" Samples")[0]);
  expect(legends()).toEqual([
    "Consumer lag offsets, all groups 153",
    "Records per second in 203 out 123",
    "Partitions, with internal ones under-replicated 7 under min ISR 8 offline 9",
  ]);
  await page.click("Bytes");
  expect(legends()[1]).toBe("Bytes per second in 133 B/s out 143 B/s");
});

test("the six least healthy groups have a line each, from their own history to their live lag", async () => {
  const groups = [1, 2, 3, 4, 5, 6, 7].map((n) =>
    group(`g${n}`, n, { verdict: "behind", level: n === 1 ? "critical" : "ok" }),
  );
  const live = ({ searchParams }: URL) => ({
    info: { history: [[ago(10), 10 + Number(searchParams.get("view")!.at(-1)), 0, 0]] },
  });
  const page = await show(h(Charts), {
    views: { ...views, groups: groupsView(...groups) },
    http: { "GET /live": live },
  });
  expect(page.lines("chart-consumer-lag")[0]).toBe("Consumer lag, worst 6 of 7 groups");
  expect(page.text("chart-summary")).toBe(
    `Samples of 10 s: ${[1, 3, 4, 5, 6, 7].map((n) => `g${n} between 1${n} and 90${n}`).join("; ")}.`,
  );
});
