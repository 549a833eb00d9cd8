import { describeEvent, type LiveEvent } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago } from "../../../test/fixtures.ts";
import { NOW, show } from "../../../test/page.ts";
import { eventLog } from "../../live/event-log.ts";
import { pointInTimeStore } from "../../live/point-in-time.ts";
import { publish } from "../../live/store.ts";
import { collapseEvents } from "./collapsed-events.ts";
import { nodesOf, subjectOf, toneOf } from "./event-attributes.ts";
import { EventsPage } from "./events-page.tsx";
import { RecentEvents } from "./recent-events.tsx";

const replicas = { epoch: 4, partition_epoch: 9, isr: [1, 3], replicas: [1, 2, 3] };
const leader = (topic: string, p: number, from: number, to: number): LiveEvent => ({
  type: "leader",
  topic,
  p,
  from,
  leader: to,
  ...replicas,
});
const isr = (p: number, added: number[], removed: number[]): LiveEvent => ({
  type: "isr",
  topic: "audit",
  p,
  leader: 1,
  added,
  removed,
  ...replicas,
});
const broker = (id: number, change: "fenced" | "unfenced" | "disk-full"): LiveEvent => ({
  type: "broker",
  broker: id,
  change,
  epoch: 7,
  state: null,
});
const discard = (p: number, acknowledged: number): LiveEvent => ({
  type: "discard",
  topic: "orders",
  p,
  broker: 2,
  leader: 3,
  epoch: 4,
  first_offset: 5,
  last_offset: 8,
  acknowledged,
  exact: true,
  cause: "restart",
  omitted: p,
});
const five = (eventOf: (p: number) => LiveEvent) => [0, 1, 2, 3, 4].map(eventOf);

test.each<[string, LiveEvent[], string[]]>([
  [
    "five moves from one broker",
    five((p) => leader("orders", p, 2, p < 2 ? 3 : 1)),
    ["5 partitions moved from broker 2: now led by brokers 1, 3 within 400 ms"],
  ],
  ["moves from two brokers", five((p) => leader("orders", p, p % 2, 3)), []],
  ["five moves of one partition", five(() => leader("orders", 0, 2, 3)), []],
  [
    "a broker's return between its failures",
    five((p) => leader("orders", p, 2, 3)).toSpliced(2, 0, broker(2, "unfenced")),
    [],
  ],
  [
    "lost leaders",
    five((p) => leader("orders", p, 2, -1)),
    ["5 partitions went offline after losing their leader, broker 2 within 400 ms"],
  ],
  [
    "two interleaved changes of ISRs",
    [0, 1, 2, 3, 4].flatMap((p) => [isr(p, [], [2]), isr(p, [1, 3], [])]),
    [
      "Broker 2 left the ISR of 5 partitions within 800 ms",
      "Brokers 1, 3 joined the ISR of 5 partitions within 800 ms",
    ],
  ],
  [
    "discards, with those that have no event",
    five((p) => discard(p, 1)),
    ["Broker 2 discarded 15 ranges of records that it had written as leader: acknowledged records may be lost"],
  ],
])("collapsing %s", (_name, events, texts) => {
  const rows = collapseEvents(events.map((e, seq) => ({ seq, ts: 100 * seq, next: `${seq}`, e })));
  expect(rows.flatMap((row) => ("text" in row ? row.text : []))).toEqual(texts);
  expect(rows.flatMap((row) => ("events" in row ? row.events : row))).toHaveLength(events.length);
});

test.each<[LiveEvent, number[], string | null, string]>([
  [leader("orders", 0, 2, 3), [3, 2], "orders", "accent"],
  [leader("orders", 0, 2, -1), [2], "orders", "bad"],
  [isr(0, [3], [2]), [3, 2], "audit", "warn"],
  [isr(0, [3], []), [3], "audit", "good"],
  [broker(5, "fenced"), [5], null, "bad"],
  [broker(5, "disk-full"), [5], null, "warn"],
  [discard(0, 0), [2], "orders", "quiet"],
  [discard(0, 1), [2], "orders", "bad"],
  [{ type: "controller", controller: 8, from: 9, epoch: 3, has_quorum: false }, [8, 9], null, "bad"],
  [{ type: "config", resource: "broker", name: "6", changes: [] }, [6], null, "quiet"],
  [{ type: "config", resource: "topic", name: "6", changes: [] }, [], "6", "quiet"],
])("the nodes, subject and tone of event %#", (e, nodes, subject, tone) => {
  expect([nodesOf(e), subjectOf(e), toneOf(e)]).toEqual([nodes, subject, tone]);
});

const events = [
  [ago(50), broker(2, "fenced")],
  ...five((p) => leader(p < 4 ? "orders" : "audit", p, 2, 3)).map((e) => [ago(40), e] as const),
  [ago(30), leader("__consumer_offsets", 7, 1, 3)],
  [ago(20), isr(6, [4], [])],
] as const;

test("the list is newest first, expands a collapsed row, and opens the event that was clicked", async () => {
  const page = await show(h(EventsPage), { events });
  expect(page.table("event-table").slice(1, 3)).toEqual([
    "11:59:40.000 | ISR | Broker 4 joined the in-sync replicas of audit-6: 2 of 3 in sync | audit | 4",
    "11:59:20.000 | Leader | 5 partitions moved from broker 2: now led by broker 3 | 2 topics | 2, 3",
  ]);
  await page.click(page.all("event-row")[1]!);
  await page.click(page.all("event-row")[3]!);
  expect(page.lines("event-drawer")[1]).toMatch(/^Broker 3 leads orders-3 /);
  expect(page.figures("event-drawer")).toEqual({ Time: "2026-06-15 11:59:20.000", Cursor: "5", Topic: "orders" });

  await page.fire("event-table", "pointerMove", { pointerType: "mouse" });
  for (const [seq, e] of [broker(2, "unfenced"), leader("__consumer_offsets", 1, 1, 2)].entries())
    eventLog.add({ seq, ts: NOW, next: "9", e });
  await page.run(publish);
  expect(page.text("event-count")).toBe("7 events, newest first, 1 new");
  await page.fire("event-table", "pointerLeave");
  expect(page.text("event-count")).toBe("8 events, newest first");
});

test.each([
  ["internal=1", "8 events"],
  ["type=isr", "1 event of 7"],
  ["node=2", "6 events of 7"],
  ["topic=AUDIT", "2 events of 7"],
  ["topic=audit/4", "1 event of 7"],
])("the filter %s leaves %s", async (query, count) => {
  expect((await show(h(EventsPage), { url: `/events?${query}`, events })).text("event-count")).toBe(
    `${count}, newest first`,
  );
});

test("recent events end at the time of a historical view", async () => {
  const page = await show(h(RecentEvents, { includes: ({ type }) => type === "leader", count: 2, empty: "" }), {
    events,
  });
  const partitions = () => page.texts("event-row").map((text) => /leads (\S+)/.exec(text)?.[1]);
  expect(partitions()).toEqual(["__consumer_offsets-7", "audit-4"]);
  await page.run(() => pointInTimeStore.setState({ pointInTime: { at: "6", offset: 6, ts: ago(40), error: null } }));
  expect(partitions()).toEqual(["audit-4", "orders-3"]);
});

test("the events before a restart come from the history, and none is listed twice", async () => {
  const [fenced, back] = [broker(2, "fenced"), broker(2, "unfenced")];
  const step = (at: number, ts: number, e: LiveEvent) => ({
    at,
    ts,
    changes: 1,
    events: [{ text: describeEvent(e), e }],
  });
  const data = [
    step(1, ago(600), back),
    step(2, ago(300), fenced),
    step(3, ago(60) - 20, back),
    step(4, ago(9), fenced),
  ];
  const page = await show(h(EventsPage), {
    events: [
      [ago(60), back],
      [ago(9), fenced],
    ],
    http: { "GET /cluster/history": { data, quorum_losses: [] } },
  });
  expect(page.texts("event-row").map((text) => /^(\d+:\d+).* is (\w+)/.exec(text)!.slice(1).join(" "))).toEqual([
    "11:59 fenced",
    "11:59 online",
    "11:55 fenced",
    "11:50 online",
  ]);
});
