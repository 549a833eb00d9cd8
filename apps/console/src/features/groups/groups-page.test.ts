import { createElement as h } from "react";
import { expect, test } from "vitest";
import { alice, clusterView, flowGraph, group, groupsView, scrambled } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { hasHiddenTotals } from "./hidden-totals.ts";
import { healthLabel } from "./group-state.tsx";
import { GroupsPage } from "./groups-page.tsx";
import { NoGroups } from "./no-groups.tsx";

const views = {
  groups: groupsView(
    group("billing", 1, { level: "warning", verdict_text: "Lost records: 7 were deleted" }),
    group("Audit", 2, {
      state: "Empty",
      topics: ["logins", "Payments"],
      topics_count: 5,
      verdict: "idle",
      verdict_text: "Idle: no lag",
    }),
    group("search", 3, { level: "critical", verdict: "stalled", verdict_text: "Stalled: lag of 903 offsets" }),
    group("mailer", 4, {
      type: "consumer",
      coordinator: -1,
      level: "warning",
      verdict_text: "Coordinator unreachable: last state",
    }),
  ),
};

test("each group has its own row, the least healthy first", async () => {
  const page = await show(h(GroupsPage), { views });
  expect(page.table("group-table")).toEqual([
    "Group | State | Type | Members | Topics | Coordinator | Lag | Time lag | Max partition lag | Trend | Health",
    "search | Stable | classic | 3 | orders | broker 3 | 903 | 43 s | orders-3 803 | | Stalled",
    "mailer | Stable | consumer | 4 | orders | unreachable | – | – | – | | Coordinator unreachable",
    "billing | Stable | classic | 1 | orders | broker 3 | 901 | 41 s | orders-1 801 | | Lost records",
    "Audit | Empty | classic | 2 | logins, Payments and 3 more | broker 3 | 902 | 42 s | orders-2 802 | | Idle",
  ]);
  expect(page.all(/-verdict$/).map(({ dataset }) => dataset["level"])).toEqual([
    "critical",
    "warning",
    "warning",
    "ok",
  ]);
  await page.click("group-mailer");
  expect(page.url).toBe("/groups/mailer");
});

test.each([
  ["q=+AUD", ["Audit"]],
  ["q=payments", ["Audit"]],
  ["q=ill", ["billing"]],
  ["state=Stable&q=l", ["mailer", "billing"]],
])("the filter %s", async (query, ids) => {
  const page = await show(h(GroupsPage), { url: `/groups?${query}`, views });
  expect([page.keys("group-table"), page.text("group-count")]).toEqual([ids, `${ids.length} of 4 groups`]);
});

test("each column sorts by its own figure", async () => {
  const groups = [0, 1, 2, 3].map((row) => {
    const at = (field: number) => 10 + scrambled(row, field);
    const lags = { lag: at(3), worst_lag: at(4), worst: "orders/0", behind_s: at(5), lag_s: at(6) };
    return group(`g${at(0)}`, 1, { members: at(1), coordinator: at(2), ...lags });
  });
  const page = await show(h(GroupsPage), { views: { groups: groupsView(...groups) } });
  expect(await page.missorted("group-table", ["id", "members", "coordinator", "lag", "worst_lag", "lag_s"])).toEqual(
    [],
  );
});

test("an empty list names the readers of its own topic, and only a restricted user has hidden totals", async () => {
  const flow = flowGraph([
    ["topic:orders", "reader:tail", 1],
    ["topic:orders", "group:billing", 1],
    ["topic:orders", "subscribers:orders", 1],
    ["topic:audit", "reader:other", 1],
  ]);
  const props = { title: "None", topic: "orders", group: "new", readersOf: { topic: "orders" } };
  const page = await show(h(NoGroups, props), {
    views: { cluster: clusterView() },
    http: { "GET /cluster/flow": flow },
  });
  expect(page.text("groupless-readers")).toBe("Reading without a group: tail, subscribers of orders");
  expect(page.text("no-groups-kafka")).toContain("host3:9093 --topic orders --group new ");
  const groups = [null, 5].map((lag) => group("billing", 1, { verdict: "unknown", lag }));
  expect(groups.map(hasHiddenTotals)).toEqual([false, false]);
  await show(null, { user: alice("DESCRIBE GROUP billing") });
  expect(groups.map(hasHiddenTotals)).toEqual([true, false]);
});

test("a short label says why a group makes no progress", () => {
  const causes = [{ blocked_by: "coordinator" }, { verdict_text: "Busy for 3 s" }, { verdict: "growing" }] as const;
  expect(causes.map((cause) => healthLabel(group("g", 1, cause)))).toEqual([
    "waits for cluster",
    "busy",
    "falling behind",
  ]);
});
