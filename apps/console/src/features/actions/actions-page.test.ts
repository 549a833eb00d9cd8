import type { ActionChangeRow, ActionRow } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { ActionsPage } from "./actions-page.tsx";

const change = (name: string, field: string, before: string | null, after: string | null): ActionChangeRow => ({
  of: "topic",
  name,
  field,
  before,
  after,
  is_cut: false,
});
const entry = (id: number, action: string, user: string, changes: ActionChangeRow[], more = 0): ActionRow => ({
  id,
  time_ms: ago(60 - id),
  action,
  principal: `User:${user}`,
  via: id === 1 ? "kafka" : "console",
  address: `10.0.0.${id}`,
  software: `tool/${id}`,
  changes,
  more,
});
const deleted = (name: string, partitions: string, factor: string) => [
  change(name, "partitions", partitions, null),
  change(name, "replication factor", factor, null),
];
const data = [
  entry(3, "delete-topics", "carol", [...deleted("old", "6", "2"), ...deleted("older", "4", "3")]),
  entry(2, "alter-configs", "bob", [
    change("orders", "retention.ms", "5", "9"),
    change("audit", "segment.ms", null, "7"),
  ]),
  entry(1, "create-partitions", "alice", [change("audit", "partitions", "3", "8")]),
];
const showLog = (query: string, entries = data) =>
  show(h(ActionsPage), { url: `/actions?${query}`, http: { "GET /actions": { data: entries } } });

test("each entry has its own row", async () => {
  expect((await showLog("")).table("action-table")).toEqual([
    "Time | Action | Change | Principal | Address | Via | Software",
    "11:59:03 | Topics deleted | old, older | carol | 10.0.0.3 | console | tool/3",
    "11:59:02 | Configs changed | orders, audit | bob | 10.0.0.2 | console | tool/2",
    "11:59:01 | Partitions added | audit: partitions 3 → 8 | alice | 10.0.0.1 | kafka | tool/1",
  ]);
});

test.each([
  ["name=audit", ["2", "1"]],
  ["name=audit&action=alter-configs", ["2"]],
  ["by=CAROL", ["3"]],
  ["by=tool/1", ["1"]],
])("the filter %s", async (query, ids) => {
  const page = await showLog(query);
  expect([page.keys("action-table"), page.text("action-count")]).toEqual([
    ids,
    `${ids.length} of 3 actions, newest first`,
  ]);
});

test("the drawer reverts each setting to its own earlier value, and recreates each deleted topic", async () => {
  const page = await showLog("entry=2");
  expect(page.figures("action-drawer")).toEqual({
    Time: "2026-06-15 11:59:02.000",
    Principal: "User:bob",
    Source: "10.0.0.2, via the console",
    Software: "tool/2",
  });
  expect(page.text("action-changes")).toBe(
    "topic orders retention.ms: 5 → 9 Revert topic audit segment.ms: none → 7 Revert",
  );
  expect(page.links("action-changes")).toEqual([
    "/topics/orders?tab=config&edit=retention.ms&to=5",
    "/topics/audit?tab=config&edit=segment.ms",
  ]);
  await page.click("action-row");
  expect(page.texts("curl-kafka").map((command) => command.split("--create ")[1])).toEqual([
    "--topic old --partitions 6 --replication-factor 2",
    "--topic older --partitions 4 --replication-factor 3",
  ]);
});
