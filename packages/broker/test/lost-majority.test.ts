/** Two of three voters lose their directories. */
import { type NodeId, Offset } from "@vitrine/core";
import { rebuildImage } from "@vitrine/metadata";
import { MemoryLogStore, METADATA_LOG } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { replaceMetadata } from "../src/index.ts";
import { AdminClient } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const NODES = [1, 2, 3];

function setUp() {
  const cluster = new SmallCluster({ "min.insync.replicas": "1" });
  const admin = new AdminClient(cluster);
  admin.createTopic("t", [NODES]);
  expect(admin.produce("t", "a")).toBe(0);
  const kill = (ids: NodeId[]) => {
    cluster.pass(2_000);
    for (const id of ids) cluster.kill(id);
  };
  const startEmpty = (ids: NodeId[]) => {
    for (const id of ids) cluster.restart(id, { wiped: true });
    cluster.until(() => ids.every((id) => cluster.broker(id).isReady), "the empty nodes to be ready");
    cluster.pass(2_000);
  };
  return { cluster, admin, kill, startEmpty, disk: (id: NodeId) => cluster.nodes.get(id)!.store.disk.crash() };
}

test.each(NODES)("R66 empty voters copy the metadata of the running survivor %i", (survivor) => {
  const { cluster, admin, kill, startEmpty } = setUp();
  const lost = NODES.filter((id) => id !== survivor);
  kill(lost);
  cluster.pass(10_000);
  startEmpty(lost);
  expect(admin.read("t")).toEqual(["a"]);
});

test("DG31 DG33 a survivor that meets a new cluster keeps its data, and stops with the fix", () => {
  const { cluster, admin, kill, startEmpty, disk } = setUp();
  kill(NODES);
  startEmpty([1, 2]);
  // The new log is longer and has the same epoch, so raft alone would append to the old one.
  for (let at = 0; at < 10; at++) admin.createTopic(`new-${at}`, [[1, 2]]);
  const before = disk(3);
  cluster.restart(3, { disk: before });
  cluster.pass(10_000);
  expect([...cluster.fatalErrors]).toEqual([[3, expect.stringMatching(/different history.*vitrine recover/)]]);
  expect(disk(3).logs.get(METADATA_LOG)).toEqual(before.logs.get(METADATA_LOG));
});

test("a rebuild from a stale survivor reuses no epoch, and keeps an old node out (M130 M131 M132 DG33)", () => {
  const { cluster, admin, kill, startEmpty, disk } = setUp();
  admin.createTopic("elsewhere", [[1, 2]]);
  kill([3]);
  cluster.pass(15_000);
  expect(admin.produce("t", "lost")).toBe(1);
  kill([1, 2]);
  const latest = cluster.broker(1).image;
  const end = { latestEpoch: 0, logEndOffset: Offset(1), highWatermark: Offset(1) };
  const onSurvivor = (id: NodeId) => (id === 3 ? end : null);
  expect(rebuildImage(latest, onSurvivor).losses).toEqual([
    { topic: "t", partition: 0, kind: "out-of-sync" },
    { topic: "elsewhere", partition: 0, kind: "no-replica" },
  ]);
  const { image } = rebuildImage(cluster.broker(3).image, onSurvivor);
  for (const field of ["offset", "epoch", "nextProducerId"] as const)
    expect(image[field]).toBeGreaterThan(latest[field]);
  const [rebuilt, lost] = [image, latest].map(({ topicsByName }) => topicsByName.get("t")!.partitions.get(0)!);
  for (const field of ["leaderEpoch", "partitionEpoch"] as const) expect(rebuilt![field]).toBeGreaterThan(lost![field]);

  const store = new MemoryLogStore(disk(3));
  store.onEvent(() => {});
  replaceMetadata(store, { image, lineage: { generation: 1, createdMs: 1 } }, 1);
  store.submitWrites();
  store.disk.commitNext();
  const old = disk(1);
  cluster.restart(3, { disk: store.disk.crash() });
  startEmpty([1, 2]);
  expect([admin.read("t"), admin.read("elsewhere")]).toEqual([["a"], []]);
  expect([admin.produce("t", "b"), admin.produce("elsewhere", "b")]).toEqual([1, 0]);
  kill([1]);
  cluster.restart(1, { disk: old });
  cluster.pass(10_000);
  expect([...cluster.fatalErrors]).toEqual([[1, expect.stringContaining("the cluster was rebuilt")]]);
});

test.each([
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
])("R40 the empty voter %i and the lagging voter %i wait for voter %i", (empty, lagging, complete) => {
  const cluster = new SmallCluster();
  const admin = new AdminClient(cluster, complete);
  admin.createTopic("t", [NODES]);
  cluster.kill(lagging);
  cluster.pass(10_000);
  admin.createTopic("late", [[empty, complete]]);
  expect([admin.produce("t", "a"), admin.produce("late", "b")]).toEqual([0, 0]);
  for (const id of [empty, complete]) cluster.kill(id);
  cluster.restart(empty, { wiped: true });
  cluster.restart(lagging);
  cluster.pass(15_000);
  expect(cluster.controllerId).toBe(-1);
  cluster.restart(complete);
  cluster.pass(15_000);
  expect([admin.read("t"), admin.read("late"), admin.partition("t").isr.length]).toEqual([["a"], ["b"], 3]);
});
