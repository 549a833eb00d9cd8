import { METADATA_LOG } from "@vitrine/storage/log";
import { sameCluster } from "@vitrine/metadata";
import {
  ApiKey,
  type MetadataResponse,
  newCreateTopicsRequest,
  newCreateTopicsRequestCreatableTopic,
  newDeleteTopicsRequest,
  newMetadataRequest,
  newMetadataRequestMetadataRequestTopic,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const PARTITIONS = 400;
const LOGS_PER_SLICE = 5;

/** A cluster in which broker `id` knows that the topic "large" is committed, and has begun to replay it. */
function replaying(options: { readonly tailBytesMax?: number } = {}) {
  const slices = { metadataRecordsPerTurn: 2, changesPerTurn: 4 * LOGS_PER_SLICE };
  const cluster = new SmallCluster({}, { ...options, slices });
  const id = [1, 2, 3].find((other) => other !== cluster.controllerId)!;
  const admin = new AdminClient(cluster, id);
  admin.createTopic("small", [[id, cluster.controllerId]]);
  admin.produce("small", "first");
  const broker = cluster.broker(id);
  const { logs } = cluster.nodes.get(id)!.store;
  const topics = [
    newCreateTopicsRequestCreatableTopic({ name: "large", numPartitions: PARTITIONS, replicationFactor: 3 }),
  ];
  const creation = newCreateTopicsRequest({ topics, timeoutMs: 5_000 });
  const created = cluster.send(cluster.controllerId, ApiKey.CreateTopics, creation, 7);
  const committedOffset = broker.image.offset + PARTITIONS;
  cluster.until(() => logs.get(METADATA_LOG)!.highWatermark > committedOffset, "the topic to be committed");
  const partitionCount = () => broker.image.topicsByName.get("large")?.partitions.size ?? 0;
  const logCount = () => [...logs.values()].filter(({ descriptor }) => descriptor.topicName === "large").length;
  const deleteTopic = () => {
    const request = newDeleteTopicsRequest({ topicNames: ["large"], timeoutMs: 5_000 });
    cluster.send(cluster.controllerId, ApiKey.DeleteTopics, request, 5);
  };
  return { cluster, id, admin, broker, created, partitionCount, logCount, deleteTopic };
}

test("T16 a write to another topic completes while a large batch is replayed", () => {
  const { admin, partitionCount } = replaying();
  expect([admin.produce("small", "a"), partitionCount()]).toEqual([1, 0]);
});

test.each([{}, { tailBytesMax: 1 }])("T16 a large batch becomes visible as a whole (%o)", (options) => {
  const { cluster, partitionCount } = replaying(options);
  cluster.until(() => partitionCount() > 0, "the topic to be visible");
  expect(partitionCount()).toBe(PARTITIONS);
});

test("B8 the controller responds only after its own node has replayed the batch", () => {
  const { cluster, created } = replaying();
  cluster.until(() => created.done, "the response");
  expect(cluster.broker(cluster.controllerId).image.topicsByName.has("large")).toBe(true);
});

test("T16 a Metadata request waits for the batch that is being replayed", () => {
  const { cluster, id, partitionCount } = replaying();
  expect(partitionCount()).toBe(0);
  const topics = [newMetadataRequestMetadataRequestTopic({ name: "large" })];
  const request = newMetadataRequest({ topics, allowAutoTopicCreation: false });
  const response = cluster.call<MetadataResponse>(id, ApiKey.Metadata, request, 12) as MetadataResponse;
  expect(response.topics[0]?.partitions).toHaveLength(PARTITIONS);
});

test("T16 a deletion that is committed during the replay is applied after it", () => {
  const { cluster, broker, logCount, deleteTopic } = replaying();
  deleteTopic();
  cluster.pass(1_000);
  expect([broker.image.topicsByName.has("large"), logCount()]).toEqual([false, 0]);
  expect(sameCluster(broker.image, cluster.broker(cluster.controllerId).image)).toBe(true);
});

test("T14 a turn creates or removes few logs, also if the topic is deleted before all exist", () => {
  const { cluster, logCount, deleteTopic } = replaying();
  let [count, stepMax] = [0, 0];
  const observe = () => {
    stepMax = Math.max(stepMax, Math.abs(logCount() - count));
    return (count = logCount());
  };
  cluster.until(() => observe() > PARTITIONS / 2, "half of the logs");
  deleteTopic();
  cluster.until(() => observe() === 0, "all logs to be removed");
  // A turn has one slice, and as many changes for requests before and after the budget is renewed.
  expect(stepMax).toBeLessThanOrEqual(3 * LOGS_PER_SLICE);
});
