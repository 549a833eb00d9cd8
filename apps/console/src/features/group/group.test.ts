import { groupColumns, groupPartitionColumns } from "@vitrine/api";
import type { GroupEvent, GroupFields, GroupPartitionFields, LiveEvent, SnapFrame } from "@vitrine/api";
import { describe, expect, test } from "vitest";
import { eventKey } from "../../live/event-log.ts";
import { foldFrames, viewState } from "../../live/store.ts";
import { matchesFilter } from "../events/event-attributes.ts";
import { shortHealthText } from "../groups/short-health-text.ts";
import { severityRank } from "../groups/use-group-order.ts";
import { topicLagOf } from "../topic/topic-lag.ts";
import { PartitionMoveTracker } from "./partition-moves.ts";
import { displayedLag, lagShare } from "./lag-share.ts";
import { MemberNumbers, memberColour } from "./member-numbers.ts";
import { awaitedBy, drawnPartitions, nextOwners, ownershipOf, partitionsText } from "./ownership.ts";
import { describeRebalance, groupEventsOf, rebalancesOf, stateIntervals } from "./rebalances.ts";
import { blankReset, checkReset, resetBody, resetCommand } from "./reset-request.ts";
import type { ResetForm } from "./reset-request.ts";

const partition = (fields: Partial<GroupPartitionFields>) => [
  ...groupPartitionColumns.row({
    topic: "orders",
    p: 0,
    committed: 5,
    end: 9,
    log_start: 0,
    lag: 4,
    lag_s: 2,
    behind_s: 2,
    member: null,
    client_id: null,
    commit_ts: 1,
    metadata: "",
    rate: 0,
    verdict: "behind",
    leader: 1,
    ...fields,
  }),
];

describe("member numbers", () => {
  test("a member keeps its number, and a new member gets the lowest free one", () => {
    const numbers = new MemberNumbers();
    expect([...numbers.assign(["a", "b", "c"]).values()]).toEqual([1, 2, 3]);
    const after = numbers.assign(["b", "c", "d"]);
    expect([after.get("b"), after.get("c"), after.get("d")]).toEqual([2, 3, 1]);
  });
  test("colours repeat after six members", () => expect(memberColour(7)).toBe(memberColour(1)));
});

describe("partition ownership", () => {
  test("lists topics and partitions in order, with their owners", () => {
    const { topics, omitted } = ownershipOf(
      [
        partition({ topic: "b", p: 1, member: "m" }),
        partition({ topic: "b", p: 0 }),
        partition({ topic: "a", p: 2, member: "n" }),
      ],
      new Map(),
    );
    expect(omitted).toBe(0);
    expect(topics).toEqual([
      { topic: "a", partitions: [{ p: 2, member: "n", next: null }] },
      {
        topic: "b",
        partitions: [
          { p: 0, member: null, next: null },
          { p: 1, member: "m", next: null },
        ],
      },
    ]);
  });
  test("counts the partitions beyond the chart's limit", () => {
    const rows = Array.from({ length: drawnPartitions + 7 }, (_, p) => partition({ p }));
    const { topics, omitted } = ownershipOf(rows, new Map());
    expect(topics[0]?.partitions).toHaveLength(drawnPartitions);
    expect(omitted).toBe(7);
  });
  test("formats an assignment", () => {
    const byTopic = [
      ["payments", [1]],
      ["orders", [10, 2]],
      ["idle", []],
    ] as const;
    expect(partitionsText(byTopic)).toBe("orders 2, 10; payments 1");
    expect(partitionsText([])).toBe("none");
  });
  test("shows the next owner of a moving partition, even while it is unassigned", () => {
    const giver = { member_id: "m", assigned: { a: [0, 1] }, target: { a: [0] } };
    const taker = { member_id: "n", assigned: {}, target: { a: [1, 2] } };
    expect([awaitedBy(giver), awaitedBy(taker)]).toEqual([[], [["a", [1, 2]]]]);
    const rows = [partition({ topic: "a", p: 0, member: "m" }), partition({ topic: "a", p: 1, member: "m" })];
    expect(ownershipOf(rows, nextOwners([giver, taker]))).toEqual({
      omitted: 0,
      topics: [
        {
          topic: "a",
          partitions: [
            { p: 0, member: "m", next: null },
            { p: 1, member: "m", next: "n" },
            { p: 2, member: null, next: "n" },
          ],
        },
      ],
    });
  });
});

describe("partition moves", () => {
  const owners = (text: string) =>
    new Map(text.split("").map((owner, p): [string, string | null] => [`t/${p}`, owner === "-" ? null : owner]));
  const moves = (found: readonly { key: string; from: string | null; to: string | null }[]) =>
    found.map(({ key, from, to }) => `${key} ${from ?? "-"}${to ?? "-"}`);

  test("are relative to the last stable assignment, during and after a rebalance", () => {
    const tracker = new PartitionMoveTracker();
    expect(tracker.update(owners("aabb"), 1, true)).toEqual([]);
    expect(moves(tracker.update(owners("aa--"), 1, false))).toEqual(["t/2 b-", "t/3 b-"]);
    expect(moves(tracker.update(owners("aaac"), 2, true))).toEqual(["t/2 ba", "t/3 bc"]);
    expect(moves(tracker.update(owners("aaac"), 2, true))).toEqual(["t/2 ba", "t/3 bc"]);
    expect(tracker.update(owners("aaac"), 3, true)).toEqual([]);
  });
  test("are merged across updates of one generation", () => {
    const tracker = new PartitionMoveTracker();
    tracker.update(owners("aabb"), 1, true);
    tracker.update(owners("aa-b"), 2, true);
    expect(moves(tracker.update(owners("ac-b"), 2, true))).toEqual(["t/2 b-", "t/1 ac"]);
    expect(moves(tracker.update(owners("acbb"), 2, true))).toEqual(["t/1 ac"]);
  });
});

const group = (ts: number, fields: Partial<GroupEvent>) => ({
  seq: ts,
  ts,
  next: "e:1@1",
  e: {
    type: "group",
    group: "billing",
    change: "state",
    state: "Stable",
    from: null,
    generation: 1,
    members: 2,
    coordinator: 1,
    member: null,
    client_id: null,
    reason: null,
    ...fields,
  } satisfies GroupEvent,
});

describe("the rebalances of a group", () => {
  const joined = group(10, { change: "member-joined", state: "PreparingRebalance", from: "Stable", member: "m3" });
  const preparing = group(11, { state: "PreparingRebalance", from: "Stable" });
  const left = group(12, {
    change: "member-left",
    state: "PreparingRebalance",
    member: "m1",
    members: 2,
    reason: "session expired",
  });
  const completing = group(30, { state: "CompletingRebalance", from: "PreparingRebalance", generation: 2, members: 2 });
  const stable = group(41, { state: "Stable", from: "CompletingRebalance", generation: 2, members: 2 });

  test("a rebalance lasts from PreparingRebalance to Stable, and records joins, departures and reasons", () => {
    const [round, ...more] = rebalancesOf([joined, preparing, left, completing, stable]);
    expect(more).toEqual([]);
    expect(round).toEqual({
      startTs: 11,
      endTs: 41,
      generation: 2,
      members: 2,
      ended: "Stable",
      reasons: ["session expired"],
      joined: 1,
      left: 1,
    });
    expect(describeRebalance(round!, 99)).toBe(
      "Generation 2 with 2 members after 30 ms: 1 member joined, 1 member left (session expired)",
    );
  });
  test("placeholder and routine reasons are omitted", () => {
    const eventsWithReason = (reason: string) => [
      { ...joined, e: { ...joined.e, reason: "not provided" } },
      { ...preparing, e: { ...preparing.e, reason } },
      { ...completing, e: { ...completing.e, reason: "generation 2" } },
      { ...stable, e: { ...stable.e, reason: "the leader's assignment for generation 2 is committed" } },
    ];
    expect(rebalancesOf(eventsWithReason("new member m3; client reason: not provided"))[0]?.reasons).toEqual([
      "new member m3",
    ]);
    expect(rebalancesOf(eventsWithReason("not provided"))[0]?.reasons).toEqual([]);
  });
  test("a rebalance in progress has no end time", () => {
    const [round] = rebalancesOf([preparing, completing]);
    expect(round).toMatchObject({ endTs: null, ended: null, generation: 2 });
    expect(describeRebalance(round!, 2_011)).toBe("Rebalancing for 2.0 s");
  });
  test("membership changes that cause no rebalance are not counted", () => {
    const empty = group(5, { change: "member-left", state: "Empty", members: 0, reason: "left" });
    const becameEmpty = group(6, { state: "Empty", from: "Stable", members: 0 });
    const [round] = rebalancesOf([empty, becameEmpty, preparing, completing, stable]);
    expect(round).toMatchObject({ left: 0, reasons: [] });
  });
  test("state intervals extend to the current time", () =>
    expect(stateIntervals([preparing, completing, stable], 100)).toEqual([
      { state: "PreparingRebalance", fromTs: 11, toTs: 30 },
      { state: "CompletingRebalance", fromTs: 30, toTs: 41 },
      { state: "Stable", fromTs: 41, toTs: 100 },
    ]));
  test("events of other groups are ignored", () => {
    const other = group(1, { group: "other" });
    expect(groupEventsOf([other, stable], "billing")).toEqual([stable]);
  });
  test("events that share a cursor have distinct keys", () => {
    const keys = [joined, left, completing, group(30, { group: "other", state: "CompletingRebalance" })].map((event) =>
      eventKey({ ...event, ts: 30 }),
    );
    expect(new Set(keys).size).toBe(4);
  });
  test("the timeline filter matches the group id", () => {
    const e: LiveEvent = stable.e;
    const all = { type: null, node: null, topic: "", internal: false };
    expect(matchesFilter(e, { ...all, topic: "bill" })).toBe(true);
    expect(matchesFilter(e, { ...all, node: 2 })).toBe(false);
  });
});

describe("the offset reset form", () => {
  const form = (change: Partial<ResetForm>): ResetForm => ({ ...blankReset, ...change });
  const where = { group: "billing", servers: "127.0.0.1:9092", topics: ["a", "b"] };
  const command = (change: Partial<ResetForm>) =>
    resetCommand(form(change), where).replace(
      "kafka-consumer-groups.sh --bootstrap-server 127.0.0.1:9092 --group billing --reset-offsets ",
      "",
    );

  test.each([
    [{}, { to: "earliest" }, "--topic a --topic b --to-earliest --execute"],
    [
      { target: "latest", topic: "orders" },
      { to: "latest", topics: ["orders"] },
      "--topic orders --to-latest --execute",
    ],
    [
      { target: "offset", value: "12", topic: "orders", partitions: "2, 0" },
      { to: 12, partitions: { orders: [2, 0] } },
      "--topic orders:2,0 --to-offset 12 --execute",
    ],
    [
      { target: "time", value: "2026-11-20T09:00:00+01:00" },
      { to: "2026-11-20T08:00:00.000Z" },
      "--topic a --topic b --to-datetime 2026-11-20T08:00:00.000Z --execute",
    ],
    [
      { target: "time", value: "2026-11-20 09:00" },
      { to: "2026-11-20T09:00:00.000Z" },
      "--topic a --topic b --to-datetime 2026-11-20T09:00:00.000Z --execute",
    ],
    [
      { target: "time", value: "1763629200000" },
      { to: "2025-11-20T09:00:00.000Z" },
      "--topic a --topic b --to-datetime 2025-11-20T09:00:00.000Z --execute",
    ],
    [{ target: "back", value: "15m" }, { to: "PT900S" }, "--topic a --topic b --by-duration PT900S --execute"],
    [{ target: "shift", value: "-100" }, { shift: -100 }, "--topic a --topic b --shift-by -100 --execute"],
  ] as const)("%j", (change, body, line) => {
    expect(checkReset(form(change))).toEqual({});
    expect(resetBody(form(change))).toEqual(body);
    expect(command(change)).toBe(line);
  });

  test.each([
    [{ target: "offset", value: "-1" }, "value"],
    [{ target: "time", value: "soon" }, "value"],
    [{ target: "time", value: "2026-13-40" }, "value"],
    [{ target: "back", value: "for ever" }, "value"],
    [{ target: "shift", value: "0" }, "value"],
    [{ topic: "orders", partitions: "0,x" }, "partitions"],
  ] as const)("%j has an error in %s", (change, field) => expect(checkReset(form(change))[field]).toBeTruthy());

  test("a group id with shell metacharacters is quoted", () =>
    expect(resetCommand(form({}), { ...where, group: "it's a group" })).toContain(`--group 'it'\\''s a group'`));
});

describe("sorting groups by health", () => {
  test("orders by severity, then time lag, then lag in records", () => {
    const order = [
      { level: "critical", behind_s: 0, lag: 1 },
      { level: "warning", behind_s: 90, lag: 5 },
      { level: "warning", behind_s: 30, lag: 1e9 },
      { level: "ok", behind_s: 500, lag: 9 },
      { level: "ok", behind_s: 0, lag: 10 },
      { level: "ok", behind_s: null, lag: null },
    ] as const;
    expect(order.toReversed().toSorted((a, b) => severityRank(b) - severityRank(a))).toEqual(order);
  });
});

describe("a group's lag on one topic", () => {
  test("sums the lag, takes the largest time lag and names the worst partition", () => {
    const rows = [
      partition({ p: 0, lag: 4, behind_s: 2 }),
      partition({ p: 1, lag: 9, behind_s: null }),
      partition({ topic: "other", lag: 1_000 }),
    ];
    expect(topicLagOf(rows, "orders")).toEqual({ partitions: 2, records: 13, seconds: 2, worst: { p: 1, lag: 9 } });
  });
  test("unknown lag is null, not zero", () =>
    expect(topicLagOf([partition({ lag: null, behind_s: null })], "orders")).toEqual({
      partitions: 1,
      records: null,
      seconds: null,
      worst: null,
    }));
});

describe("the groups view", () => {
  const billing: GroupFields = {
    id: "billing",
    state: "Stable",
    state_since: 1,
    type: "classic",
    protocol_type: "consumer",
    protocol: "range",
    generation: 1,
    members: 2,
    coordinator: 1,
    topics: ["orders"],
    topics_count: 1,
    partitions: 3,
    lag: 0,
    worst_lag: null,
    worst: null,
    lag_s: 0,
    behind_s: 0,
    commit_ts: 1,
    level: "ok",
    verdict: "caught_up",
    verdict_text: "Caught up: no lag",
    drain_s: null,
    blocked_by: null,
  };
  test("a row changes with its delta and not with an earlier event, like the totals, and a deleted group disappears", () => {
    const sent = {
      t: "snap",
      seq: 1,
      ts: 1,
      next: "e:1@1",
      cols: groupColumns.cols,
      rows: [groupColumns.row(billing)],
    };
    foldFrames([{ view: "groups", frame: JSON.parse(JSON.stringify(sent)) as SnapFrame }]);
    const e = group(2, { state: "PreparingRebalance", from: "Stable", generation: 1, members: 1 }).e;
    foldFrames([{ view: "groups", frame: { t: "event", seq: 2, ts: 2, next: "e:1@1", e } }]);
    const state = () => groupColumns.get(viewState("groups")!.rows.get("billing")!.row, "state");
    expect(state()).toBe("Stable");
    const changed = [groupColumns.row({ ...billing, state: "PreparingRebalance" })];
    const rows = JSON.parse(JSON.stringify(changed)) as SnapFrame["rows"];
    foldFrames([{ view: "groups", frame: { t: "delta", seq: 3, ts: 3, rows } }]);
    expect(state()).toBe("PreparingRebalance");
    foldFrames([{ view: "groups", frame: { t: "delta", seq: 4, ts: 4, rows: [], gone: ["billing"] } }]);
    expect(viewState("groups")?.rows.size).toBe(0);
  });
});

test("the lag bar is empty for a caught-up partition", () => {
  const onTheWay = { lag: 3, verdict: "caught_up" } as const;
  const stalled = { lag: 400, verdict: "stalled" } as const;
  expect(lagShare(onTheWay, displayedLag(onTheWay))).toBe(0);
  expect([onTheWay, stalled, { lag: 100, verdict: "growing" } as const].map((at) => lagShare(at, 400))).toEqual([
    0, 1, 0.25,
  ]);
});

test.each([
  ["Stopped: lag of 1,530 offsets on 3 partitions, and the group has no members", "Stopped"],
  ["Behind: lag of 5 offsets on orders-0", "Behind"],
  ["No members and no committed offsets", "No members and no committed offsets"],
])("lists show the first clause of a health status: %s", (text, word) => {
  expect(shortHealthText(text)).toBe(word);
});
