import { ApiKey, newCreateTopicsRequest, newIncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { SmallCluster } from "./small-cluster.ts";

test("T13 a topic config change visits only that topic's partitions, and a broker config change visits all", () => {
  const cluster = new SmallCluster();
  const topics = ["few", "many"].map((name) => ({
    name,
    numPartitions: name === "few" ? 2 : 20,
    replicationFactor: 3,
    assignments: [],
    configs: [],
  }));
  cluster.call(1, ApiKey.CreateTopics, newCreateTopicsRequest({ topics, timeoutMs: 5_000 }), 7);
  cluster.until(() => cluster.broker(2).image.topicsByName.has("many"), "the topics");
  const { store } = cluster.nodes.get(2)!;
  const visitsTo = vi.spyOn(store, "indexKeys");
  const partitionsOf = () => visitsTo.mock.calls.map(([key]) => store.logs.get(key)!.descriptor.topicName).toSorted();
  const set = (resourceType: number, resourceName: string, name: string, value: string) => {
    visitsTo.mockClear();
    const configs = [{ name, configOperation: 0, value }];
    const resources = [{ resourceType, resourceName, configs }];
    cluster.call(1, ApiKey.IncrementalAlterConfigs, newIncrementalAlterConfigsRequest({ resources }), 1);
    cluster.until(() => visitsTo.mock.calls.length > 0, "broker 2 to apply the change");
  };
  set(2, "few", "retention.ms", "60000");
  expect(partitionsOf()).toEqual(["few", "few"]);
  set(4, "", "log.retention.ms", "60000");
  expect(partitionsOf().length).toBeGreaterThanOrEqual(22);
});

test("B100 a retention change immediately changes the retention class of every replica", () => {
  const cluster = new SmallCluster();
  const topics = [{ name: "t", numPartitions: 2, replicationFactor: 3, assignments: [], configs: [] }];
  cluster.call(1, ApiKey.CreateTopics, newCreateTopicsRequest({ topics, timeoutMs: 5_000 }), 7);
  const classes = () =>
    [...cluster.nodes.values()].flatMap(({ store }) =>
      [...store.logs.values()].flatMap(({ descriptor }) =>
        descriptor.topicName === "t" ? [descriptor.retentionClass] : [],
      ),
    );
  const set = (name: string, value: string) => {
    const resources = [{ resourceType: 2, resourceName: "t", configs: [{ name, configOperation: 0, value }] }];
    cluster.call(1, ApiKey.IncrementalAlterConfigs, newIncrementalAlterConfigsRequest({ resources }), 1);
  };
  cluster.until(() => classes().length === 6, "the replicas");
  expect(new Set(classes())).toEqual(new Set(["delete:604800000:-1"]));
  set("retention.ms", "60000");
  cluster.until(() => classes().every((it) => it === "delete:60000:-1"), "the shorter time");
  set("cleanup.policy", "compact");
  cluster.until(() => classes().every((it) => it === "compact:60000:-1"), "the other policy");
});
