import { commitColumns, coordinatedColumns, coordinatorColumns, type Row } from "@vitrine/api";
import { expect, test } from "vitest";
import { GroupTracker } from "./group-tracker.ts";

const coordinates = (partition: number, epoch: number): Row => coordinatorColumns.row({ partition, epoch });

function group(id: string, epoch: number, members = 0): Row {
  return coordinatedColumns.row({
    group: id,
    coordinator_partition: 7,
    coordinator_epoch: epoch,
    state: members > 0 ? "Stable" : "Empty",
    state_since: null,
    type: "classic",
    protocol_type: "consumer",
    protocol: null,
    generation: epoch,
    members: JSON.stringify(Array.from({ length: members }, (_, i) => ({ member_id: `m${i}` }))),
    last_topics: [],
  });
}

function commits(id: string, epoch: number, offset: number): Row {
  const one = { partitions: [0], offsets: [offset], commit_ts: [1_000], metadata: [""] };
  return commitColumns.row({ group: id, topic: "orders", coordinator_epoch: epoch, ...one });
}

const ids = (tracker: GroupTracker) => [...tracker.groups()].map((held) => held.id);
const offset = (tracker: GroupTracker, id: string) => tracker.get(id)?.commits.get("orders")?.get(0)?.offset;

test("a former coordinator's late report is ignored", () => {
  const tracker = new GroupTracker();
  tracker.take(2, "coordinators", coordinates(7, 5));
  tracker.take(2, "coordinated", group("billing", 5, 1));
  tracker.take(2, "commits", commits("billing", 5, 90));
  tracker.take(1, "coordinated", group("billing", 4, 3));
  tracker.take(1, "commits", commits("billing", 4, 10));
  expect(tracker.get("billing")).toMatchObject({ node: 2, members: [{ member_id: "m0" }] });
  expect(offset(tracker, "billing")).toBe(90);
});

test("groups survive a coordinator change, unless the successor does not report them", () => {
  const tracker = new GroupTracker();
  tracker.take(1, "coordinators", coordinates(7, 4));
  tracker.take(1, "coordinated", group("billing", 4));
  tracker.take(1, "coordinated", group("audit", 4));
  tracker.gone(1, "coordinators", "7");
  tracker.gone(1, "coordinated", "billing");
  tracker.gone(1, "coordinated", "audit");
  expect(ids(tracker)).toEqual(["billing", "audit"]);
  tracker.take(2, "coordinators", coordinates(7, 5));
  tracker.take(2, "coordinated", group("billing", 5));
  expect(ids(tracker)).toEqual(["billing"]);
});

test("the current coordinator can delete a group", () => {
  const tracker = new GroupTracker();
  tracker.take(1, "coordinators", coordinates(7, 4));
  tracker.take(1, "coordinated", group("billing", 4));
  tracker.takeChanged();
  tracker.gone(1, "coordinated", "billing");
  expect(ids(tracker)).toEqual([]);
  expect([...tracker.takeChanged()]).toEqual(["billing"]);
});

test("a coordinator's snapshot removes only its own unlisted groups", () => {
  const tracker = new GroupTracker();
  tracker.take(1, "coordinators", coordinates(7, 4));
  tracker.take(1, "coordinated", group("billing", 4));
  tracker.applySnapshot(2, new Set());
  expect(ids(tracker)).toEqual(["billing"]);
  tracker.applySnapshot(1, new Set());
  expect(ids(tracker)).toEqual([]);
});
