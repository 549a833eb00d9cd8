/** The contract of `Admin`. kafkajs prepares the data and checks the results. */
import { partitionKey } from "@vitrine/core";
import { Admin, EARLIEST, KafkaError, LATEST, retry } from "@vitrine/kafka-client";
import { ApiKey, newAlterUserScramCredentialsRequest } from "@vitrine/protocol/types";
import kafkajsModule, { type Admin as KafkajsAdmin, type Producer } from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { eventually, failure, testAdminOfGroups, testAdminOfTransactions } from "./admin-coordinators.ts";
import type { FailoverCases } from "./failover.ts";
import type { Target } from "./target.ts";

const { ConfigResourceTypes } = kafkajsModule;

const TIMEOUT_MS = 10_000;

/** `apiVersionsMax` is the newest version of ApiVersions that the brokers support. */
export function testAdmin(target: () => Target, apiVersionsMax: number): void {
  let admin: Admin;
  let kafkajs: KafkajsAdmin;
  let producer: Producer;
  beforeAll(async () => {
    admin = new Admin(await target().openEngine());
    kafkajs = target().kafkajs.admin();
    producer = target().kafkajs.producer();
    await Promise.all([kafkajs.connect(), producer.connect()]);
  });
  afterAll(() => Promise.all([kafkajs.disconnect(), producer.disconnect()]));

  const specOf = (name: string, partitions = 1) => ({ name, partitions, replicationFactor: 3, configs: {} });
  const replicasOf = async (name: string) => {
    const { partitions } = (await kafkajs.fetchTopicMetadata({ topics: [name] })).topics[0]!;
    return partitions.toSorted((a, b) => a.partitionId - b.partitionId).map(({ replicas }) => replicas);
  };
  const overridesOf = async (name: string) => {
    const resources = [{ type: ConfigResourceTypes.TOPIC, name }];
    const { configEntries } = (await kafkajs.describeConfigs({ resources, includeSynonyms: false })).resources[0]!;
    const own = configEntries.filter(({ configSource }) => Number(configSource) === 1);
    return Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue]));
  };
  /** Partition 0 has five records with the timestamps `startMs` to `startMs + 4`; partition 1 is empty. */
  const filledTopic = async (configs = {}) => {
    const name = await target().createTopic("filled", { partitions: 2, configs });
    const startMs = Date.now() - 60_000;
    const messages = [0, 1, 2, 3, 4].map((n) => ({
      key: `k${n}`,
      value: "v",
      partition: 0,
      timestamp: `${startMs + n}`,
    }));
    await producer.send({ topic: name, messages });
    return { name, startMs, topic: await admin.ensureTopic(specOf(name)) };
  };

  test.concurrent("creates a topic with assignments and configs once, and validates without creating", async () => {
    const name = target().uniqueName("created");
    const assignments = { 0: [3, 1], 1: [1, 2] };
    const spec = { name, partitions: -1, replicationFactor: -1, assignments, configs: { "retention.ms": "60000" } };
    expect(await admin.createTopic(spec, { validateOnly: true })).toBe(true);
    expect(await admin.topicError(name)).toBe("UNKNOWN_TOPIC_OR_PARTITION");
    expect(await admin.createTopic(spec)).toBe(true);
    await eventually(async () => expect(await admin.topicError(name)).toBe("NONE"));
    expect(admin.engine.topic(name)?.partitions.map(({ leader }) => leader)).toEqual([3, 1]);
    expect(await admin.createTopic(specOf(name, 7))).toBe(false);
    expect((await admin.ensureTopic(specOf(name, 7))).partitions).toHaveLength(2);
    await eventually(async () => expect(await overridesOf(name)).toEqual({ "retention.ms": "60000" }));
    expect(await replicasOf(name)).toEqual(Object.values(assignments));
  });

  test.concurrent.each([
    ["INVALID_TOPIC_EXCEPTION", { name: "no spaces" }],
    ["INVALID_PARTITIONS", { partitions: 0 }],
    ["INVALID_REPLICATION_FACTOR", { replicationFactor: 4 }],
    ["INVALID_CONFIG", { configs: { "retention.ms": "soon" } }],
    ["INVALID_REPLICA_ASSIGNMENT", { partitions: -1, replicationFactor: -1, assignments: { 0: [1, 1] } }],
  ])("rejects a new topic with %s", async (error, fields) => {
    const spec = { ...specOf(target().uniqueName("invalid")), ...fields };
    await expect(admin.createTopic(spec)).rejects.toMatchObject(failure(error, { topic: spec.name }));
  });

  test.concurrent("creates a topic with the cluster's defaults, idempotently", async () => {
    const name = target().uniqueName("auto");
    // The remainder of a deadline is rarely an integer.
    expect(await admin.autoCreateTopic(name, TIMEOUT_MS - 0.5)).toBe(true);
    expect(await admin.autoCreateTopic(name, TIMEOUT_MS)).toBe(true);
    await eventually(async () => expect(await kafkajs.listTopics()).toContain(name));
    await expect(admin.autoCreateTopic("a b", TIMEOUT_MS)).rejects.toMatchObject(failure("INVALID_TOPIC_EXCEPTION"));
  });

  test.concurrent("only increases the partition count", async () => {
    const { name } = await admin.ensureTopic(specOf(target().uniqueName("grown"), 2));
    await admin.createPartitions(name, 9, { validateOnly: true });
    await admin.createPartitions(name, 3);
    expect(admin.engine.topic(name)?.partitions).toHaveLength(3);
    await expect(admin.createPartitions(name, 3)).rejects.toMatchObject(failure("INVALID_PARTITIONS"));
    await expect(admin.createPartitions("missing", 3)).rejects.toMatchObject(
      failure("UNKNOWN_TOPIC_OR_PARTITION", { retriable: false }),
    );
    await eventually(async () => expect(await replicasOf(name)).toHaveLength(3));
  });

  test.concurrent("deletes topics by name and by id", async () => {
    const name = await target().createTopic("deleted");
    const other = await admin.ensureTopic(specOf(target().uniqueName("deleted")));
    expect(await admin.deleteTopic(name)).toBe(true);
    expect(admin.engine.topic(name)).toBeUndefined();
    expect(await admin.deleteTopic(name)).toBe(false);
    await admin.deleteTopicsById([other.topicId]);
    expect(admin.engine.topic(other.name)).toBeUndefined();
    await expect(admin.deleteTopicsById([other.topicId])).rejects.toMatchObject(failure("UNKNOWN_TOPIC_ID"));
    await eventually(async () =>
      expect((await kafkajs.listTopics()).filter((one) => one.startsWith("deleted"))).toEqual([]),
    );
  });

  test.concurrent("describes, changes and replaces a topic's configs", async () => {
    const name = await target().createTopic("configured", { configs: { "retention.ms": "60000" } });
    const resource = { type: "topic", name } as const;
    await admin.ensureTopic(specOf(name));
    const names = ["retention.ms", "cleanup.policy"];
    const configs = await admin.describeConfigs(resource, { names, includeDocumentation: true, node: 3 });
    expect(configs.toSorted((a, b) => a.name.localeCompare(b.name))).toMatchObject([
      { name: "cleanup.policy", value: "delete", source: "DEFAULT_CONFIG", type: "list", isSensitive: false },
      { name: "retention.ms", value: "60000", source: "DYNAMIC_TOPIC_CONFIG", documentation: expect.any(String) },
    ]);
    await admin.alterTopicConfigs(name, [["segment.ms", "99999"]], { validateOnly: true });
    await admin.alterTopicConfigs(name, Object.entries({ "retention.ms": null, "retention.bytes": "1024" }));
    expect([...admin.engine.topic(name)!.config]).toEqual([["retention.bytes", "1024"]]);
    await admin.alterConfigs([{ ...resource, changes: [["retention.ms", "70000"]], errorPrefix: "cannot alter" }]);
    await eventually(async () =>
      expect(await overridesOf(name)).toEqual({ "retention.bytes": "1024", "retention.ms": "70000" }),
    );
    await admin.replaceConfigs([{ ...resource, configs: { "cleanup.policy": "compact" } }]);
    await eventually(async () => expect(await overridesOf(name)).toEqual({ "cleanup.policy": "compact" }));

    await expect(admin.alterTopicConfigs(name, [["no.such", "1"]])).rejects.toMatchObject(failure("INVALID_CONFIG"));
    const missing = { type: "topic", name: "missing", changes: [["retention.ms", "1"]], errorPrefix: "" } as const;
    await expect(admin.describeConfigs(missing)).rejects.toMatchObject(failure("UNKNOWN_TOPIC_OR_PARTITION"));
    await expect(admin.alterConfigs([missing])).rejects.toMatchObject(failure("UNKNOWN_TOPIC_OR_PARTITION"));
  });

  test.concurrent("describes and changes a broker's configs", async () => {
    const name = "log.cleaner.delete.retention.ms";
    const names = ["group.min.session.timeout.ms"];
    const expected = { value: "1000", source: "STATIC_BROKER_CONFIG" };
    expect((await admin.brokerConfigs(names)).get(names[0]!)).toMatchObject(expected);
    const [config] = await admin.describeConfigs({ type: "broker", name: "1" }, { names, includeSynonyms: true });
    expect(config?.synonyms).toContainEqual({ name: names[0], source: "DEFAULT_CONFIG", value: "6000" });
    const sourceAt = async (node: string) =>
      (await admin.describeConfigs({ type: "broker", name: node }, { names: [name] }))[0]?.source;
    expect(await admin.alterBrokerConfigs(3, [[name, "77777777"]], "cannot alter")).toBe(true);
    await eventually(async () => expect(await sourceAt("3")).toBe("DYNAMIC_BROKER_CONFIG"));
    expect(await sourceAt("1")).toBe("DEFAULT_CONFIG");
    expect(await admin.listConfigResources(["broker"])).toContainEqual({ type: "broker", name: "3" });
    await expect(admin.alterBrokerConfigs(3, [[name, "soon"]], "cannot alter")).rejects.toBeInstanceOf(KafkaError);
    expect(await admin.alterBrokerConfigs(9, [[name, "1"]], "cannot alter")).toBe(false);
  });

  test.concurrent("lists offsets by position and time, and deletes records", async () => {
    const { name, startMs, topic } = await filledTopic();
    const query = { isolation: "uncommitted", timeoutMs: TIMEOUT_MS } as const;
    const offsetsAt = async (timestamp: number) => {
      const listed = await admin.listOffsets(topic, { ...query, partitions: [0, 1, 7], timestamp });
      return [0, 1, 7].map((at) => (listed.get(at)?.error === "NONE" ? listed.get(at)?.offset : listed.get(at)?.error));
    };
    await eventually(async () => expect(await offsetsAt(LATEST)).toEqual([5, 0, "LEADER_NOT_AVAILABLE"]));
    expect(await offsetsAt(startMs + 3)).toEqual([3, -1, "LEADER_NOT_AVAILABLE"]);

    const at = { topic: name, partition: 0 };
    expect(await admin.deleteRecords(at, 2)).toBe(2);
    expect(await admin.deleteRecords(at, 1)).toBe(2);
    await expect(admin.deleteRecords(at, 6)).rejects.toMatchObject(failure("OFFSET_OUT_OF_RANGE", at));
    const { leader, replicas } = topic.partitions[0]!;
    const startAt = async (node: number) =>
      (await admin.listLeaderOffsets({ ...query, node, partitions: [at], timestamp: EARLIEST })).get(
        partitionKey(name, 0),
      );
    expect(await startAt(leader)).toMatchObject({ error: "NONE", offset: 2 });
    expect(await startAt(replicas.find((id) => id !== leader)!)).toMatchObject({ error: "NOT_LEADER_OR_FOLLOWER" });
    expect(await admin.deleteRecords(at, LATEST)).toBe(5);
    // The other tests' metadata requests would evict this topic from the shared client's cache in mid-call.
    const own = target().kafkajs.admin();
    await own.connect();
    const offsets = await own.fetchTopicOffsets(name).finally(() => own.disconnect());
    expect(offsets).toContainEqual(expect.objectContaining({ partition: 0, low: "5" }));
  });

  test.concurrent("does not delete the records of a compacted topic", async () => {
    const { name } = await filledTopic({ "cleanup.policy": "compact" });
    const deletion = admin.deleteRecords({ topic: name, partition: 0 }, 1);
    await expect(deletion).rejects.toMatchObject(failure("POLICY_VIOLATION"));
  });

  test.concurrent("describes logs: epochs, sizes, and what only Vitrine reports", async () => {
    const { name, topic } = await filledTopic();
    const { leader, leaderEpoch } = topic.partitions[0]!;
    const ends = await admin.epochEnds(leader, name, new Map([0, 7].map((at) => [at, leaderEpoch])));
    expect([...ends]).toMatchObject([[0, { leaderEpoch, endOffset: 5 }]]);

    const dirs = await admin.describeLogDirs(leader, [{ topic: name, partition: 0 }], TIMEOUT_MS);
    expect(dirs).toMatchObject([{ error: "NONE", replicas: [{ topic: name, partition: 0, isFuture: false }] }]);
    expect(dirs?.[0]?.replicas[0]?.sizeBytes).toBeGreaterThan(0);
    expect(await admin.describeLogDirs(9, null, TIMEOUT_MS)).toBeNull();

    // Apache Kafka ignores the tagged fields, which must not look like an error.
    const [location] = await admin.locateKey(topic, [{ partition: 0, hash: 1, from: 0, upTo: 5, order: "newest" }]);
    expect(location).toMatchObject({ partition: 0, error: "NONE" });
    const previews = await admin.previewRetention(topic, [["retention.ms", "1"]]);
    const expected = location?.ranges === null ? [] : [{ logStart: 0, newLogStart: 5 }];
    expect(previews.filter(({ partition }) => partition === 0)).toMatchObject(expected);
  });

  test.concurrent("reassigns replicas, and elects the new preferred leader", async () => {
    const name = target().uniqueName("moved");
    await admin.createTopic({ name, partitions: -1, replicationFactor: -1, assignments: { 0: [1, 2] }, configs: {} });
    const at = { topic: name, partition: 0 };
    await expect(admin.alterReassignments([{ ...at, replicas: [1, 9] }])).rejects.toMatchObject(
      failure("INVALID_REPLICA_ASSIGNMENT", at),
    );
    await admin.alterReassignments([{ ...at, replicas: [3, 1] }]);
    await eventually(async () => expect(await admin.listReassignments()).toEqual([]));
    await eventually(async () => expect(await replicasOf(name)).toEqual([[3, 1]]));
    await admin.alterReassignments([{ ...at, replicas: null }]);
    const current = () => admin.engine.topic(name)!;
    expect(await admin.awaitMetadata(() => current().partitions[0]?.replicas.join() === "3,1")).toBe(true);

    const expected = { elected: [{ ...at, from: 1, to: 3 }], unavailable: [] };
    const stale = current();
    expect(await admin.electPreferredLeaders([stale], { validateOnly: true })).toEqual(expected);
    expect(await admin.electPreferredLeaders([stale])).toEqual(expected);
    expect(current().partitions[0]?.leader).toBe(3);
    // ELECTION_NOT_NEEDED is not an error.
    expect(await admin.electPreferredLeaders([stale])).toEqual(expected);
    expect(await admin.electPreferredLeaders([current()])).toEqual({ elected: [], unavailable: [] });
  });

  test.concurrent("describes the controller quorum", async () => {
    const quorum = await admin.describeQuorum(TIMEOUT_MS);
    expect(quorum?.currentVoters.map(({ replicaId }) => replicaId)).toContain(quorum?.leaderId);
    expect(quorum?.highWatermark).toBeGreaterThan(0);
  });

  test.concurrent("lists a broker's API versions and a topic's eligible leader replicas", async () => {
    const api = { key: ApiKey.ApiVersions, name: "ApiVersions", max: apiVersionsMax, usable: 4 };
    expect(await admin.apiVersions(1, TIMEOUT_MS)).toContainEqual(expect.objectContaining(api));
    const name = await target().createTopic("eligible", { partitions: 1 });
    await eventually(async () =>
      expect([...(await admin.eligibleLeaders(name))]).toEqual([[0, { elr: [], lastKnownElr: [] }]]),
    );
  });

  test.concurrent("lists and deletes client quotas and SCRAM credentials", async () => {
    const name = target().uniqueName("user");
    const options = { to: "controller", timeoutMs: TIMEOUT_MS } as const;
    const entity = [{ entityType: "client-id", entityName: name }];
    const entries = [{ entity, ops: [{ key: "producer_byte_rate", value: 1024, remove: false }] }];
    await admin.alterClientQuotas(entries);
    const secret = new Uint8Array(32).fill(1);
    const upsertions = [{ name, mechanism: 1, iterations: 4096, salt: secret, saltedPassword: secret }];
    const upsert = newAlterUserScramCredentialsRequest({ upsertions });
    await admin.engine.call(ApiKey.AlterUserScramCredentials, upsert, options);

    const quota = { entity, values: [{ key: "producer_byte_rate", value: 1024 }] };
    const credential = { name, mechanism: 1 };
    const listAll = () => Promise.all([admin.listClientQuotas(), admin.listScramCredentials()]);
    await eventually(async () => expect(await listAll()).toMatchObject([[quota], [credential]]));
    await admin.deleteClientQuotas([quota]);
    await admin.deleteScramCredentials([credential]);
    await eventually(async () => expect(await listAll()).toEqual([[], []]));
    await expect(admin.deleteScramCredentials([credential])).rejects.toMatchObject(failure("RESOURCE_NOT_FOUND"));
  });

  testAdminOfGroups(target, () => admin);
  testAdminOfTransactions(target, () => admin);
}

export const ADMIN_FAILOVER: FailoverCases = {
  async "Admin follows the new leader and coordinator, and cannot elect or add the dead broker"(target, killed) {
    const admin = new Admin(await target.openEngine());
    const name = target.uniqueName("failover");
    const assignments = { 0: [killed, 1], 1: [1, 3] };
    await admin.createTopic({ name, partitions: -1, replicationFactor: -1, assignments, configs: {} });
    const group = await target.idCoordinatedBy(killed, "group");
    const at = { topic: name, partition: 0 };
    const offset = { ...at, offset: 7, leaderEpoch: -1, metadata: "" };
    const withRetry = <Result>(call: () => Promise<Result>) => retry(call, { timeoutMs: 60_000 });
    await withRetry(() => admin.alterOffsets(group, [offset]));
    return async () => {
      expect(await withRetry(() => admin.deleteRecords(at, LATEST))).toBe(0);
      expect(await withRetry(() => admin.fetchOffsets(group))).toEqual([offset]);
      expect((await admin.describeGroup(group)).coordinator).not.toBe(killed);
      await expect(admin.electPreferredLeaders([admin.engine.topic(name)!])).rejects.toMatchObject(
        failure("PREFERRED_LEADER_NOT_AVAILABLE", { ...at, to: killed }),
      );

      // A move to the dead broker stays in progress until it is cancelled.
      const moved = { topic: name, partition: 1 };
      await admin.alterReassignments([{ ...moved, replicas: [1, killed] }]);
      const inProgress = { ...moved, replicas: [1, killed], adding: [killed], removing: [3] };
      expect(await admin.listReassignments()).toEqual([inProgress]);
      await admin.alterReassignments([{ ...moved, replicas: null }]);
      expect(await admin.listReassignments()).toEqual([]);
    };
  },
};
