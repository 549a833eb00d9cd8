/** The order of Kafka's RackAwareReplicaSelector: the most data, then the least behind in time, then the highest ID. */
import type { Partition } from "@vitrine/replication";
import { expect, test } from "vitest";
import { SmallCluster } from "../../test/small-cluster.ts";
import { preferredReadReplica } from "./replica-selector.ts";

test("a consumer is sent to the best running replica in its rack, unless the leader is there", () => {
  const cluster = new SmallCluster({}, { racks: { 1: "north", 2: "south", 3: "south", 4: "south" } });
  cluster.addBroker(4);
  cluster.kill(4);
  cluster.until(() => cluster.broker(1).image.brokers.get(4)?.fenced === true, "broker 4 to be fenced");
  /** Broker 1 leads. Each candidate is its ID, its log end, and how long it has been behind. */
  const select = (rackId: string, ...rows: [number, number, number][]) => {
    const readCandidates = () =>
      rows.map(([replicaId, logEndOffset, behindMs]) => ({ replicaId, logEndOffset, behindMs }));
    const partition = { isLeader: true, localId: 1, readCandidates } as unknown as Partition;
    return preferredReadReplica(cluster.broker(1).image, partition, { rackId, fetchOffset: 0, nowMs: 0 });
  };
  expect(select("south", [2, 9, 50], [3, 8, 0], [4, 10, 0])).toBe(2);
  expect(select("south", [3, 9, 50], [2, 9, 10])).toBe(2);
  expect([select("south", [2, 9, 10], [3, 9, 10]), select("south", [3, 9, 10], [2, 9, 10])]).toEqual([3, 3]);
  expect(["north", "west", ""].map((rack) => select(rack, [1, 9, 0], [2, 9, 0]))).toEqual([null, null, null]);
});
