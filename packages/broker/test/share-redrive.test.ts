/** What the brokers do for redrives. */
import { type Principal, ZERO_UUID } from "@vitrine/core";
import { buildBatch, redriveHeader } from "@vitrine/protocol";
import { ApiKey, newProduceRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { acl, ALICE, SecuredCluster } from "./secured-cluster.ts";
import { ACCEPT, GROUP_ID, SHARE_PROPERTIES, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

test("SP80 GC125 a reopened record survives a failover, and no other is delivered again", () => {
  const queue = new TestQueue(new SmallCluster(SHARE_PROPERTIES));
  queue.write([5]);
  const consumer = new TestConsumer(queue, "a");
  expect(consumer.fetch()).toEqual(["0-4 x1"]);
  consumer.ack([[0, 4, ACCEPT]]);
  expect(queue.settle({ offset: 1, leaseId: "none", deliveryCount: 1, stateEpoch: 0 }, { type: "reopen" })).toBe("ok");
  expect(queue.storedStartOffset()).toBe(1);
  queue.failOver();
  expect(new TestConsumer(queue, "b").fetch({ maxWaitMs: 10_000 })).toEqual(["1-1 x1"]);
});

test("QD6 a share consumer skips a copy for another queue of this topic, and nothing else", () => {
  const queue = new TestQueue(new SmallCluster(SHARE_PROPERTIES));
  const plain = { key: null, value: null, timestampMs: 1_700_000_000_000 };
  const copy = (name: string, topicId = queue.topicId) => ({
    ...plain,
    headers: [redriveHeader({ queue: name, topicId })],
  });
  for (const records of [[copy("other")], [copy(GROUP_ID)], [copy("other", ZERO_UUID)], [plain, copy("other")]]) {
    const topicData = [
      { name: "jobs", topicId: ZERO_UUID, partitionData: [{ index: 0, records: buildBatch(records) }] },
    ];
    queue.client.call(queue.leader, ApiKey.Produce, 9, newProduceRequest({ acks: -1, timeoutMs: 2_000, topicData }));
  }
  expect(new TestConsumer(queue, "a").fetch()).toEqual(["1-4 x1"]);
});

test("BA15 a queue's ACLs and token scopes cover its redrive groups, unless those are denied", () => {
  const cluster = new SecuredCluster(SHARE_PROPERTIES);
  const queue = new TestQueue(cluster);
  const grant = acl("READ GROUP queue", { resourceName: GROUP_ID });
  const token = { ...ALICE, scope: [grant] };
  const readable = (principal: Principal) =>
    [".redrive", ".redrive.lock", ".lock"].filter((suffix) =>
      cluster
        .broker(1)
        .access.of(principal, ApiKey.OffsetCommit)!
        .allows("READ", "GROUP", GROUP_ID + suffix),
    );
  cluster.setAcls(grant);
  expect(readable(ALICE)).toEqual([]);
  queue.configure({ "errors.deadletterqueue.topic.name": "dead" });
  cluster.setAcls(grant);
  for (const principal of [ALICE, token]) expect(readable(principal)).toEqual([".redrive", ".redrive.lock"]);
  expect(readable({ ...ALICE, scope: [acl("READ GROUP other")] })).toEqual([]);
  expect(readable({ ...ALICE, name: "bob" })).toEqual([]);
  cluster.setAcls(grant, { ...grant, permission: "DENY", resourceName: `${GROUP_ID}.redrive` });
  for (const principal of [ALICE, token]) expect(readable(principal)).toEqual([".redrive.lock"]);
});
