/** What a group's rows make of reports that name no group (PB42), or that arrive out of order. */
import { fetcherColumns, type FetcherFields, LiveTables } from "@vitrine/api";
import { expect, test } from "vitest";
import { ViewEngine } from "../../../test/view-engine.ts";
import { ConsistentOffsets } from "./consistent-offsets.ts";
import type { GroupTracker, TrackedCommit } from "./group-tracker.ts";
import { MemberFetches } from "./member-fetches.ts";

const engine = new ViewEngine();
for (const topic of ["orders", "audit"]) engine.create(topic, 2);
const members = ["other", "own"].map((name) => ({ member_id: name, client_id: `client-${name}`, host: `/${name}` }));
const groups = { get: () => ({ members }), assignedMs: () => 50_000 } as unknown as GroupTracker;
const OWN = { start: 11, isFetching: false };

// Broker 2 leads partition 1. Each case has the member's own connection, and one that differs from it.
test.each<[string, Partial<FetcherFields>, typeof OWN]>([
  ["another client id", { client_id: "client-other" }, OWN],
  ["another host", { host: "/other" }, OWN],
  ["another topic", { topic_id: engine.topic("audit")!.topicId }, OWN],
  ["another partition", { partitions: [0], starts: [99] }, OWN],
  ["a former leader", { broker: 1, since: 50_000 }, OWN],
  ["an earlier member", { since: 20_000 }, OWN],
  ["a later member", { since: 80_000 }, OWN],
  ["one that began nearer to the assignment", { since: 50_000 }, { start: 22, isFetching: true }],
  ["one that cannot be told apart", { since: 52_500, starts: [5, 99] }, { start: 11, isFetching: true }],
])("beside a connection of %s", (_, difference, expected) => {
  const tables = new LiveTables();
  const fetches = new MemberFetches({ tables, engine, groups });
  const read = () => fetches.of("billing", { topic: "orders", partition: 1, member: "own" });
  expect(read()).toBeUndefined();
  const own = {
    broker: 2,
    topic_id: engine.topic("orders")!.topicId,
    client_id: "client-own",
    host: "/own",
    since: 52_000,
  };
  for (const row of [
    { ...own, id: "a", partitions: [1, 0], starts: [22, 99], fetching: true, ...difference },
    { ...own, id: "b", partitions: [0, 1], starts: [98, 11], fetching: false },
  ])
    tables.set("fetchers", row.id, fetcherColumns.row(row));
  expect(read()).toEqual(expected);
});

test("a commit past the reported end is held back for 3 s, in its own partition only", () => {
  const offsets = new ConsistentOffsets();
  const shown = (key: string, offset: number, end: number, nowMs: number) => {
    const { commit, bounds } = offsets.take(key, { offset } as TrackedCommit, { logStart: 0, end }, nowMs);
    return [commit?.offset, bounds.end];
  };
  expect(shown("a", 10, 10, 0)).toEqual([10, 10]);
  expect(shown("a", 15, 12, 1_000)).toEqual([10, 12]);
  expect(shown("b", 30, 20, 2_000)).toEqual([30, null]);
  expect(shown("a", 18, 13, 3_999)).toEqual([10, 13]);
  expect([shown("a", 18, 13, 4_000), shown("b", 30, 20, 4_000)]).toEqual([
    [18, 13],
    [30, null],
  ]);
  expect([shown("a", 18, 19, 5_000), shown("a", 25, 19, 6_000)]).toEqual([
    [18, 19],
    [18, 19],
  ]);
  offsets.retainOnly(new Set(["b"]));
  expect([shown("a", 25, 19, 7_000), shown("b", 30, 20, 7_000)]).toEqual([
    [25, null],
    [30, 20],
  ]);
});
