/** A directory that returns older than it left looks intact, so the cluster compares it with its peers. */
import type { NodeId } from "@vitrine/core";
import type { DurableState } from "@vitrine/storage/log";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { dismissLossesRequest } from "../src/controller/account-requests.ts";
import { AdminClient } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const NODES = [1, 2, 3];

function setUp(replicas: readonly NodeId[], properties: Record<string, string> = {}) {
  const cluster = new SmallCluster(properties);
  const admin = new AdminClient(cluster);
  admin.createTopic("t", [[...replicas]]);
  const diskOf = (id: NodeId) => cluster.nodes.get(id)!.store.disk.committed;
  const partition = () => admin.partition("t");
  const write = (value: string) => expect(admin.produceResult("t", value).error).toBe("NONE");
  /** Stops every node at one instant, and starts the given ones. */
  const restart = (ids: readonly NodeId[], disks: ReadonlyMap<NodeId, DurableState> = new Map()) => {
    for (const id of NODES) cluster.kill(id);
    for (const id of ids) cluster.restart(id, { disk: disks.get(id) ?? diskOf(id) });
    cluster.until(() => ids.every((id) => cluster.broker(id).isReady), "the nodes to be ready");
    cluster.pass(1_000);
  };
  const losses = () => [...cluster.broker(1).image.losses.values()].flatMap((entry) => entry.losses);
  /** Writes "draft", copies the directory of broker 3, and writes "signed". */
  const copyBetweenWrites = () => {
    write("draft");
    cluster.pass(1_000);
    const copy = new Map([[3, diskOf(3)]]);
    write("signed");
    return copy;
  };
  return { cluster, admin, diskOf, partition, write, restart, losses, copyBetweenWrites };
}

test("M97 a healthy full restart changes no leader and no ISR", () => {
  const { partition, write, restart, losses } = setUp([3, 2, 1]);
  write("a");
  const before = partition();
  restart(NODES);
  restart(NODES);
  expect(partition()).toMatchObject({ leader: 3, isr: before.isr, partitionEpoch: before.partitionEpoch + 2 });
  expect(losses()).toEqual([]);
});

test.each([
  { started: [3, 2, 1], when: "a full restart" },
  { started: [3, 2], when: "a restart with a broker missing" },
])("M152 after $when, a leader from a snapshot fetches what it lacks, and is named", ({ started }) => {
  const { cluster, admin, partition, restart, copyBetweenWrites } = setUp([3, 2, 1]);
  restart(started, copyBetweenWrites());
  expect(partition().leader).not.toBe(3);
  expect(partition().isr.toSorted((a, b) => b - a)).toEqual(started);
  expect(admin.read("t")).toEqual(["draft", "signed"]);
  expect(admin.produce("t", "next")).toBe(2);
  const warnings = cluster.logger.filter((line) => line.includes("has fewer records"));
  expect(warnings).toEqual([expect.stringContaining("broker 3 has"), expect.stringContaining("[3] warn this broker")]);
});

test("a sole replica from an earlier process's copy is a possible loss until it is dismissed (B11 M141 M142)", () => {
  const { cluster, admin, diskOf, write, restart, losses } = setUp([3]);
  write("first");
  const copy = new Map([[3, diskOf(3)]]);
  restart(NODES);
  write("second");
  restart(NODES, copy);
  expect(admin.read("t")).toEqual(["first"]);
  restart(NODES);
  expect(losses()).toMatchObject([{ cause: "sole-replica", brokerId: 3, fromOffset: 1, toOffset: null }]);

  const request = dismissLossesRequest(cluster.broker(1).image.topicsByName.get("t")!.id);
  cluster.broker(1).callController(ApiKey.IncrementalAlterConfigs, request, 1_000, () => {});
  cluster.until(() => losses().length === 0, "the dismissal");
  restart(NODES);
  expect(losses()).toEqual([]);
});

test("M151 M155 a replica that returns late with more records takes over while nothing was committed without it", () => {
  const { cluster, admin, partition, restart, losses, copyBetweenWrites } = setUp([3, 2]);
  restart([3, 1], copyBetweenWrites());
  expect(partition()).toMatchObject({ leader: 3, elr: [2] });
  cluster.restart(2);
  cluster.until(() => partition().isr.length === 2, "both replicas to be in sync");
  cluster.pass(1_000);
  expect([partition().leader, admin.read("t"), losses()]).toEqual([2, ["draft", "signed"], []]);
});

test("M154 a replica outside the ISR leads if it has all the records of the only eligible one, and more", () => {
  const { cluster, admin, partition, restart, copyBetweenWrites } = setUp([3, 2], { "min.insync.replicas": "1" });
  const copy = copyBetweenWrites();
  cluster.kill(2);
  cluster.until(() => partition().isr.length === 1, "the ISR to shrink");
  restart(NODES, copy);
  expect([partition().leader, admin.read("t")]).toEqual([2, ["draft", "signed"]]);
});

test("F7 M141 committed records that the partition has continued without are kept, and reported with offsets", () => {
  const { cluster, admin, write, restart, losses, copyBetweenWrites, diskOf } = setUp([3, 2], {
    "min.insync.replicas": "1",
  });
  const copy = copyBetweenWrites();
  cluster.pass(3_000);
  restart([3, 1], copy);
  write("other");
  cluster.restart(2);
  cluster.until(() => losses().length > 0, "the loss");
  expect(losses()).toMatchObject([{ cause: "diverged", brokerId: 2, fromOffset: 1, toOffset: 2, isCertain: true }]);
  const kept = [...diskOf(2).logs.values()].find(({ descriptor }) => descriptor.topicName === "t")!;
  expect(Buffer.from(kept.batches.at(-1)!.bytes).includes("signed")).toBe(true);

  // The advice of the listed loss, and then that of the log, which deletes the diverged replica.
  write("signed");
  expect(cluster.logger.join()).toContain("reassign the replica to another broker and back");
  for (const replicas of [[3, 1], [3, 2], [2]]) {
    expect(admin.reassign("t", replicas)).toBe("NONE");
    cluster.pass(3_000);
  }
  expect([admin.holders("t"), admin.read("t")]).toEqual([[2], ["draft", "other", "signed"]]);
});

test("R67 an older copy and a lagging voter do not outvote the only complete metadata log", () => {
  const { cluster, admin, diskOf } = setUp([1, 3]);
  cluster.pass(1_000);
  const copy = diskOf(3);
  cluster.kill(2);
  cluster.pass(3_000);
  admin.createTopic("later", [[1, 3]]);
  for (const id of [1, 3]) cluster.kill(id);
  cluster.restart(3, { disk: copy });
  cluster.restart(2);
  cluster.pass(500);
  cluster.restart(1);
  cluster.until(() => NODES.every((id) => cluster.broker(id).isReady), "the nodes to be ready");
  expect(NODES.map((id) => cluster.broker(id).image.topicsByName.has("later"))).toEqual([true, true, true]);
});
