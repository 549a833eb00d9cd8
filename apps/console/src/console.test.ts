import type { LiveEvent, ViewEvent } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { actionsShown, actionDisabledReason } from "./features/brokers/process-actions.ts";
import { matchesFilter } from "./features/events/event-attributes.ts";
import { collapseEvents } from "./features/events/collapsed-events.ts";
import { blankTopic, checkNewTopic, newTopicBody } from "./features/topics/new-topic.ts";
import { offsetWindow, offsetFraction } from "./replicas/offset-window.ts";
import { replicaState } from "./replicas/replica-state.ts";
import { defaultPreferences, parsePreferences } from "./prefs/preferences.ts";
import { curl } from "./rest/curl.ts";
import { summariseEvents } from "./shell/announcement.ts";
import { rankCommands } from "./shell/command-rank.ts";
import { secondTicks, secondTickText } from "./ui/charts/second-ticks.ts";
import { summary } from "./ui/charts/series-summary.ts";
import { sparklinePath } from "./ui/charts/sparkline-path.ts";
import { visibleColumns } from "./ui/table/visible-columns.ts";

const origin = "http://127.0.0.1:8080";

describe("curl commands", () => {
  test("name the method only if it differs from curl's default", () => {
    expect(curl({ method: "GET", path: "/brokers" }, origin)).toBe("curl http://127.0.0.1:8080/brokers");
    expect(curl({ method: "PUT", path: "/topics/orders", json: { partitions: 3 } }, origin)).toBe(
      `curl -X PUT -d '{"partitions":3}' http://127.0.0.1:8080/topics/orders`,
    );
    expect(
      curl({ method: "POST", path: "/topics/t/records?acks=1", jsonText: '{"value":9223372036854775807}' }, origin),
    ).toBe(`curl -d '{"value":9223372036854775807}' 'http://127.0.0.1:8080/topics/t/records?acks=1'`);
  });
  test("escape single quotes", () =>
    expect(curl({ method: "POST", path: "/topics/t/values", data: "it's" }, origin)).toContain(`'it'\\''s'`));
});

describe("the create topic form", () => {
  const known = { brokers: 3, topics: new Set(["orders", "a.b"]) };
  test.each([
    [{ name: "" }, "name", "Enter a topic name"],
    [{ name: "or ders" }, "name", "other than ASCII letters"],
    [{ name: "orders" }, "name", "already"],
    [{ name: "a_b" }, "name", "do not distinguish dots from underscores"],
    [{ name: "x".repeat(250) }, "name", "longest allowed is 249"],
    [{ name: "x", replication: "4" }, "replication", "the number of brokers (3)"],
    [{ name: "x", partitions: "0" }, "partitions", "from 1"],
    [{ name: "x", replication: "2", minIsr: "3" }, "minIsr", "caps this at the replication factor"],
    [{ name: "x", retention: "soon" }, "retention", "duration"],
  ] as const)("%j has an error in %s", (change, field, message) =>
    expect(checkNewTopic({ ...blankTopic, ...change }, known)[field]).toContain(message),
  );
  test("sends only what was filled in", () => {
    expect(newTopicBody({ ...blankTopic, name: "x" })).toEqual({});
    expect(newTopicBody({ ...blankTopic, name: "x", partitions: "6", retention: "1d", cleanup: "compact" })).toEqual({
      partitions: 6,
      config: { "retention.ms": "86400000", "cleanup.policy": "compact" },
    });
  });
});

describe("process control", () => {
  test("a disabled action has a reason", () => {
    expect(actionDisabledReason("kill", { state: "online", processControl: true })).toBeNull();
    expect(actionDisabledReason("kill", { state: "down", processControl: true })).toContain("Restart");
    expect(actionDisabledReason("restart", { state: "down", processControl: true })).toBeNull();
    expect(actionDisabledReason("stop", { state: "frozen", processControl: true })).toContain("Unfreeze");
    expect(actionDisabledReason("kill", { state: "online", processControl: false })).toContain("does not manage");
  });
  test("the buttons toggle between freeze and unfreeze, and between isolate and rejoin", () => {
    expect(actionsShown("online")).toContain("freeze");
    expect(actionsShown("frozen")).toContain("unfreeze");
    expect(actionsShown("isolated")).toContain("rejoin");
  });
});

describe("replica bars", () => {
  test("the window contains every offset and moves only in steps", () => {
    const first = offsetWindow({ ends: [1000, 995, 990], highWatermark: 990 });
    const second = offsetWindow({ ends: [1004, 999, 994], highWatermark: 994 });
    expect(first).toEqual(second);
    expect(first && first.from <= 990 && first.to > 1000).toBe(true);
    expect(offsetWindow({ ends: [], highWatermark: -1 })).toBeNull();
    expect(offsetFraction(5, { from: 10, to: 20 })).toBe(0);
    expect(offsetFraction(15, { from: 10, to: 20 })).toBe(0.5);
  });
  test("a replica's state follows from leadership, the ISR and liveness", () => {
    expect(replicaState({ isLeader: true, inIsr: true, offline: false })).toBe("leader");
    expect(replicaState({ isLeader: false, inIsr: true, offline: false })).toBe("in-sync");
    expect(replicaState({ isLeader: false, inIsr: false, offline: false })).toBe("catching-up");
    expect(replicaState({ isLeader: false, inIsr: true, offline: true })).toBe("offline");
    expect(replicaState({ isLeader: true, inIsr: true, offline: true })).toBe("offline");
  });
});

describe("utilities", () => {
  test("a narrow table hides columns by priority", () => {
    const columns = [
      { id: "a", min: 100 },
      { id: "b", min: 100, priority: 1 },
      { id: "c", min: 100, priority: 2 },
    ];
    expect(visibleColumns(columns, 400).map(({ id }) => id)).toEqual(["a", "b", "c"]);
    expect(visibleColumns(columns, 300).map(({ id }) => id)).toEqual(["a", "b"]);
    expect(visibleColumns(columns, 90).map(({ id }) => id)).toEqual(["a"]);
    const withPreferredWidths = [...columns, { id: "d", min: 50, preferred: 200 }, { id: "e", min: 50, priority: 7 }];
    expect(visibleColumns(withPreferredWidths, 480).map(({ id }) => id)).toEqual(["a", "b", "c", "d"]);
    expect(visibleColumns(withPreferredWidths, 700).map(({ id }) => id)).toEqual(["a", "b", "c", "d", "e"]);
  });
  test("the palette ranks a keyword after a word of the label and before a substring", () => {
    const commands = [
      { label: "flags" },
      { label: "Live map", keywords: "isr, replica lag" },
      { label: "Show consumer lag" },
      { label: "Quorum", keywords: "flag" },
    ];
    expect(rankCommands(commands, "Lag").map(({ label }) => label)).toEqual(["Show consumer lag", "Live map", "flags"]);
  });
  test("the palette ranks prefix matches, then word matches, then fuzzy matches", () => {
    const found = rankCommands(
      [
        { label: "Brokers" },
        { label: "my-orders" },
        { label: "orders" },
        { label: "o r d e r s" },
        { label: "Quorum" },
      ],
      "orders",
    );
    expect(found.map(({ label }) => label)).toEqual(["orders", "my-orders", "o r d e r s"]);
  });
  test("a sparkline spans the full width and needs at least two values", () => {
    expect(sparklinePath([1], { width: 10, height: 10 })).toBe("");
    expect(sparklinePath([0, 10], { width: 10, height: 10, floor: 0 })).toBe("M0 8.5L10 1.5");
    expect(sparklinePath([Number.NaN, Number.NaN], { width: 10, height: 10 })).toBe("");
  });
  test("invalid stored preferences fall back to their defaults field by field", () => {
    expect(parsePreferences("not json")).toEqual(defaultPreferences);
    expect(parsePreferences('{"theme":"dark","density":"huge","zone":"Nowhere/Atlantis","colour":99}')).toEqual({
      ...defaultPreferences,
      theme: "dark",
    });
  });
  test("a stored colour is restored, and the legacy value 0 means no colour", () => {
    const colours = ['{"colour":0}', '{"colour":3}', '{"colour":"purple"}', '{"colour":"mauve"}'];
    expect(colours.map((text) => parsePreferences(text).colour)).toEqual([null, "red", "purple", null]);
  });
  test("a chart series has a text summary", () => {
    expect(summary([], String)).toBe("No samples yet");
    expect(summary([3, 3], String)).toBe("steady at 3");
    expect(summary([3, 9, 1], String)).toBe("between 1 and 9");
  });
  test("a burst of elections produces one announcement, and no events produce none", () => {
    const leader = (p: number, to: number) =>
      ({
        type: "leader",
        topic: "t",
        p,
        leader: to,
        from: 2,
        epoch: 4,
        partition_epoch: 9,
        isr: [1],
        replicas: [1, 2],
      }) as const;
    expect(summariseEvents([leader(0, 1), leader(1, -1)])).toBe("2 leader elections, 1 without a leader.");
    expect(summariseEvents([leader(0, 1)])).toContain("Broker 1 leads t-0");
    expect(summariseEvents([])).toBeNull();
  });
});

describe("the timeline filter", () => {
  test("hides internal topics by default", () => {
    const e: LiveEvent = {
      type: "admin",
      action: "topic-created",
      topic: "__consumer_offsets",
      topic_id: "x",
      partitions: 50,
      rf: 3,
    };
    const filter = { type: null, node: null, topic: "", internal: false };
    expect(matchesFilter(e, filter)).toBe(false);
    expect(matchesFilter(e, { ...filter, internal: true })).toBe(true);
    expect(matchesFilter({ ...e, topic: "orders" }, filter)).toBe(true);
  });

  test("matches partition names", () => {
    const e = { type: "isr", topic: "orders", p: 1, leader: 1, epoch: 0, partition_epoch: 0 } as const;
    const isr: LiveEvent = { ...e, isr: [1], replicas: [1, 2], added: [], removed: [2] };
    const finds = (topic: string) => matchesFilter(isr, { type: null, node: null, topic, internal: false });
    expect(["orders-1", "Orders/1", "order", "orders-0"].map(finds)).toEqual([true, true, true, false]);
  });
});

test.each([
  [0, ["0 s", "1 s", "2 s", "3 s"]],
  [533, ["0 s", "5 min", "10 min", "15 min"]],
  [3_000, ["0 s", "20 min", "40 min", "1 h"]],
  [80_000, ["0 s", "8 h", "16 h", "1 d"]],
  [2_000_000, ["0 s", "8 d", "16 d", "24 d"]],
])("an axis up to %i seconds has ticks at round durations", (max, texts) => {
  expect(secondTicks(max).map(secondTickText)).toEqual(texts);
});

describe("collapsed events", () => {
  const at = (ts: number, e: LiveEvent): ViewEvent => ({ seq: ts, ts, next: `e:${ts}@1`, e });
  const base = { topic: "t", epoch: 1, partition_epoch: 1, replicas: [1, 2, 3] };
  const moved = (ts: number, p: number, from: number): ViewEvent =>
    at(ts, { ...base, type: "leader", p, leader: 1 + (p % 2), from, isr: [1, 2] });
  const left = (ts: number, p: number): ViewEvent =>
    at(ts, { ...base, type: "isr", p, leader: 1, isr: [1, 2], added: [], removed: [3] });
  const fenced = (ts: number, broker: number) =>
    at(ts, { type: "broker", broker, change: "fenced", epoch: 1, state: "fenced" });
  const burst = (ts: number, first = 0) =>
    Array.from({ length: 6 }, (_, p) => [moved(ts + 20 * p, first + p, 3), left(ts + 1 + 20 * p, first + p)]).flat();
  const rowsOf = (events: ViewEvent[]) => collapseEvents(events).map((row) => ("events" in row ? row.text : row));
  const burstRows = [
    "6 partitions moved from broker 3: now led by brokers 1, 2 within 100 ms",
    "Broker 3 left the ISR of 6 partitions within 100 ms",
  ];

  test("a burst of partition events collapses into one row, and isolated events do not", () => {
    const later = moved(90_000, 0, 2);
    expect(rowsOf([...burst(100), later])).toEqual([...burstRows, later]);
  });

  test("a broker's discards collapse into one row for the harmless ones and one for the losses", () => {
    const range = { topic: "t", broker: 3, epoch: 1, first_offset: 5, last_offset: 9, exact: true, leader: 1 };
    const discards = Array.from({ length: 10 }, (_, p) =>
      at(100, { type: "discard", ...range, cause: "restart", p, acknowledged: p % 2, omitted: p === 9 ? 20 : 0 }),
    );
    expect(rowsOf(discards)).toEqual([
      expect.stringMatching(/^Broker 3 discarded 5 ranges .*none of these writes was acknowledged$/),
      expect.stringMatching(/^Broker 3 discarded 25 ranges .*may be lost$/),
    ]);
  });

  test("two failures of a broker within a second get separate rows", () => {
    const again = fenced(900, 3);
    expect(rowsOf([...burst(100), again, ...burst(901, 6)])).toEqual([...burstRows, again, ...burstRows]);
  });

  test("an event of another broker does not split a row", () => {
    const other = fenced(150, 4);
    expect(rowsOf(burst(100).toSpliced(6, 0, other))).toEqual([other, ...burstRows]);
  });

  test("a row counts a partition once, even if a filter hides the broker's events", () => {
    expect(rowsOf([...burst(100), ...burst(901)])).toEqual([...burstRows, ...burstRows]);
  });
});
