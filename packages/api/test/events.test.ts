/** Every number and name of an event differs, so each message must have the right one in each position. */
import { expect, test } from "vitest";
import { describeLostOffsets, describeSpans } from "../src/records/offset-spans.ts";
import { eventConcerns } from "../src/views/cluster-view.ts";
import { describeEvent, type LiveEvent } from "../src/views/events.ts";
import { parseView } from "../src/views/views.ts";

const PARTITION = {
  topic: "orders",
  p: 7,
  leader: 1,
  epoch: 8,
  partition_epoch: 9,
  isr: [1, 4],
  replicas: [1, 2, 3, 4, 5],
};
const SPANS = [
  { first_offset: 10, last_offset: 12 },
  { first_offset: 20, last_offset: 20 },
];
const GROUP = {
  type: "group",
  group: "billing",
  member: "m",
  members: 3,
  generation: 6,
  coordinator: 2,
  reason: "why",
};
const DISCARD = { type: "discard", ...PARTITION, ...SPANS[0], broker: 2, acknowledged: 2, exact: true, omitted: 0 };
const EVENTS = {
  leader: { type: "leader", ...PARTITION, from: 2 },
  isr: { type: "isr", ...PARTITION, p: 6, added: [4], removed: [2, 3] },
  broker: { type: "broker", broker: 2, epoch: 8, change: "restarted" },
  controller: { type: "controller", has_quorum: true, controller: 1, from: 2, epoch: 8 },
  config: { type: "config", resource: "topic", name: "audit", changes: [{ key: "a", old: "1", value: null }] },
  admin: { type: "admin", action: "topic-created", topic: "orders", partitions: 5, rf: 3 },
  process: { type: "process", node: 2, pid: 77, state: "online", from: "frozen", reason: null },
  group: { ...GROUP, change: "member-left" },
  repair: { type: "repair", change: "repaired", topic: "orders", p: 7, broker: 2, ranges: SPANS, offsets: 9 },
};

test.each<[object, RegExp]>([
  [EVENTS.leader, /^Broker 1 leads orders-7 instead of broker 2, epoch 8, 2 of 5 /],
  [{ ...EVENTS.leader, from: -1 }, /^Broker 1 leads orders-7, /],
  [{ ...EVENTS.leader, leader: -1 }, /^orders-7 has no leader \(was broker 2\)/],
  [EVENTS.isr, /^Brokers 2, 3 left, broker 4 joined .* orders-6: 2 of 5 /],
  [EVENTS.broker, /^Broker 2 restarted, broker epoch 8$/],
  [{ ...EVENTS.broker, change: "registered" }, /^Broker 2 registered, broker epoch 8$/],
  [EVENTS.controller, /^Node 1 .* instead of node 2, epoch 8$/],
  [{ ...EVENTS.controller, has_quorum: false }, /quorum lost/],
  [EVENTS.config, /topic audit changed: a 1 → \(default\)$/],
  [EVENTS.admin, /^Topic orders .* 5 partitions, replication factor 3$/],
  [EVENTS.process, /^Node 2 resumed \(pid 77\)$/],
  [{ ...EVENTS.process, from: "isolated" }, /^Node 2 is back on the network/],
  [{ ...EVENTS.process, state: "down", reason: "killed" }, /^Node 2 is down: killed$/],
  [EVENTS.group, /^Member m left group billing, 3 members now: why$/],
  [{ ...GROUP, change: "coordinator" }, /^Broker 2 .* of group billing: why$/],
  [{ ...GROUP, change: "state", state: "CompletingRebalance" }, /generation 6 with 3 members and /],
  [{ ...GROUP, change: "state", state: "Stable" }, /generation 6 with 3 members$/],
  [{ ...GROUP, change: "state", state: "Reconciling" }, /epoch 6 with 3 members$/],
  [EVENTS.repair, /^Broker 2 repaired offsets 10 to 12, 20 and 5 more of orders-7$/],
  [
    { ...DISCARD, cause: "restart" },
    /^Broker 2 discarded 3 records at offsets 10 to 12 .* stopped .* broker 1, .*\. 2 records/,
  ],
  [{ ...DISCARD, cause: "leader-change", exact: false, omitted: 4 }, /lost its leadership.* Up to 2 records.* 4 more/],
  [{ ...DISCARD, cause: "unclean-election" }, /even with acks=all$/],
])("event %$ is described as %s", (event, message) => {
  expect(describeEvent(event as LiveEvent)).toMatch(message);
});

test.each([
  ["cluster", "broker controller process"],
  ["quorum", "controller process"],
  ["topics", "config admin"],
  ["topic:*", "leader isr admin"],
  ["topic:orders", "leader isr admin repair"],
  ["topic:audit", "config"],
  ["partition:orders/6", "isr admin"],
  ["group:billing", "group"],
  ["group:other", ""],
  ["clients", ""],
])("the view %s gets the events of the types %j", (view, types) => {
  const concerned = Object.values(EVENTS).filter((event) => eventConcerns(parseView(view)!, event as LiveEvent));
  expect(concerned.map(({ type }) => type).join(" ")).toBe(types);
});

test("both ends of a span are included", () => {
  expect([SPANS, SPANS.slice(1)].map((spans) => describeSpans(spans))).toEqual(["offsets 10 to 12, 20", "offset 20"]);
  const lost = [
    { first_offset: 5, last_offset: 9 },
    { first_offset: 5, last_offset: null },
  ];
  expect(lost.map((loss) => describeLostOffsets(loss as never))).toEqual(["offsets 5 to 9", "offsets 5 and later"]);
});
