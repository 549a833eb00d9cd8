/** The components between the transaction coordinator and the partitions: the transaction gate and marker delivery. */
import { errorFromCode, ZERO_UUID, type NodeId } from "@vitrine/core";
import { buildBatch, type BatchOptions } from "@vitrine/protocol";
import {
  ApiKey,
  newAddPartitionsToTxnRequest,
  newListTransactionsRequest,
  newProduceRequest,
  type ListTransactionsRequest,
  type ProduceResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

type Producer = Pick<TransactionalClient, "transactionalId" | "producerId" | "producerEpoch">;

/** Sends the first batch of a transaction without waiting. */
function sendFirst(cluster: SmallCluster, producer: Producer, topic: string, to: NodeId, more: BatchOptions = {}) {
  const { transactionalId, producerId, producerEpoch } = producer;
  const record = { key: null, value: new TextEncoder().encode("sent"), timestampMs: 1 };
  const records = buildBatch([record], { producerId, producerEpoch, baseSequence: 0, isTransactional: true, ...more });
  const topicData = [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }];
  const request = newProduceRequest({ transactionalId, acks: 1, timeoutMs: 5_000, topicData });
  const response = cluster.send<ProduceResponse>(to, ApiKey.Produce, request, 12);
  return {
    get error(): string | null {
      if (!response.done) return null;
      return errorFromCode((response.body as ProduceResponse).responses[0]!.partitionResponses[0]!.errorCode).name;
    },
  };
}

test("B83 a write that waits for the previous transaction's marker is accepted once that is written", () => {
  const cluster = new SmallCluster({
    "transaction.state.log.num.partitions": "1",
    "add.partitions.to.txn.retry.backoff.max.ms": "9000",
  });
  const client = new TestClient(cluster);
  const producer = new TransactionalClient(cluster, "pay");
  producer.init();
  // Neither is the coordinator, so the transaction can be decided while its marker cannot be written.
  const [leader, follower] = [1, 2, 3].filter((id) => id !== producer.coordinator()) as [NodeId, NodeId];
  client.createTopic("a", { replicas: [leader, follower] });
  producer.write("a", "first");
  cluster.kill(follower);
  cluster.until(() => cluster.broker(leader).image.brokers.get(follower)!.fenced, "the follower to be removed");
  expect(producer.end(true)).toBe("NONE");
  const second = sendFirst(cluster, producer, "a", leader);
  cluster.pass(100);
  expect(second.error).toBeNull();
  cluster.restart(follower);
  cluster.until(() => second.error !== null, "the write's response");
  expect(second.error).toBe("NONE");
});

test("B82 a fenced producer cannot displace its successor while the successor's batch is validated", () => {
  const cluster = new SmallCluster({ "transaction.state.log.num.partitions": "1" });
  const client = new TestClient(cluster);
  client.createTopic("a");
  const old = new TransactionalClient(cluster, "pay");
  old.init();
  const successor = new TransactionalClient(cluster, "pay");
  successor.init();
  cluster.checkMs = 50;
  const leader = client.leaderOf("a");
  const batch = sendFirst(cluster, successor, "a", leader, { compression: "gzip" });
  cluster.pass(10);
  const late = sendFirst(cluster, old, "a", leader);
  cluster.until(() => batch.error !== null && late.error !== null, "both responses");
  expect([batch.error, late.error]).toEqual(["NONE", "INVALID_PRODUCER_EPOCH"]);
});

test("B84 a partition with a later producer epoch needs no marker, and the others get theirs", () => {
  const cluster = new SmallCluster({ "transaction.state.log.num.partitions": "1" });
  const client = new TestClient(cluster);
  client.createTopic("a");
  client.createTopic("b");
  const producer = new TransactionalClient(cluster, "pay", 1);
  producer.init();
  const { producerId, producerEpoch } = producer;
  const request = newAddPartitionsToTxnRequest({
    v3AndBelowTransactionalId: "pay",
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: "b", partitions: [0] }],
  });
  client.call(producer.coordinator(), ApiKey.AddPartitionsToTxn, 3, request);
  producer.write("a", "counts");
  const record = { key: null, value: new Uint8Array(1), timestampMs: 1 };
  const made = { producerId, producerEpoch: producerEpoch + 5, baseSequence: 0 };
  expect(client.produce("b", [record], made).error).toBe("NONE");
  expect(producer.end(true)).toBe("NONE");
  cluster.until(() => producer.state() === "CompleteCommit", "the transaction to be complete");
  expect(client.logOf("a").lastStableOffset).toBe(2);
});

test("B82 a leader change during verification redirects the write, and the transaction continues", () => {
  const cluster = new SmallCluster({
    "transaction.state.log.num.partitions": "1",
    "add.partitions.to.txn.retry.backoff.max.ms": "9000",
  });
  const client = new TestClient(cluster);
  const producer = new TransactionalClient(cluster, "pay");
  producer.init();
  const coordinator = producer.coordinator();
  const [leader, follower] = [1, 2, 3].filter((id) => id !== coordinator) as [NodeId, NodeId];
  client.createTopic("held", { replicas: [leader, follower] });
  client.createTopic("a", { replicas: [leader, coordinator] });
  producer.write("held", "first");
  cluster.kill(follower);
  cluster.until(() => cluster.broker(leader).image.brokers.get(follower)!.fenced, "the follower to be removed");
  producer.end(true);
  const second = sendFirst(cluster, producer, "a", leader);
  expect(new AdminClient(cluster).reassign("a", [coordinator], coordinator)).toBe("NONE");
  cluster.until(() => client.leaderOf("a") === coordinator, "the partition to move");
  cluster.restart(follower);
  cluster.until(() => second.error !== null, "the write's response");
  expect(second.error).toBe("NOT_LEADER_OR_FOLLOWER");
  expect(producer.write("a", "second")).toBe("NONE");
});

test("ListTransactions filters this broker's transactions by state, and by a pattern for the entire id", () => {
  const compileTopicRegex = (regex: string) => {
    if (regex === "(") return { ok: false, reason: "unclosed" } as const;
    return { ok: true, matches: (name: string) => new RegExp(`^(?:${regex})$`).test(name) } as const;
  };
  const cluster = new SmallCluster({ "transaction.state.log.num.partitions": "1" }, { compileTopicRegex });
  const client = new TestClient(cluster);
  const list = (to: NodeId, fields: Partial<ListTransactionsRequest>) => {
    const reply = client.call(to, ApiKey.ListTransactions, 2, newListTransactionsRequest(fields));
    const ids = reply.transactionStates.map(({ transactionalId }) => transactionalId);
    return [errorFromCode(reply.errorCode).name, ...ids, ...reply.unknownStateFilters];
  };
  const payments = new TransactionalClient(cluster, "pay-1");
  payments.init();
  new TransactionalClient(cluster, "mail-1").init();
  const coordinator = payments.coordinator();
  expect(list(coordinator, {})).toEqual(["NONE", "pay-1", "mail-1"]);
  expect(list(coordinator, { transactionalIdPattern: "pay" })).toEqual(["NONE"]);
  expect(list(coordinator, { transactionalIdPattern: "pay.*" })).toEqual(["NONE", "pay-1"]);
  expect(list(coordinator, { transactionalIdPattern: "(" })).toEqual(["INVALID_REGULAR_EXPRESSION"]);
  expect(list((coordinator % 3) + 1, { stateFilters: ["Odd"] })).toEqual(["NONE", "Odd"]);
});
