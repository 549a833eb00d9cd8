/** A node's start-up settings. The reference for defaults is the table that DescribeConfigs reports. */
import { brokerConfigDef } from "@vitrine/metadata";
import { expect, test } from "vitest";
import { SmallCluster } from "../../test/small-cluster.ts";
import { peerEndpoints } from "./peer-endpoints.ts";
import { readSettings, settingWarnings } from "./settings.ts";
import { hasNoEffect, parseStaticProperties } from "./static-properties.ts";

const cluster = new SmallCluster();
const configOf = (properties: Record<string, string>) => ({
  ...cluster.broker(1).config,
  properties: new Map(Object.entries(properties)),
});
const settingsOf = (properties: Record<string, string>) => readSettings(configOf(properties));

/** Each numeric setting, the field that it sets, and the field's value per unit of the setting if that is not 1. */
const NUMBERS = `
  broker.heartbeat.interval.ms heartbeatIntervalMs
  broker.session.timeout.ms sessionTimeoutMs
  controller.quorum.election.timeout.ms quorumElectionTimeoutMs
  controller.quorum.fetch.timeout.ms quorumFetchTimeoutMs
  controller.quorum.election.backoff.max.ms quorumElectionBackoffMaxMs
  controller.quorum.request.timeout.ms quorumRequestTimeoutMs
  metadata.log.max.record.bytes.between.snapshots metadataSnapshotBytes
  replica.lag.time.max.ms replicaLagTimeMaxMs
  replica.fetch.wait.max.ms replicaFetchWaitMaxMs
  replica.fetch.backoff.ms replicaFetchBackoffMs
  replica.fetch.max.bytes replicaFetchMaxBytes
  replica.fetch.response.max.bytes replicaFetchResponseMaxBytes
  fetch.max.bytes fetchMaxBytes
  telemetry.max.bytes telemetryMaxBytes
  num.partitions numPartitions
  default.replication.factor defaultReplicationFactor
  min.insync.replicas minInsyncReplicas
  log.retention.check.interval.ms retentionCheckIntervalMs
  max.request.partition.size.limit requestPartitionsMax
  offsets.topic.num.partitions offsetsTopicPartitions
  offsets.topic.replication.factor offsetsTopicReplicationFactor
  offsets.topic.segment.bytes offsetsTopicSegmentBytes
  group.min.session.timeout.ms groups.minSessionTimeoutMs
  group.max.session.timeout.ms groups.maxSessionTimeoutMs
  group.initial.rebalance.delay.ms groups.initialRebalanceDelayMs
  group.max.size groups.maxSize
  group.consumer.max.size groups.consumerMaxSize
  offset.metadata.max.bytes groups.offsetMetadataMaxLength
  offsets.retention.minutes groups.offsetsRetentionMs 60000
  offsets.retention.check.interval.ms groups.offsetsRetentionCheckIntervalMs
  offsets.commit.timeout.ms groups.commitTimeoutMs
  group.share.max.size shares.maxSize
  group.share.max.share.sessions shares.sessionsMax
  share.coordinator.write.timeout.ms shares.writeTimeoutMs
  transaction.state.log.num.partitions transactionTopic.partitionCount
  transaction.state.log.replication.factor transactionTopic.replicationFactor
  transaction.state.log.min.isr transactionTopic.minInsyncReplicas
  transaction.state.log.segment.bytes transactionTopic.segmentBytes
  transaction.max.timeout.ms transactions.maxTimeoutMs
  transactional.id.expiration.ms transactions.idExpirationMs
  transaction.abort.timed.out.transaction.cleanup.interval.ms transactions.abortTimedOutIntervalMs
  transaction.remove.expired.transaction.cleanup.interval.ms transactions.removeExpiredIntervalMs
  add.partitions.to.txn.retry.backoff.ms addPartitionsRetryMs
  add.partitions.to.txn.retry.backoff.max.ms addPartitionsRetryMaxMs
  quota.window.num quotas.windows.count
  quota.window.size.seconds quotas.windows.lengthMs 1000
  controller.quota.window.num quotas.mutationWindows.count
  replication.quota.window.size.seconds replicationQuotaWindows.lengthMs 1000
  request.timeout.ms peerRequestTimeoutMs`
  .trim()
  .split("\n")
  .map((line) => line.trim().split(" ") as [name: string, field: string, unit?: string]);

test("each setting sets its own field, and has the default that the broker reports", () => {
  const given = settingsOf(Object.fromEntries(NUMBERS.map(([name], index) => [name, String(2e6 + index)])));
  for (const [index, [name, field, unit = 1]] of NUMBERS.entries()) {
    expect(given, name).toHaveProperty(field, (2e6 + index) * Number(unit));
    expect.soft(settingsOf({}), name).toHaveProperty(field, Number(brokerConfigDef(name)?.default) * Number(unit));
  }
  const flags = { autoCreateTopics: true, controlledShutdown: true, cleanerEnabled: true };
  for (const [name, field] of [
    ["auto.create.topics.enable", "autoCreateTopics"],
    ["controlled.shutdown.enable", "controlledShutdown"],
    ["log.cleaner.enable", "cleanerEnabled"],
  ] as const)
    expect(settingsOf({ [name]: "false" })).toMatchObject({ ...flags, [field]: false });
});

test("unknown class names are ignored, and log.dirs takes precedence over log.dir", () => {
  const config = configOf({
    "group.consumer.assignors": "com.example.Own, range",
    "group.consumer.migration.policy": "Upgrade",
    "replica.selector.class": "com.example.Selector",
    "log.dir": "/one",
    "log.dirs": "/several",
  });
  const settings = readSettings(config);
  expect(settings).toMatchObject({
    groups: { consumerAssignors: ["range"], migrationPolicy: "upgrade" },
    readsFromNearest: false,
    logDir: "/several",
  });
  expect(settingWarnings(config, settings)).toEqual([expect.stringContaining("com.example.Selector")]);
  expect(settingWarnings(configOf({}), settingsOf({}))).toEqual([]);
});

test("properties are normalized by their type, and unknown ones are kept and listed", () => {
  const parse = (properties: Record<string, string>) => parseStaticProperties(configOf(properties).properties);
  const given = {
    "log.cleaner.enable": "FALSE",
    "num.partitions": " 3",
    "own.setting": " X",
    "fetch.max.bytes": "1e6",
  };
  expect(parse(given)).toEqual({
    ok: true,
    properties: new Map(Object.entries({ ...given, "log.cleaner.enable": "false", "num.partitions": "3" })),
    unknown: ["own.setting"],
  });
  expect([parse({ "log.cleaner.enable": "1" }).ok, parse({ "num.partitions": "many" }).ok]).toEqual([false, false]);
  for (const name of ["log.retention.ms", "log.retention.hours", "log.cleaner.min.cleanable.ratio"])
    for (const blank of ["", " "])
      expect(parse({ [name]: blank })).toMatchObject({ ok: false, message: expect.stringContaining(name) });
  expect(["num.io.threads", "num.partitions", "own.setting"].filter(hasNoEffect)).toEqual(["num.io.threads"]);
});

test("a node's peers are the other brokers, and the other voters at their configured address", () => {
  cluster.addBroker(4);
  cluster.pass(50);
  const { image, config } = cluster.broker(2);
  const voters = config.voters.map((voter) => ({ ...voter, host: "configured" }));
  expect(peerEndpoints(image, { ...config, voters }).toSorted((a, b) => a.nodeId - b.nodeId)).toEqual([
    { nodeId: 1, host: "configured", port: 9191 },
    { nodeId: 3, host: "configured", port: 9193 },
    { nodeId: 4, host: "node", port: 9194 },
  ]);
});
