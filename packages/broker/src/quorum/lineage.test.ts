/** DG30: what identifies one history of the metadata log. */
import { expect, test } from "vitest";
import { AdminClient } from "../../test/admin-client.ts";
import { SmallCluster } from "../../test/small-cluster.ts";
import {
  assignmentHashOf,
  historyOf,
  type Lineage,
  lineageOfSnapshot,
  lineageRecords,
  lineagesConflict,
} from "./lineage.ts";

const FIRST: Lineage = { generation: 0, createdMs: 100 };
const RESTORED: Lineage = { generation: 1, createdMs: 200, cause: "backup", source: { ...FIRST, endOffset: 7 } };

test("histories conflict if their generations differ, or their known creation times", () => {
  expect(lineageOfSnapshot(lineageRecords(RESTORED))).toEqual(RESTORED);
  // A snapshot of an earlier release has no lineage.
  const unknown = lineageOfSnapshot(lineageRecords(null));
  const all = [FIRST, { ...FIRST, createdMs: 101 }, { ...FIRST, generation: 1 }, unknown, null];
  expect(all.map((a) => all.map((b) => (lineagesConflict(a, b) ? "x" : ".")).join(""))).toEqual([
    ".xx..",
    "x.x..",
    "xx.x.",
    "..x..",
    ".....",
  ]);
});

test("the assignment's hash ignores the order of replicas, and a running broker makes a history used", () => {
  const cluster = new SmallCluster({ "min.insync.replicas": "1" });
  const admin = new AdminClient(cluster);
  admin.createTopic("orders", [
    [1, 2],
    [2, 3],
  ]);
  const before = assignmentHashOf(cluster.broker(1).image);
  const hashAfter = (replicas: number[]) => {
    admin.reassign("orders", replicas);
    cluster.until(() => admin.partition("orders").replicas.join() === replicas.join(), "the reassignment");
    return assignmentHashOf(cluster.broker(1).image);
  };
  expect([hashAfter([2, 1]) === before, hashAfter([2, 3]) === before]).toEqual([true, false]);

  const { image } = cluster.broker(1);
  const fencing = (...ids: number[]) => ({
    ...image,
    brokers: new Map([...image.brokers].map(([id, broker]) => [id, { ...broker, fenced: ids.includes(id) }])),
  });
  const stopped = fencing(1, 2, 3);
  expect(historyOf({ lineage: RESTORED, image: stopped }, false)).toEqual({
    ...RESTORED,
    isUnused: true,
    endOffset: image.offset,
  });
  const used = [
    historyOf({ lineage: RESTORED, image: fencing(1, 3) }, false),
    historyOf({ lineage: RESTORED, image: stopped }, true),
    historyOf({ lineage: FIRST, image: stopped }, false),
  ];
  expect(used.filter(({ isUnused }) => isUnused)).toEqual([]);
});
