import { errorFromCode } from "@vitrine/core";
import { newDescribeConfigsRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { BROKER_CONFIGS } from "./broker-configs.ts";
import { controllerSettings, defaultControllerSettings } from "../controller-settings.ts";
import { describeConfigs } from "./describe-configs.ts";
import { sameCluster } from "../image/diff.ts";
import { GROUP_CONFIGS } from "./group-configs.ts";
import { imageFromSnapshot, snapshotRecords } from "../image/snapshot.ts";
import { CLUSTER_ID, TestCluster } from "../../test/test-cluster.ts";
import { TOPIC_CONFIGS } from "./topic-configs.ts";

const TOPIC = 2;
const BROKER = 4;
const [SET, DELETE] = [0, 1];
const T = "t";

function withTopic(configs: Readonly<Record<string, string>> = {}): TestCluster {
  const cluster = TestCluster.of(2);
  cluster.createWith(T, [[1, 2]], configs);
  return cluster;
}

test("M55 DescribeConfigs returns the value, source, synonyms and documentation of every setting", () => {
  const cluster = withTopic({ "retention.ms": "5" });
  const node = { brokerId: 1, staticConfigs: new Map([["log.retention.hours", "2"]]) };
  const send = (resourceType: number, resourceName: string, configurationKeys: string[] | null) => {
    const resources = [{ resourceType, resourceName, configurationKeys }];
    const request = newDescribeConfigsRequest({ resources, includeSynonyms: true, includeDocumentation: true });
    return describeConfigs(cluster.image, request, node).results[0]!;
  };
  expect(send(TOPIC, T, ["retention.ms"])).toEqual({
    errorCode: 0,
    errorMessage: null,
    resourceType: TOPIC,
    resourceName: T,
    configs: [
      {
        name: "retention.ms",
        value: "5",
        readOnly: false,
        configSource: 1,
        isSensitive: false,
        synonyms: [{ name: "retention.ms", value: "5", source: 1 }],
        configType: 5,
        documentation: expect.stringContaining("milliseconds"),
      },
    ],
  });
  // As in Kafka, a fallback setting is listed only after its primary setting.
  const synonyms = (type: number, name: string, key: string) =>
    send(type, name, [key]).configs.map((one) => [one.value, one.synonyms.map(({ name: at, source }) => [at, source])]);
  expect(synonyms(BROKER, "1", "log.retention.ms")).toEqual([[null, []]]);
  cluster.alterConfig(BROKER, "1", "log.retention.ms", SET!, "7");
  expect(synonyms(BROKER, "1", "log.retention.ms")).toEqual([
    [
      "7",
      [
        ["log.retention.ms", 2],
        ["log.retention.hours", 4],
        ["log.retention.hours", 5],
      ],
    ],
  ]);
  cluster.alterConfig(BROKER, "1", "log.retention.ms", DELETE!, null);
  expect(synonyms(TOPIC, T, "segment.ms")).toEqual([["604800000", []]]);
  expect(synonyms(TOPIC, T, "remote.storage.enable")).toEqual([["false", []]]);
  expect(synonyms(TOPIC, T, "segment.bytes")).toEqual([["1073741824", [["log.segment.bytes", 5]]]]);
  expect(send(TOPIC, T, null).configs).toHaveLength(TOPIC_CONFIGS.length);
  expect(send(BROKER, "1", null).configs).toHaveLength(BROKER_CONFIGS.length);
  expect(send(BROKER, "1", ["node.id", "log.retention.ms"]).configs.map((one) => [one.name, one.readOnly])).toEqual([
    ["log.retention.ms", false],
    ["node.id", true],
  ]);
  expect(send(BROKER, "", null).configs.map((one) => [one.name, one.value, one.configSource])).toEqual([
    ["min.insync.replicas", "1", 3],
  ]);
  expect(errorFromCode(send(BROKER, "2", null).errorCode).name).toBe("INVALID_REQUEST");
  expect(errorFromCode(send(TOPIC, "ghost", null).errorCode).name).toBe("UNKNOWN_TOPIC_OR_PARTITION");
  expect(errorFromCode(send(TOPIC, "a b", null).errorCode).name).toBe("INVALID_TOPIC_EXCEPTION");
  expect(errorFromCode(send(99, "x", null).errorCode).name).toBe("INVALID_REQUEST");
});

test("M56 unspecified controller settings have Kafka's defaults", () => {
  expect(defaultControllerSettings()).toEqual({
    sessionTimeoutMs: 9_000,
    defaultReplicationFactor: 1,
    numPartitions: 1,
    minInsyncReplicas: 1,
    autoLeaderRebalance: true,
    leaderImbalanceCheckIntervalMs: 300_000,
    leaderImbalancePerBrokerPercentage: 10,
    deleteTopicEnable: true,
    staticConfigs: new Map(),
  });
  const given = new Map([
    ["broker.session.timeout.ms", "3000"],
    ["auto.leader.rebalance.enable", "false"],
  ]);
  expect(controllerSettings(given)).toMatchObject({ sessionTimeoutMs: 3_000, autoLeaderRebalance: false });
});

test("M55 the counts of settings by type, and of dynamic settings, match Kafka 4.3", () => {
  const count = (type: string) => BROKER_CONFIGS.filter((def) => def.type === type).length;
  // Kafka 4.3 has 340 public settings, of which 99 are dynamic. It defines its three dynamic throttles separately, and
  // one integer setting (the leader imbalance percentage) is from Kafka 4.0.
  const kafka = { boolean: 15, int: 171, short: 6, long: 48, double: 7, string: 50, list: 22, password: 10, class: 11 };
  expect(Object.fromEntries(Object.keys(kafka).map((type) => [type, count(type)]))).toEqual({
    ...kafka,
    // The key index is Vitrine's own. Kafka defines super.users and allow.everyone.if.no.acl.found in its authorizer.
    boolean: kafka.boolean + 2,
    string: kafka.string + 1,
    int: kafka.int + 1,
    long: kafka.long + 3,
  });
  expect(BROKER_CONFIGS.filter((def) => def.dynamic).length).toBe(99 + 3 + 1);
  // Plus two of Vitrine's settings and two Confluent settings.
  expect(TOPIC_CONFIGS.length).toBe(33 + 2 + 2);
  expect(GROUP_CONFIGS.length).toBe(17);
  for (const def of [...BROKER_CONFIGS, ...TOPIC_CONFIGS, ...GROUP_CONFIGS])
    expect(def.doc, def.name).toMatch(/^\S.*\.$/);
});

test("M58 a group setting must be within the broker's bounds", () => {
  const cluster = TestCluster.of(1);
  const GROUP = 32;
  expect(cluster.alterConfig(GROUP, "g", "consumer.heartbeat.interval.ms", SET!, "4999").errorMessage).toContain(
    "group.consumer.min.heartbeat.interval.ms (5000)",
  );
  cluster.alterConfig(GROUP, "g", "consumer.heartbeat.interval.ms", SET!, "6000");
  expect(cluster.image.configs.get("group:g")).toEqual(new Map([["consumer.heartbeat.interval.ms", "6000"]]));
  expect(
    errorFromCode(cluster.alterConfig(GROUP, "", "consumer.heartbeat.interval.ms", SET!, "6000").errorCode).name,
  ).toBe("INVALID_REQUEST");
  const position = { offset: cluster.image.offset, epoch: 1 };
  expect(sameCluster(imageFromSnapshot(CLUSTER_ID, snapshotRecords(cluster.image), position), cluster.image)).toBe(
    true,
  );
});
