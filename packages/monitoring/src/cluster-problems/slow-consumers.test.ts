import { groupPartitionColumns, problemRows } from "@vitrine/api";
import type { FaultRule } from "@vitrine/core";
import { afterEach, expect, test, vi } from "vitest";
import { cluster } from "../../test/consumed-cluster.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const KAFKAJS = { protocols: ["RoundRobinAssigner"], session_timeout_ms: 30_000, rebalance_timeout_ms: 60_000 };

test("PB42: groups with the same client id each count their lag from their own first fetch", () => {
  const { pass, join } = cluster();
  const replay = join("replay");
  replay.fetch(0, true);
  pass(5);
  const tail = join("tail");
  tail.fetch(1_005, true);
  pass(1);
  expect([replay.row().lag, tail.row().lag]).toEqual([2_012, 2]);
  expect(pass(100)).toEqual([]);
});

test("PB42: a consumer that stops fetching before its first commit is stalled", () => {
  const { pass, join, problems } = cluster();
  join("billing").fetch(1_000, false);
  expect([pass(60), pass(10)]).toEqual([[], ["warning group-stalled"]]);
  expect(problems()[0]!.record).toMatchObject({ offset: 1_000 });
});

test.each([
  [45, "no heartbeat within its session timeout", ["warning group-stopped"]],
  [300, "left", ["warning group-stopped"]],
  [45, "left", []],
])("PB42: a consumer that ends after %d s without a commit, because of %j, raises %j", (seconds, reason, expected) => {
  const { pass, join } = cluster();
  const consumer = join("billing");
  consumer.fetch(0, true);
  pass(seconds);
  consumer.leave(reason);
  expect(pass(15)).toEqual(expected);
  expect(consumer.row().verdict_text.startsWith("Stopped")).toBe(expected.length > 0);
  join("billing").commit(1_000, 1_000);
  expect(pass(1)).toEqual([]);
});

test.each([
  [295, {}, "critical group-stalled"],
  [100, {}, "warning group-stopped"],
  [400, {}, "warning group-stopped"],
  [67, KAFKAJS, "warning group-stopped"],
])("PB43: a stall is a warning until the member leaves after %d s (%j): %s", (seconds, client, expected) => {
  const { pass, join } = cluster();
  const consumer = join("billing", client);
  consumer.commit(1_000, 1_000);
  expect(pass(seconds)).toEqual(["warning group-stalled"]);
  consumer.leave();
  expect([pass(1), pass(30)]).toEqual([[expected], [expected]]);
});

test("PB12: a stall is critical once its records are about to expire", () => {
  const { engine, pass, join } = cluster();
  engine.setConfig("orders", "retention.ms", "100000");
  join("billing").commit(1_000, 1_000);
  expect([pass(70), pass(25)]).toEqual([["warning group-stalled"], ["critical group-stalled"]]);
});

test("PB11: commits in another partition neither hide a stuck one nor make the group draining", () => {
  const { pass, join } = cluster();
  const consumer = join("billing");
  const texts = new Set<string>();
  const listed = pass(80, (end) => {
    if (end % 5 === 0) consumer.commit(end, 1_000);
    if (end > 1_020) texts.add(consumer.row().verdict_text.split(" ")[0]!);
  });
  expect([listed, [...texts]]).toEqual([["warning group-stalled"], ["Busy", "Stalled:"]]);
});

test("an HTTP member that stops polling is reported without fetches, and in its own terms (PB42, PB44)", () => {
  const { pass, join, problems } = cluster();
  const consumer = join("billing", { client_id: "vitrine-http", protocols: ["range", "RoundRobinAssigner"] });
  expect(pass(70)).toEqual(["warning group-stalled"]);
  expect(problems()[0]!.next_step).toContain("commits");
  consumer.commit(5, 5);
  pass(10);
  consumer.leave("left; client reason: the client did not poll for 10 s (max_poll_interval_ms)");
  expect(pass(1)).toEqual(["critical group-stalled"]);
  expect(problems()[0]!.next_step).toContain("max_poll_interval_ms");
});

test("PB32: a KafkaJS consumer that keeps giving up on its first record is reported, and not as a timeout", () => {
  const { pass, join, problems } = cluster();
  for (const seconds of [22, 35, 48]) {
    const consumer = join("billing", KAFKAJS);
    consumer.fetch(1_000, true);
    pass(seconds);
    consumer.leave();
    pass(5);
  }
  expect(problems()).toMatchObject([{ title: expect.stringContaining("keeps restarting before its first commit") }]);
});

test.each([true, false])("PB44: expired KafkaJS sessions suggest a crash, then long work (commits: %s)", (commits) => {
  const { pass, join, problems } = cluster();
  for (let start = 0; start < 4; start++) {
    const consumer = join("billing", KAFKAJS);
    if (commits) consumer.commit(1_000, 1_000);
    else consumer.fetch(1_000, false);
    pass(31);
    consumer.leave("no heartbeat within its session timeout");
    pass(9);
  }
  expect(problems()[0]!.next_step).toMatch(/crash.*log.*Skip record.*exceeds sessionTimeout.*heartbeat\(\)/);
  expect(problems()[0]!.next_step).not.toContain("because");
});

test.each([
  [["ui-1798779000123", "ui-1798779031456", "ui-1798779062789"], 1],
  [["6f1c2a9e-abcd-4e11-9c3a-0b1d2e3f4a5b", "0a7e55d1-17f2-4b6c-beef-93c4d5e6f708"], 1],
  [["billing-1", "billing-2", "mailer"], 3],
])("PB45: the groups %j, one after the other, leave %d stops", (ids, count) => {
  const { pass, join } = cluster();
  for (const id of ids) {
    const consumer = join(id);
    pass(40, (end) => consumer.commit(end, end));
    consumer.leave();
    pass(15);
  }
  expect(pass(1)).toHaveLength(count);
});

test.each([
  [100_000, ["warning group-stalled"]],
  [3, []],
])("PB46: commits that are %d ahead of the reported end raise %j", (ahead, expected) => {
  const { pass, join } = cluster();
  const consumer = join("billing");
  expect(pass(70, (end) => consumer.commit(end + ahead, end))).toEqual(expected);
  expect(pass(1, (end) => consumer.commit(end, end))).toEqual([]);
});

test("PB46: a group without members is not stalled by the offset past the end that a tool has left", () => {
  const { pass, join } = cluster();
  pass(1);
  const tool = join("billing");
  tool.commit(100_000, 100_000);
  pass(2);
  tool.leave();
  expect(pass(100)).toEqual([]);
  expect(tool.row()).toMatchObject({ level: "ok", verdict_text: expect.stringMatching(/^Offset past the end/) });
});

test("PB46: a reset is healthy, and the third return to the same records is not", () => {
  const { pass, join } = cluster();
  const consumer = join("billing");
  const run = (to: (end: number) => number) => pass(40, (end) => consumer.commit(end % 40 === 20 ? to(end) : end, end));
  expect([1, 2, 3].flatMap(() => run((end) => end - 5))).toEqual([]);
  const recover = () => pass(360, (end) => consumer.commit(end, end));
  recover();
  expect([1, 2, 3].map(() => run(() => 0))).toEqual([[], [], ["warning group-stalled"]]);
  expect(consumer.row()).toMatchObject({ level: "warning", verdict: "rewound" });
  expect(recover()).toEqual([]);
});

test.each([0, 1_000])("PB44: a KafkaJS batch from offset %d is busy for 5 min, and then stalled", (start) => {
  const { pass, join } = cluster();
  const consumer = join("billing", KAFKAJS);
  consumer.fetch(start, false);
  expect([pass(290), consumer.row().verdict_text.slice(0, 4)]).toEqual([[], "Busy"]);
  expect(pass(15)).toEqual(["warning group-stalled"]);
});

test("ever longer batches are busy and then falling behind, but not stalled (PB12, PB28)", () => {
  const { pass, join } = cluster();
  const consumer = join("billing", KAFKAJS);
  consumer.fetch(1_000, false);
  let offset = 1_000;
  const texts: string[] = [];
  for (const records of [1, 2, 6, 15, 37]) {
    expect(pass(Math.ceil(records * 2.5))).not.toContain("warning group-stalled");
    texts.push(consumer.row().verdict_text.split(" ")[0]!);
    offset += records;
    consumer.commit(offset, offset);
  }
  expect(texts.slice(2)).toEqual(["Busy", "Busy", "Falling"]);
  expect(pass(100)).toEqual(["warning group-falling-behind"]);
});

test("PB117: a partition without progress is not draining while its member drains another", () => {
  const { live, pass, join } = cluster();
  const consumer = join("billing");
  live.watch({ kind: "group", group: "billing" });
  pass(50, (end) => consumer.commit((end - 1_000) * 10, 900));
  const verdicts = live.tables.snapshot("group_partitions").map((row) => groupPartitionColumns.get(row, "verdict"));
  expect(verdicts).toEqual(["draining", "behind"]);
  expect(consumer.row().verdict_text).toContain("no progress on orders-1");
});

test("PB117: a group whose member has timed out before a commit is not busy, and its lag is unknown", () => {
  const { live, pass, join } = cluster();
  const consumer = join("billing", KAFKAJS);
  consumer.fetch(1_000, false);
  pass(30);
  consumer.leave("no heartbeat within its session timeout");
  live.refresh();
  expect(consumer.row().verdict_text).toBe("No members and no committed offsets");
  pass(15);
  expect(consumer.row().lag).toBeNull();
});

test("PB117: a group without members that has just committed is not called stopped", () => {
  const { pass, join } = cluster();
  const consumer = join("billing");
  consumer.leave();
  consumer.commit(990, 990);
  pass(2);
  expect(consumer.row().verdict_text).toMatch(/^No members: lag/);
});

test("PB115: a rare commit that leaves over a minute of records unread is not keeping up", () => {
  const { pass, join } = cluster();
  const consumer = join("billing");
  consumer.commit(1_000, 1_000);
  pass(30);
  consumer.commit(1_010, 1_010);
  pass(90);
  consumer.commit(1_030, 1_030);
  pass(2);
  expect(consumer.row().verdict).toBe("behind");
});

test.each([
  ["KafkaJS", ["payments"], [0], { orders: [1] }, 30],
  ["KafkaJS with a common topic", ["orders", "payments"], [0], { orders: [1] }, 120],
  ["librdkafka", ["payments"], [0, 1], { payments: [0] }, null],
])("PB75: different subscriptions, as assigned by %s", (_client, topics, orders, assigned, seconds) => {
  const { engine, pass, join, problems } = cluster();
  engine.create("payments", 1);
  const group = join("app");
  group.setMembers(
    { member_id: "a", client_id: "shop", host: "/h", topics: ["orders"], assigned: { orders } },
    { member_id: "b", client_id: "bank", host: "/h", topics, assigned },
  );
  const commit = (end: number) => group.commit(end, seconds === 30 ? 1_000 : end);
  expect(pass(seconds ?? 600, commit)).toEqual([]);
  if (seconds === null) return;
  for (const more of [2, 300]) expect(pass(more, commit)).toEqual(["warning group-id-shared"]);
  expect(problems()[0]!.evidence).toContain("No member reads 1 partition of payments");
  expect(JSON.stringify(problems())).not.toContain("hangs");
  expect(group.row().verdict_text).toBe("Stalled: its members subscribe to different topics");
});

test.each([
  [20, "left", []],
  [65, "no heartbeat within its session timeout", []],
  [65, "left", ["warning group-stopped"]],
])("PB76: a new group that ends after %d s (%s) leaves %j", (seconds, reason, expected) => {
  const { pass, join } = cluster();
  const visit = () => {
    const consumer = join("peek", { session_timeout_ms: 45_000 });
    pass(1);
    pass(seconds, (end) => consumer.commit(end, end));
    consumer.leave(reason);
    return consumer;
  };
  const { row } = visit();
  expect([pass(62), pass(600)]).toEqual([expected, expected]);
  expect(row().level).toBe(expected.length > 0 ? "warning" : "ok");
  visit();
  expect(pass(600)).toEqual(["warning group-stopped"]);
});

test("PB77: stopped groups are one row, whose ids dismiss all of them and nothing else", () => {
  const { monitor, pass, join, problems } = cluster();
  const consumers = ["hangs", "a", "b", "c"].map((name) => join(name));
  pass(40, (end) => consumers.forEach((consumer) => consumer.commit(end, end)));
  for (const consumer of consumers.slice(1)) consumer.leave();
  expect(pass(100)).toHaveLength(4);
  const rows = problemRows(problems());
  expect(rows.map(({ title }) => title)).toEqual([
    "3 groups have stopped consuming",
    "Group hangs is stalled on orders",
  ]);
  for (const id of rows[0]!.foldedIds!) monitor.dismiss(monitor.find(id, undefined)!);
  expect(pass(1)).toEqual(["warning group-stalled"]);
});

test("PB73: an injected outage explains only the stops that follow it", () => {
  const { live, pass, join, problems } = cluster();
  const consumers = ["before", "during"].map((name) => join(name));
  pass(40, (end) => consumers.forEach((consumer) => consumer.commit(end, end)));
  consumers[0]!.leave();
  pass(15);
  const selectors = { topic: null, group: null, clientId: null, transactionalId: null, broker: null };
  const rule = { id: 1, outage: "refuse", ...selectors } as FaultRule;
  live.disruptions.setOwn([{ ownerId: "a", id: 1, kind: "outage", text: "" }], [rule]);
  consumers[1]!.leave();
  pass(15);
  expect(problems()).toMatchObject([{ resource: { name: "before" } }]);
});
