/** A deposed leader that clients still reach does not deliver what its successor has accepted. */
import { ApiKey, newAlterPartitionReassignmentsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { ACCEPT, RELEASE, SHARE_PROPERTIES, summaryOf, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

/** A queue with one job, whose leader has loaded its state. */
function start() {
  const cluster = new SmallCluster(SHARE_PROPERTIES);
  const queue = new TestQueue(cluster);
  queue.write([1]);
  queue.describe();
  return { cluster, queue };
}

function reassign({ cluster, client }: TestQueue, name: string, replicas: number[]): void {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  const request = newAlterPartitionReassignmentsRequest({ topics, timeoutMs: 1_000 });
  client.call(cluster.controllerId, ApiKey.AlterPartitionReassignments, 0, request);
  const leaderAt = (id: number) => cluster.broker(id).image.topicsByName.get(name)!.partitions.get(0)!.leader;
  cluster.until(() => replicas.every((id) => replicas.includes(leaderAt(id))), "the reassignment");
}

/** The other brokers ignore this one's requests, so it learns of no metadata change. */
function isolate(cluster: SmallCluster, nodeId: number): void {
  for (const [id, { broker }] of cluster.nodes) {
    if (id === nodeId) continue;
    const submit = broker.submit.bind(broker);
    vi.spyOn(broker, "submit").mockImplementation((request, from, reply) => {
      if (request.clientId !== `node-${nodeId}`) submit(request, from, reply);
    });
  }
}

test.for([false, true])("SH18 SH19 an isolated leader is fenced; it is also the coordinator: %s", (isCoordinator) => {
  const { cluster, queue } = start();
  const next = cluster.controllerId;
  const [old, third] = [1, 2, 3].filter((id) => id !== next) as [number, number];
  const place = (name: string, leader: number, follower: number) => {
    reassign(queue, name, [leader]);
    reassign(queue, name, [leader, follower]);
    cluster.pass(1_000);
  };
  place("__consumer_offsets", isCoordinator ? old : third, next);
  place("jobs", old, next);
  expect(queue.describe()).toMatchObject({ waiting: 1 });
  isolate(cluster, old);
  reassign(queue, "jobs", [next]);
  if (isCoordinator) reassign(queue, "__consumer_offsets", [next]);

  const consumer = new TestConsumer(queue, "a", next);
  expect(consumer.fetch({ maxWaitMs: 1_000 })).toEqual(["0-0 x1"]);
  expect(consumer.ack([[0, 0, ACCEPT]])).toBe("NONE");
  expect(cluster.broker(old).image.topicsByName.get("jobs")!.partitions.get(0)!.leader).toBe(old);
  const early = new TestConsumer(queue, "b", old).send();
  cluster.pass(2_000);
  const late = new TestConsumer(queue, "c", old).send();
  expect([early, late].flatMap((pending) => summaryOf(queue.result(pending)))).toEqual([]);
});

test("SH18 a permit costs one write, and only when there are records to acquire", () => {
  const { cluster, queue } = start();
  queue.write([1]);
  cluster.pass(300);
  expect([...queue.receive(), ...queue.receive()]).toHaveLength(2);
  cluster.pass(300);
  expect(queue.receive()).toEqual([]);
  // The permit, and the locks of two leases.
  expect(queue.requestCount(ApiKey.WriteShareGroupState)).toBe(3);
});

test("SP61 failed attempts survive a move of the leader and of the coordinator", () => {
  const { cluster, queue } = start();
  for (const id of [1, 2, 3]) {
    reassign(queue, "__consumer_offsets", [id]);
    reassign(queue, "jobs", [id]);
    cluster.pass(1_000);
    const consumer = new TestConsumer(queue, `member-${id}`, id);
    expect(consumer.fetch({ maxWaitMs: 1_000 })).toEqual([`0-0 x${id}`]);
    expect(consumer.ack([[0, 0, RELEASE]])).toBe("NONE");
    const lastError = { offset: 0, reason: "The consumer released the record." };
    expect(queue.describe()).toMatchObject({ totals: { failed: 0, failedAttempts: id }, lastError });
  }
});
