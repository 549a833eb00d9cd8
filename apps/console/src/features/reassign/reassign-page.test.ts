import { screen } from "@testing-library/react";
import type { OngoingReassignments, ReassignmentPlan } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { clusterView, partition, topic, topicsView, topicView } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { ElectLeadersDialog } from "./elect-leaders-dialog.tsx";
import { ClusterLeaderImbalance, TopicLeaderImbalance } from "./leader-imbalance.tsx";
import { ReassignPage } from "./reassign-page.tsx";

const views = {
  cluster: clusterView(),
  topics: topicsView(topic("orders", 1), topic("__consumer_offsets", 2), topic("audit", 3)),
};
const share = (broker: number) => ({
  broker,
  rack: null,
  active: true,
  replicas_before: 10 + broker,
  replicas_after: 20 + broker,
  preferred_before: 30 + broker,
  preferred_after: 40 + broker,
  bytes_before: 500 + broker,
  bytes_after: 600 + broker,
  bytes_free: 700 + broker,
});
const plan = (risks: ReassignmentPlan["effect"]["risks"] = []): ReassignmentPlan => ({
  version: 1,
  partitions: [
    { topic: "__consumer_offsets", partition: 9, before: [1], replicas: [2], bytes: 30 },
    { topic: "orders", partition: 4, before: [1, 2], replicas: [2, 3], bytes: 120 },
  ],
  effect: { text: "Two move.", bytes: 150, replicas: 2, brokers: [share(1), { ...share(5), active: false }], risks },
});

test("the plan shows each broker and partition before and after, and starts once risks are accepted", async () => {
  const risky = plan([{ kind: "single-copy", text: "One copy remains.", fix: "add a broker" }]);
  const url = "/reassignments?goal=empty&broker=2&throttle=5+kB";
  const page = await show(h(ReassignPage), { url, views, http: { "POST /reassignments": risky } });
  expect(page.lines("reassign-plan").slice(0, 2)).toEqual([
    "Two move. 150 B will be copied between brokers.",
    "Single replica One copy remains. To avoid this, add a broker.",
  ]);
  expect(page.texts(/^share-/)).toEqual([
    "Broker 1 Replicas 11 21 Preferred leader 31 41 Data 501 B 601 B",
    "Broker 5 excluded Replicas 15 25 Preferred leader 35 45 Data 505 B 605 B",
  ]);
  const bars = page.select("[style*=width]", "share-5");
  expect(bars.map(({ style }) => style.width)).toEqual(["60%", "100%"]);
  // The replicas before, after, and for a narrow table the removed ones again.
  expect(page.table("reassign-table").slice(1)).toEqual([
    "orders-4 | 1 removed 2 2 3 added 1 removed | 120 B",
    "__consumer_offsets-9 | 1 removed 2 added 1 removed | 30 B",
  ]);
  expect(page.disabledReason("reassign-start")).toBe("Remove or accept the risks first.");
  await page.click("move-force");
  expect(page.text("reassign-curl")).toContain(`'{"empty":[2],"throttle":5000,"force":true}'`);
  expect(page.text("reassign-kafka")).toMatch(/host1:9091,host2:9092,host3:9093 .* --throttle 5000 --execute$/);
  await page.click("reassign-start");
  expect(page.writes.filter(([request]) => request.includes("reassignments")).slice(0, 2)).toEqual([
    ["POST /reassignments?dry_run=1", { empty: [2] }],
    ["POST /reassignments", { version: 1, partitions: risky.partitions, throttle: 5_000, force: true }],
  ]);
});

test("each field of the form changes its own part of the goal", async () => {
  const page = await show(h(ReassignPage), { url: "/reassignments", views, http: { "POST /reassignments": plan() } });
  const planned = () => page.writes.findLast(([request]) => request.includes("reassignments"))?.[1];
  expect(page.choices("reassign-topic").slice(1)).toEqual(["audit", "orders", "__consumer_offsets"]);
  await page.fill("reassign-goal", "replication");
  await page.fill("reassign-factor", "2");
  await page.fill("reassign-topic", "audit");
  expect([page.choices("reassign-factor"), planned()]).toEqual([
    ["1", "2", "3"],
    { topics: ["audit"], replication: 2 },
  ]);
  await page.fill("reassign-goal", "move");
  await page.fill("reassign-partitions", "7");
  for (const [index, broker] of [
    [0, "3"],
    [1, "1"],
    [2, "2"],
    [1, ""],
  ] as const)
    await page.fill(`reassign-replica-${index}`, broker);
  expect(screen.getAllByTestId<HTMLSelectElement>(/^reassign-replica-/).map(({ value }) => value)).toEqual([
    "3",
    "2",
    "",
  ]);
  expect(planned()).toEqual({ partitions: [{ topic: "audit", partition: 7, replicas: [3, 2] }] });
  await page.fill("reassign-topic", "orders");
  expect([page.value("reassign-partitions"), page.disabledReason("reassign-start")]).toEqual([
    "",
    "There is no plan yet.",
  ]);
});

test("the progress has the totals, and each partition's own share, rate and time", async () => {
  const left = (bytes: number, rate: number, seconds: number) => ({
    bytes_left: bytes,
    bytes_per_second: rate,
    seconds_left: seconds,
  });
  const ongoing: OngoingReassignments = {
    partitions: 2,
    ...left(340, 25, 14),
    throttled_topics: [],
    data: [
      { topic: "orders", partition: 4, replicas: [2, 3], adding: [3], removing: [1], bytes: 400, ...left(300, 20, 15) },
      { topic: "audit", partition: 1, replicas: [1], adding: [1], removing: [3], bytes: 200, ...left(40, 5, 8) },
    ],
  };
  const http = { "GET /reassignments": ongoing, "DELETE /reassignments": { cancelled: ongoing.data } };
  const page = await show(h(ReassignPage), { views, http });
  expect(page.text("reassign-left")).toBe("340 B remaining at 25 B/s, about 14 s.");
  expect(page.table("reassign-under-way").slice(1)).toEqual([
    "orders-4 | 2 1 removed 2 3 added 1 removed | 25 % | 300 B | 20 B/s | 15 s",
    "audit-1 | 3 removed 1 added 3 removed | 80 % | 40 B | 5 B/s | 8 s",
  ]);
  page.respond({ "GET /reassignments": { ...ongoing, partitions: 0, throttled_topics: ["a", "b", "c", "d", "e"] } });
  await page.click("reassign-cancel");
  expect(page.toasts).toEqual(["Cancelled the reassignment of 2 partitions"]);
  expect(page.text("reassign-under-way")).toContain("throttled for a, b, c and 2 more topics.");
});

const election = {
  elected: [
    { topic: "__consumer_offsets", partition: 8, from: 2, to: 1 },
    { topic: "orders", partition: 1, from: 3, to: 2 },
    { topic: "audit", partition: 6, from: -1, to: 3 },
  ],
  unavailable: [{ topic: "orders", partition: 2, from: 1, to: 3 }],
};

test.each([
  [{ topic: "orders" }, "POST /elections?topic=orders&dry_run=1", "POST /elections?topic=orders"],
  [{}, "POST /elections?dry_run=1", "POST /elections"],
])("the election has the same scope as its preview: %j", async (scope, preview, request) => {
  const http = { "POST /elections": election };
  const page = await show(h(ElectLeadersDialog, { ...scope, onClose() {} }), { views, http });
  expect(page.table("elect-table").slice(1)).toEqual([
    "orders-1 | 3 2",
    "audit-6 | none 3",
    "__consumer_offsets-8 | 2 1",
  ]);
  expect(page.text("elect-unavailable")).toMatch(/^Skips 1 partition /);
  await page.click("elect-confirm");
  expect(page.writes.slice(0, 2)).toEqual([[preview], [request]]);
});

test("an election is offered for the user's partitions whose preferred leader is in sync", async () => {
  const partitions = [partition(0), partition(1, { leader: 3 }), partition(2, { leader: 1, isr: 0b110 })];
  const page = await show(h(ClusterLeaderImbalance), { views, http: { "POST /elections": election } });
  expect(page.lines("leaders-away")[0]).toBe("2 partitions are not led by the preferred leader.");
  await page.subscribe({ "topic:orders": topicView("orders", partitions) });
  await page.update(h(TopicLeaderImbalance, { topic: "orders" }));
  expect(page.lines("leaders-away")[0]).toBe("Broker 2 is in sync, but does not lead 1 of its preferred partitions.");
});
