/** The part of the `Admin` contract that concerns groups and transactions. */
import { partitionKey } from "@vitrine/core";
import { type Admin, LATEST } from "@vitrine/kafka-client";
import { ApiKey, newConsumerGroupHeartbeatRequest, newJoinGroupRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import type { Target } from "./target.ts";

const TIMEOUT_MS = 10_000;

/** Brokers learn of a change one by one, so reads after a change are polled. */
export const eventually = (assertion: () => Promise<void>) => vi.waitFor(assertion, { timeout: 30_000 });
export const failure = (error: string, more = {}) => ({ failure: { error, sideEffects: "none", ...more } });

const offsetOf = (topic: string, partition: number, offset: number, metadata = "") => ({
  topic,
  partition,
  offset,
  leaderEpoch: -1,
  metadata,
});

export function testAdminOfGroups(target: () => Target, admin: () => Admin): void {
  const listed = async (group: string) => (await admin().listGroups()).groups.filter((row) => row.group === group);

  test.concurrent("alters, fetches and deletes the offsets of an empty group, and deletes it", async () => {
    const topic = await target().createTopic("offsets", { partitions: 3 });
    const group = target().uniqueName("group with ü/");
    expect(await admin().fetchOffsets(group)).toEqual([]);
    expect(await admin().findGroup(group)).toBeNull();
    await expect(admin().describeGroup(group)).rejects.toMatchObject(failure("GROUP_ID_NOT_FOUND", { group }));
    await expect(admin().deleteOffsets(group, {})).rejects.toMatchObject(failure("GROUP_ID_NOT_FOUND"));

    const offsets = [offsetOf(topic, 0, 0), offsetOf(topic, 1, 2 ** 40, "é\n"), offsetOf(topic, 2, 3)];
    await admin().alterOffsets(group, offsets.toReversed());
    expect(await admin().fetchStableOffsets(group)).toEqual(offsets);
    expect(await admin().fetchOffsets(group, { [topic]: [1] })).toEqual([offsets[1]]);
    await expect(admin().alterOffsets(group, [offsetOf(topic, 2, 4), offsetOf(topic, 9, 1)])).rejects.toMatchObject(
      failure("UNKNOWN_TOPIC_OR_PARTITION", { partition: 9, sideEffects: "applied" }),
    );
    expect(await admin().deleteOffsets(group, { [topic]: [0, 9] })).toEqual({ [topic]: [0] });

    const kafkajs = target().kafkajs.admin();
    await kafkajs.connect();
    const [stored] = await kafkajs
      .fetchOffsets({ groupId: group, topics: [topic] })
      .finally(() => kafkajs.disconnect());
    const sorted = stored?.partitions.toSorted((a, b) => a.partition - b.partition);
    expect(sorted?.map(({ offset }) => Number(offset))).toEqual([-1, 2 ** 40, 4]);

    expect(await listed(group)).toMatchObject([{ state: "Empty", type: "classic", protocolType: "" }]);
    expect(await admin().deleteGroup(group)).toBe(true);
    expect(await admin().deleteGroup(group)).toBe(false);
    expect(await admin().fetchOffsets(group)).toEqual([]);
  });

  test.concurrent("describes a classic group, and rejects changes while it has members", async ({ onTestFinished }) => {
    const topic = await target().createTopic("classic", { partitions: 2 });
    const group = target().uniqueName("classic");
    await admin().alterOffsets(group, [offsetOf(topic, 0, 0)]);
    const consumer = target().kafkajs.consumer({ groupId: group, maxWaitTimeInMs: 100 });
    onTestFinished(() => consumer.disconnect());
    await consumer.subscribe({ topic });
    await consumer.run({ eachMessage: () => Promise.resolve() });

    const partitions = { [topic]: [0, 1] };
    const members = [
      { clientId: "kafkajs", instanceId: null, topics: [topic], assigned: partitions, target: partitions },
    ];
    const expected = { group, state: "Stable", type: "classic", protocol: "RoundRobinAssigner", members };
    await eventually(async () => expect(await admin().describeGroup(group)).toMatchObject(expected));
    expect(await admin().describeGroups(await listed(group))).toEqual([await admin().describeGroup(group)]);
    await expect(admin().deleteGroup(group)).rejects.toMatchObject(failure("NON_EMPTY_GROUP"));
    await expect(admin().alterOffsets(group, [offsetOf(topic, 0, 1)])).rejects.toMatchObject(
      failure("NON_EMPTY_GROUP"),
    );
    await expect(admin().deleteOffsets(group, {})).rejects.toMatchObject(failure("GROUP_SUBSCRIBED_TO_TOPIC"));
  });

  test.concurrent("removes static members of a classic group, also ones that have left already", async () => {
    const topic = await target().createTopic("removal");
    const group = target().uniqueName("removal");
    await admin().alterOffsets(group, [offsetOf(topic, 0, 0)]);
    const { coordinator } = await admin().describeGroup(group);
    // It never syncs or sends a heartbeat, so only a removal can end its membership during the test.
    const join = newJoinGroupRequest({
      groupId: group,
      groupInstanceId: "killed",
      sessionTimeoutMs: 300_000,
      rebalanceTimeoutMs: 300_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(0) }],
    });
    const options = { to: { node: coordinator }, timeoutMs: 30_000, longPoll: true };
    expect(await admin().engine.call(ApiKey.JoinGroup, join, options)).toMatchObject({ body: { errorCode: 0 } });
    const describeMembers = async () => (await admin().describeGroup(group)).members;
    await eventually(async () => expect(await describeMembers()).toMatchObject([{ instanceId: "killed" }]));
    const members = await describeMembers();

    const predecessor = { ...members[0]!, memberId: "earlier" };
    await expect(admin().removeGroupMembers(group, [predecessor], "a test")).rejects.toMatchObject(
      failure("FENCED_INSTANCE_ID", { group }),
    );
    await admin().removeGroupMembers(group, members, "a test");
    await eventually(async () => expect(await describeMembers()).toEqual([]));
    await admin().removeGroupMembers(group, members, "a test");
    expect(await admin().fetchOffsets(group)).toEqual([offsetOf(topic, 0, 0)]);
  });

  test.concurrent("describes a group of the consumer protocol", async () => {
    const topic = await target().createTopic("consumer");
    const group = target().uniqueName("consumer");
    await admin().alterOffsets(group, [offsetOf(topic, 0, 0)]);
    const { coordinator } = await admin().describeGroup(group);
    const memberId = "first-member";
    const join = newConsumerGroupHeartbeatRequest({
      groupId: group,
      memberId,
      memberEpoch: 0,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: [topic],
      topicPartitions: [],
    });
    await admin().engine.call(ApiKey.ConsumerGroupHeartbeat, join, {
      to: { node: coordinator },
      timeoutMs: TIMEOUT_MS,
    });

    const members = [{ memberId, topics: [topic], topicRegex: null, target: { [topic]: [0] } }];
    const expected = { group, type: "consumer", protocolType: "consumer", protocol: "uniform", coordinator, members };
    await eventually(async () => expect(await admin().describeGroup(group)).toMatchObject(expected));
    expect(await admin().describeGroups(await listed(group))).toMatchObject([expected]);
  });
}

export function testAdminOfTransactions(target: () => Target, admin: () => Admin): void {
  const openTransaction = async () => {
    const name = await target().createTopic("transactional");
    const transactionalId = target().uniqueName("transaction");
    const producer = target().kafkajs.producer({ transactionalId, transactionTimeout: 50_000 });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: name, messages: [{ value: "a" }, { value: "b" }] });
    const topic = await admin().ensureTopic({ name, partitions: 1, replicationFactor: 3, configs: {} });
    const query = { partitions: [0], timestamp: LATEST, isolation: "committed", timeoutMs: TIMEOUT_MS } as const;
    const lastStableOffset = async () => (await admin().listOffsets(topic, query)).get(0)?.offset;
    return { name, transactionalId, transaction, lastStableOffset, [Symbol.asyncDispose]: () => producer.disconnect() };
  };

  test.concurrent("lists and describes an open transaction, and fences its producer", async () => {
    await using open = await openTransaction();
    const { name, transactionalId } = open;
    const described = await admin().describeTransaction(transactionalId);
    const { producerId, coordinator } = described;
    expect(described).toMatchObject({ state: "Ongoing", timeoutMs: 50_000, partitions: { [name]: [0] } });
    const { transactions } = await admin().listTransactions({ states: ["Ongoing"], producerIds: [producerId] });
    expect(transactions).toEqual([{ transactionalId, producerId, state: "Ongoing", coordinator }]);
    expect(await admin().describeTransactions(transactions)).toEqual([described]);
    expect((await admin().listTransactions({ producerIds: [producerId], openMs: 3_600_000 })).transactions).toEqual([]);
    expect([...(await admin().findTransactionCoordinators([transactionalId]))]).toEqual([
      [transactionalId, coordinator],
    ]);
    await expect(admin().describeTransaction("missing")).rejects.toMatchObject(failure("TRANSACTIONAL_ID_NOT_FOUND"));

    expect(await open.lastStableOffset()).toBe(0);
    await admin().fenceProducer(transactionalId, described.timeoutMs);
    await eventually(async () => expect(await open.lastStableOffset()).toBe(3));
    await expect(open.transaction.commit()).rejects.toThrow(/epoch|fenced/i);
    await expect(admin().fenceProducer(transactionalId, 2 ** 31 - 1)).rejects.toMatchObject(
      failure("INVALID_TRANSACTION_TIMEOUT"),
    );
  });

  test.concurrent("describes a partition's producers, and aborts a transaction in that partition", async () => {
    await using open = await openTransaction();
    const at = { topic: open.name, partition: 0 };
    const producers = await admin().describeProducers([at, { ...at, partition: 9 }], TIMEOUT_MS);
    expect([...producers]).toMatchObject([
      [partitionKey(open.name, 0), { producers: [{ lastSequence: 1, currentTxnStartOffset: 0 }], omitted: 0 }],
    ]);
    await admin().abortTransaction(at, producers.get(partitionKey(open.name, 0))!.producers[0]!);
    await eventually(async () => expect(await open.lastStableOffset()).toBe(3));
  });
}
