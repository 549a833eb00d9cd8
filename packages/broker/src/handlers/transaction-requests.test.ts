/** Several transactions at once. Each response must describe the requested one, as the test has driven it. */
import { errorCode } from "@vitrine/core";
import * as kafka from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { GroupClient } from "../../test/group-client.ts";
import { TransactionalClient } from "../../test/transactional-client.ts";
import { FIRST_TIMESTAMP_MS, PARTITIONS, UNKNOWN, UnevenCluster } from "../../test/uneven-cluster.ts";

const { ApiKey } = kafka;
/** Broker 2 leads both. */
const [ORDERS_2, USERS_1] = [PARTITIONS[2]!, PARTITIONS[4]!];

function start(version: 1 | 2 = 2) {
  const cluster = new UnevenCluster();
  const { coordinator, own, foreign } = cluster.keys(1);
  const producers = own.map((id, index) => {
    const producer = new TransactionalClient(cluster, id, version);
    // Their epochs differ too.
    for (let count = 0; count <= index; count++) producer.init({ timeoutMs: 60_000 + index });
    return producer;
  }) as [TransactionalClient, TransactionalClient, TransactionalClient];
  const call = <Key extends kafka.ApiKeyNumber>(key: Key, apiVersion: number, body: kafka.RequestOf<Key>) =>
    cluster.client.call(coordinator, key, apiVersion, body);
  return { cluster, foreign, producers, call };
}

const identityOf = ({ transactionalId, producerId, producerEpoch }: TransactionalClient) => ({
  transactionalId,
  producerId,
  producerEpoch,
});

test("partitions are added to their own transaction, which is then listed and described", () => {
  const { call, foreign, producers } = start();
  const [first, second, third] = producers;
  const wanted = [
    { ...identityOf(second), topics: [{ name: "users", partitions: [1, 0] }] },
    {
      ...identityOf(first),
      topics: [
        { name: "orders", partitions: [0] },
        { name: "users", partitions: [1, 2] },
      ],
    },
    { ...identityOf(third), topics: [{ name: "orders", partitions: [2] }] },
  ];
  const request = kafka.newAddPartitionsToTxnRequest({
    transactions: wanted.map((one) => ({ ...one, verifyOnly: false })),
  });
  const SKIPPED = errorCode("OPERATION_NOT_ATTEMPTED");
  expect(
    call(ApiKey.AddPartitionsToTxn, 5, request).resultsByTransaction.map(({ transactionalId, topicResults }) => [
      transactionalId,
      topicResults.flatMap(({ resultsByPartition }) => resultsByPartition.map((row) => row.partitionErrorCode)),
    ]),
  ).toEqual([
    [second.transactionalId, [0, 0]],
    [first.transactionalId, [SKIPPED, SKIPPED, UNKNOWN]],
    [third.transactionalId, [0]],
  ]);

  const transactionalIds = [third.transactionalId, foreign, first.transactionalId];
  expect(call(ApiKey.DescribeTransactions, 0, { transactionalIds }).transactionStates).toMatchObject([
    {
      ...identityOf(third),
      transactionState: "Ongoing",
      transactionTimeoutMs: 60_002,
      topics: [{ topic: "orders", partitions: [2] }],
    },
    { transactionalId: foreign, errorCode: errorCode("NOT_COORDINATOR") },
    { ...identityOf(first), transactionState: "Empty", transactionTimeoutMs: 60_000, topics: [] },
  ]);
  const list = (filter: Partial<kafka.ListTransactionsRequest>) =>
    call(ApiKey.ListTransactions, 2, kafka.newListTransactionsRequest(filter));
  const listed = (filter: Partial<kafka.ListTransactionsRequest>) =>
    new Set(list(filter).transactionStates.map(({ producerId }) => producerId));
  expect(listed({ stateFilters: ["Ongoing"] })).toEqual(new Set([second.producerId, third.producerId]));
  expect(listed({ producerIdFilters: [first.producerId] })).toEqual(new Set([first.producerId]));
  expect(listed({ transactionalIdPattern: second.transactionalId })).toEqual(new Set([second.producerId]));
  expect(list({ stateFilters: ["Empty", "Sleeping"] }).unknownStateFilters).toEqual(["Sleeping"]);
  const init = kafka.newInitProducerIdRequest({ transactionalId: null, producerId: 5 });
  expect(call(ApiKey.InitProducerId, 4, init).errorCode).toBe(errorCode("INVALID_REQUEST"));
});

test("an operator's markers end only the named producer's transaction in the named partitions", () => {
  const { cluster, producers } = start();
  const [first, second] = producers;
  const write = (producer: TransactionalClient, at: typeof ORDERS_2, count: number, baseSequence = 0) =>
    cluster.write(at, count, { ...identityOf(producer), baseSequence, isTransactional: true });
  write(first, ORDERS_2, 2);
  write(second, ORDERS_2, 3);
  write(first, ORDERS_2, 4, 2);
  write(second, USERS_1, 1);
  const described = () =>
    cluster.client
      .call(2, ApiKey.DescribeProducers, 0, {
        topics: [
          { name: "users", partitionIndexes: [1] },
          { name: "orders", partitionIndexes: [1, 2] },
        ],
      })
      .topics.flatMap(({ partitions }) =>
        partitions.map(
          (row) => row.errorCode || row.activeProducers.toSorted((a, b) => a.producerEpoch - b.producerEpoch),
        ),
      );
  const stateOf = ({ producerId, producerEpoch }: TransactionalClient, lastSequence: number, start: number) => ({
    producerId,
    producerEpoch,
    lastSequence,
    currentTxnStartOffset: start,
  });
  const NOT_LEADER = errorCode("NOT_LEADER_OR_FOLLOWER");
  expect(described()).toMatchObject([
    [stateOf(second, 0, 6)],
    NOT_LEADER,
    [{ ...stateOf(first, 5, 8), lastTimestamp: FIRST_TIMESTAMP_MS + 30 }, stateOf(second, 2, 10)],
  ]);

  const marker = { coordinatorEpoch: 0, transactionVersion: 0 };
  const markers = [
    {
      ...marker,
      ...identityOf(second),
      transactionResult: false,
      topics: [{ name: "orders", partitionIndexes: [9, 1, 2] }],
    },
    { ...marker, ...identityOf(second), transactionResult: true, topics: [{ name: "users", partitionIndexes: [1] }] },
  ];
  expect(
    cluster.client
      .call(2, ApiKey.WriteTxnMarkers, 1, { markers })
      .markers.map(({ topics }) => topics.flatMap(({ partitions }) => partitions.map((row) => row.errorCode))),
  ).toEqual([[UNKNOWN, NOT_LEADER, 0], [0]]);
  expect(described()).toMatchObject([
    [stateOf(second, 0, -1)],
    NOT_LEADER,
    [stateOf(first, 5, 8), stateOf(second, 2, -1)],
  ]);
  const committed = cluster.client.fetch("users", { partition: 1 }, { to: 2, isolationLevel: 1 });
  expect(committed).toMatchObject({ lastStableOffset: 6 + 1 + 1, abortedTransactions: [] });
  expect(cluster.audited("abort-transaction").toSorted()).toEqual([
    `orders, transaction of producer ${second.producerId} in partition 2: open > aborted`,
    `users, transaction of producer ${second.producerId} in partition 1: open > committed`,
  ]);
});

test.for([1, 2] as const)("in version %i, a group gets the offsets of committed transactions only", (version) => {
  const { cluster, producers } = start(version);
  const [first, second] = producers;
  const { own, foreign } = cluster.keys(0);
  const groups = [own[0], foreign].map((groupId) => new GroupClient(cluster, groupId));
  for (const [index, { groupId }] of groups.entries()) {
    expect(first.commitOffset(groupId, "orders", 1 + index)).toBe("NONE");
    expect(second.commitOffset(groupId, "users", 3 + index)).toBe("NONE");
  }
  const partitions = [7, 1].map((partitionIndex) => {
    return { partitionIndex, committedOffset: 2, committedLeaderEpoch: -1, committedMetadata: "" };
  });
  const topics = ["missing", "orders"].map((name) => ({ name, partitions }));
  const request = kafka.newTxnOffsetCommitRequest({ ...identityOf(first), groupId: foreign, topics });
  const response = cluster.client.call(groups[1]!.coordinator(), ApiKey.TxnOffsetCommit, 3 + version, request);
  expect(response.topics.map((topic) => topic.partitions.map((row) => row.errorCode))).toEqual([
    [UNKNOWN, UNKNOWN],
    [UNKNOWN, 0],
  ]);
  expect(groups[0]!.fetch("orders", true).error).toBe("UNSTABLE_OFFSET_COMMIT");
  expect([first.end(true), second.end(false)]).toEqual(["NONE", "NONE"]);
  cluster.pass(100);
  expect(groups.map((group) => ["orders", "users"].map((topic) => group.fetch(topic, true).offset))).toEqual([
    [1, -1],
    [2, -1],
  ]);
});
