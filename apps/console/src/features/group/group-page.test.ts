import { type GroupEvent, type GroupMemberInfo, groupPartitionColumns, type GroupPartitionFields } from "@vitrine/api";
import type { GroupFields, GroupViewInfo } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, alice, clusterView, group, node, scrambled } from "../../../test/fixtures.ts";
import { type Setup, show } from "../../../test/page.ts";
import { GroupPage } from "./group-page.tsx";
import { SkipRecordButton } from "./skip-record.tsx";

const member = (name: string, fields: Partial<GroupMemberInfo>): GroupMemberInfo => ({
  member_id: `${name}-id`,
  instance_id: null,
  client_id: name,
  host: `/${name}.host`,
  session_timeout_ms: 45_000,
  rebalance_timeout_ms: 30_000,
  protocols: ["range"],
  topics: ["orders"],
  assigned: {},
  target: fields.assigned ?? {},
  revoking: {},
  leader: false,
  ...fields,
});
const row = (topic: string, p: number, owner: string | null, fields: Partial<GroupPartitionFields> = {}) =>
  groupPartitionColumns.row({
    topic,
    p,
    committed: 100 + p,
    end: 200 + p,
    log_start: 10 + p,
    lag: 20 * (p + 1),
    lag_s: 50 + p,
    behind_s: 40 + p,
    member: owner && `${owner}-id`,
    client_id: owner,
    commit_ts: ago(30 + p),
    metadata: "",
    rate: 7 + p,
    verdict: "behind",
    leader: 1,
    ...fields,
  });
const members = [
  member("anna", { assigned: { orders: [0, 1] }, target: { orders: [0] }, revoking: { orders: [1] }, leader: true }),
  member("bert", { assigned: { audit: [3] }, target: { audit: [3], orders: [1] }, instance_id: "pod-b" }),
];
const rows = [
  row("orders", 1, "anna", { leader: 2 }),
  row("audit", 3, "bert", { metadata: "v2" }),
  row("orders", 0, "anna", { verdict: "caught_up" }),
  row("orders", 2, null, { committed: 5 }),
];
function groupView(summary: Partial<GroupFields> = {}, partitions = rows, own = members) {
  const history: GroupViewInfo["history"] = [
    [ago(20), 300, 90, 12],
    [ago(10), 500, 95, 55],
  ];
  const info = {
    group: "billing",
    summary: group("billing", 2, summary),
    coordinator_partition: 29,
    members: own,
    members_omitted: 0,
    history,
  };
  return { "group:billing": { rows: partitions, info: info satisfies GroupViewInfo } };
}
const cluster = clusterView([node(1), node(2, { state: "down" }), node(3)]);
const showGroup = (views: Setup["views"] = groupView(), setup: Setup = {}) =>
  show(h(GroupPage), { url: "/groups/billing", route: "/groups/$group", views: { cluster, ...views }, ...setup });

test("the headline, details and charts have the group's figures, and each partition has its own row", async () => {
  const page = await showGroup();
  expect(page.figures()).toEqual({
    "Lag in offsets": "902",
    "Time lag": "42 s",
    Coordinator: "broker 3 __consumer_offsets-29",
    Generation: "62",
    Assignor: "range type classic",
    Partitions: "72 in 1 topic",
    "Last commit": "32 s ago",
  });
  expect(page.table("group-partition-table")).toEqual([
    "Topic | # | Time lag | Lag | | Health | Consumer | Committed | End offset | Offsets / s | " +
      "Last commit | Leader | Metadata |",
    "audit | 3 | 43 s | 80 | | behind | 2 bert | 103 | 203 | 10.0 | 33 s ago | 1 | v2 |",
    "orders | 0 | 40 s | 20 | | keeping up | 1 anna | 100 | 200 | 7.0 | 30 s ago | 1 | |",
    "orders | 1 | 41 s | 40 | | no leader | 1 anna moving to member 2 | 101 | 201 | 8.0 | 31 s ago | none | |",
    "orders | 2 | 42 s | 60 | | out of range | unassigned | 5 | 202 | 9.0 | 32 s ago | 1 | |",
  ]);
  const bars = page.select("[style*=transform]", "group-partition-table");
  expect(bars.map(({ style }) => style.transform)).toEqual([1, 0, 0.5, 0.75].map((share) => `scaleX(${share})`));
  expect(page.texts("chart-summary")).toEqual([
    "Samples of 20 s: offsets, all partitions between 300 and 902.",
    "Samples of 20 s: oldest uncommitted record between 12 s and 55 s.",
  ]);
  expect(page.text()).toContain("Members Stable for 12 s, 2 members");
});

test("each column sorts by its own figure", async () => {
  const mixed = [0, 1, 2, 3].map((p) => {
    const [committed, end, lag, behind_s, lag_s, rate, age] = [0, 1, 2, 3, 4, 5, 6].map((at) => 10 + scrambled(p, at));
    return row("orders", p, null, {
      committed,
      end,
      lag,
      behind_s,
      lag_s,
      rate,
      commit_ts: age,
    } as GroupPartitionFields);
  });
  const page = await showGroup(groupView({}, mixed, []));
  expect(await page.missorted("group-partition-table", ["committed", "end", "lag", "lag_s", "rate"])).toEqual([]);
});

test("members list their own partitions, and keep their numbers when a rebalance moves some", async () => {
  const page = await showGroup();
  expect(page.texts("group-member")).toEqual([
    "1 anna /anna.host Group leader anna-id, session timeout 45 s, subscribed to orders, " +
      "assignors: range orders 0 1 2 revoking orders 1",
    "2 bert /bert.host static, pod-b bert-id, session timeout 45 s, subscribed to orders, " +
      "assignors: range audit 3 waiting for orders 1",
  ]);
  const after = [
    member("bert", { assigned: { audit: [3], orders: [1] } }),
    member("carl", { assigned: { orders: [0] } }),
  ];
  const moved = [row("orders", 0, "carl"), row("orders", 1, "bert"), row("audit", 3, "bert")];
  await page.push(groupView({ generation: 63 }, moved, after));
  expect(
    page
      .all(/^ownership-/)
      .map(({ dataset, title }) => [dataset["slides"], Number(dataset["member"]), title || undefined]),
  ).toEqual([
    ["audit/3", 2, undefined],
    ["orders/1", 2, "Moved from member 1 anna"],
    ["orders/0", 1, "Moved from member 1 anna"],
  ]);
});

test("without a coordinator the lag is unknown, and a transaction that blocks the group is named", async () => {
  const held = [
    { topic: "orders", p: 0, lso: 150, hw: 190 },
    { topic: "orders", p: 1, lso: 101, hw: 126 },
  ];
  const transactions = { info: { held, unavailable: [] } };
  const page = await showGroup({ ...groupView({ coordinator: -1, level: "warning" }), transactions });
  expect(page.figures()).toMatchObject({
    "Lag in offsets": "–",
    "Time lag": "–",
    Coordinator: "none __consumer_offsets-29",
  });
  expect(page.texts(/^group-partition-.*-lag$/)).toEqual(["–", "–", "–", "–"]);
  expect(page.text("group-held-back")).toMatch(/^An open transaction blocks 25 offsets on orders-1 /);
  expect(page.links("group-held-back")).toEqual(["/transactions?held=orders/1"]);
});

test("the timeline has this group's rebalances, newest first, and its latest change of coordinator", async () => {
  const event = (seconds: number, fields: Partial<GroupEvent>) => {
    const same = { group: "billing", coordinator: 3, member: null, client_id: null, reason: null, from: null };
    const e: GroupEvent = {
      type: "group",
      change: "state",
      state: "Stable",
      generation: 5,
      members: 2,
      ...same,
      ...fields,
    };
    return [ago(seconds), e] as const;
  };
  const events = [
    event(50, { state: "PreparingRebalance", from: "Stable" }),
    event(47, { generation: 6, members: 3 }),
    event(40, { change: "coordinator" }),
    event(30, { state: "PreparingRebalance" }),
    event(22, { generation: 7, members: 4 }),
    event(15, { change: "coordinator" }),
    event(9, { change: "coordinator", group: "other" }),
  ];
  const page = await showGroup(groupView(), { events });
  expect(page.texts("rebalance-row")).toEqual([
    "11:59:30.000 Generation 7 with 4 members after 8.0 s",
    "11:59:10.000 Generation 6 with 3 members after 3.0 s",
  ]);
  const band = page.select("[style*=flex-grow]", "rebalance-band");
  expect(band.map(({ style }) => Math.round(50 * Number(style.flexGrow)))).toEqual([3, 17, 8, 22]);
  expect(page.text("group-coordinator-moved")).toBe("moved 15 s ago");
});

test("a reset commits the offsets that were previewed, and only if the offsets are unchanged", async () => {
  const move = (partition: number, before: number | null, after: number) => ({
    topic: "orders",
    partition,
    before,
    after,
    log_start: 10 + partition,
    end: 200 + partition,
    clamped: after === 201,
  });
  const reply = { etag: '"e1"', partitions: [move(0, 100, 60), move(1, 101, 201), move(2, 70, 70), move(3, null, 13)] };
  const http = { "POST /groups/billing/offsets/reset": reply };
  const page = await showGroup(groupView({ members: 0 }, [], []), { http });
  await page.click("reset-offsets");
  await page.fill("reset-offsets-to", "shift");
  await page.fill("reset-offsets-value", "-40");
  expect(page.table("reset-offsets-table").slice(1)).toEqual([
    "orders-0 | 100 60 | 40 offsets reprocessed | 10 – 200 |",
    "orders-1 | 101 201 | 100 offsets skipped | 11 – 201 | clamped",
    "orders-2 | 70 70 | unchanged | 12 – 202 |",
    "orders-3 | – 13 | first commit | 13 – 203 |",
  ]);
  expect(page.text("reset-offsets-confirm")).toBe("Reset 3 partitions");
  await page.fill("reset-offsets-topic", "orders");
  expect(page.writes.at(-1)).toEqual([
    "POST /groups/billing/offsets/reset?dry_run=1",
    { shift: -40, topics: ["orders"] },
  ]);
  await page.click("reset-offsets-confirm");
  expect(page.writes.at(-1)).toEqual([
    "POST /groups/billing/offsets/reset",
    { offsets: { orders: { 0: 60, 1: 201, 2: 70, 3: 13 } } },
  ]);
  expect(page.lastHeaders.get("if-match")).toBe('"e1"');
});

test("only an empty group can be deleted, with DELETE on it and its name typed", async () => {
  const user = alice("DELETE GROUP billing", "READ TOPIC audit");
  const http = (members: number) => ({ "DELETE /groups/billing": { etag: '"e1"', members, partitions: 72 } });
  const page = await showGroup(groupView(), { user, http: http(2) });
  expect(page.disabledReason("reset-offsets")).toBe("Requires READ on group billing.");
  await page.click("delete-group");
  await page.fill("delete-group-typed", "billing");
  expect(page.disabledReason("delete-group-confirm")).toMatch(/^billing has 2 members\./);
  expect(page.text("delete-group-dialog")).toContain("committed offsets of 72 partitions");
  expect(page.all("show-waiting-records").map((button) => button.getAttribute("aria-disabled") !== "true")).toEqual([
    true,
    false,
    false,
    false,
  ]);
  await page.poll(http(0));
  await page.click("delete-group-confirm");
  expect([page.writes.at(-1), page.url]).toEqual([["DELETE /groups/billing"], "/groups"]);
});

test("a partition's menu opens the records that wait in that partition", async () => {
  const page = await showGroup();
  await page.click(page.all("show-waiting-records")[2]!);
  expect(page.url).toBe("/topics/orders?tab=messages&from=group:billing&p=1");
});

test("a skip names the records before the failing one, in the partition that was chosen", async () => {
  const candidates = [
    { topic: "orders", partition: 1 },
    { topic: "audit", partition: 3 },
  ];
  const http = {
    "POST /groups/billing/offsets/skip?dry_run=1": (_url: URL, { offset }: { offset?: number }) => ({
      offset: offset ?? 40,
      before: 40,
      others: offset === 47 ? 5 : 0,
    }),
    "POST /groups/billing/offsets/skip": { resumed: true },
    "GET /topics/audit/partitions/3/records/40": { value: "first", encoding: "text" },
    "GET /topics/audit/partitions/3/records/47": { value: "poison", encoding: "text" },
  };
  const page = await show(h(SkipRecordButton, { group: "billing", record: candidates[0]!, candidates }), { http });
  await page.click("skip-record");
  expect(page.disabledReason("skip-confirm")).toBe("Choose a partition.");
  await page.click("audit-3");
  expect([page.lines("skip-dialog")[0], page.has("skip-others")]).toEqual(["Skip offset 40 of audit-3", false]);
  await page.fill("skip-offset", "39");
  expect(page.disabledReason("skip-confirm")).toMatch(/reads offset 40 next/);
  await page.fill("skip-offset", "47");
  await page.pass(250);
  expect(page.text("skip-dialog")).toContain('"poison" This also skips 5 records, at offsets 40 to 46.');
  expect(page.links("skip-others")).toEqual(["/topics/audit?tab=messages&p=3&from=40&find=offset+<+47&q=offset+<+47"]);
  await page.click("Skip 6 records");
  const body = { topic: "audit", partition: 3, offset: 47, from: 40, remove_members: true };
  expect(page.writes.at(-1)).toEqual(["POST /groups/billing/offsets/skip", body]);
  expect(page.toasts).toEqual(["Skipped offsets 40 to 47 of audit-3. billing has resumed."]);
});

test("a group has no partitions only once its coordinator has said so", async () => {
  const known = groupView({}, []);
  expect((await showGroup(known)).texts("group-partition-table").join()).toContain("has no committed offsets");
  const unknown = { "group:billing": { rows: [], info: { ...known["group:billing"].info, summary: null } } };
  expect((await showGroup(unknown)).texts("group-partition-table").join()).toContain("are not known yet");
});
