/** A starting node never responds from incomplete metadata. */
import { ANONYMOUS, type NodeId, RELEASE_CHECK_CLIENT_ID, seededRandom, VERSION } from "@vitrine/core";
import { CLIENT_ADVERTISED } from "@vitrine/protocol";
import {
  ApiKey,
  jsonTag,
  type ListGroupsResponse,
  type ListTransactionsResponse,
  type MetadataResponse,
  newAlterClientQuotasRequest,
  newDescribeClusterRequest,
  newDescribeQuorumRequest,
  newListGroupsRequest,
  newListTransactionsRequest,
  newMetadataRequest,
  RELEASES_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { APIS } from "../../protocol/messages/index.ts";
import { sampleMessage } from "../../protocol/test/sample.ts";
import { createTopic, errorName, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TransactionalClient } from "./transactional-client.ts";

const ALL = [1, 2, 3];
const ALL_TOPICS = newMetadataRequest({ topics: null });

/** Sends a request every 0.1 ms until `isDone`, and returns the responses; null: the connection was closed. */
function keepSending<Body>(
  cluster: SmallCluster,
  send: () => { readonly done: boolean; readonly body: Body | "close" | null },
  isDone: () => boolean,
): (Body | null)[] {
  const sent = [send()];
  for (const endMs = cluster.nowMs + 10_000; !isDone() && cluster.nowMs < endMs; cluster.pass(0.1)) sent.push(send());
  cluster.until(() => sent.every(({ done }) => done), "every response");
  return sent.map(({ body }) => (body === "close" ? null : body));
}

function restart(cluster: SmallCluster, ids: readonly NodeId[], wiped = false): void {
  for (const id of ids) cluster.kill(id);
  for (const id of ids) cluster.restart(id, { wiped });
}

test.each([
  ["one broker", [1], false],
  ["one broker with an empty disk", [1], true],
  ["the whole cluster", ALL, false],
])("B101 after a restart of %s, Metadata always lists the broker and its topics", (_, ids, wiped) => {
  const cluster = new SmallCluster();
  createTopic(cluster, "orders");
  restart(cluster, ids, wiped);
  const responses = keepSending(
    cluster,
    () => cluster.send<MetadataResponse>(1, ApiKey.Metadata, ALL_TOPICS, 12),
    () => cluster.broker(1).isReady,
  ).filter((response) => response !== null);
  const summaries = responses.map(
    ({ brokers, topics }) => `${brokers.some(({ nodeId }) => nodeId === 1)} ${topics.map(({ name }) => name).join()}`,
  );
  expect(new Set(summaries)).toEqual(new Set(["true orders"]));
});

test("B102 RG1 a node without a quorum reports its release, so that the next one does not wait to start", () => {
  const cluster = new SmallCluster();
  for (const id of ALL) cluster.kill(id);
  cluster.restart(1);
  const body = newDescribeClusterRequest({ unknownTags: [jsonTag(RELEASES_TAG, true)] });
  const request = { apiKey: ApiKey.DescribeCluster, apiVersion: 0, clientId: RELEASE_CHECK_CLIENT_ID, body };
  const from = { listener: "peer", connectionId: "2", remote: "node-2", principal: ANONYMOUS } as const;
  const responses: unknown[] = [];
  cluster.broker(1).submit(request, from, (response) => void responses.push(response));
  cluster.until(() => responses.length > 0, "the response");
  expect(tagJson(responses[0] as object, RELEASES_TAG)).toMatchObject({ release: VERSION });
});

test("B102 a broker restarted without a quorum closes every client request, and serves once the quorum is back", () => {
  const cluster = new SmallCluster();
  createTopic(cluster, "orders");
  for (const id of ALL) cluster.kill(id);
  cluster.restart(1);
  const random = seededRandom(1);
  const sent = [...CLIENT_ADVERTISED].map(([apiKey, { max }]) => {
    const { request } = APIS.find(({ key }) => key === apiKey)!;
    return cluster.send(1, apiKey, sampleMessage(request, max, random), max);
  });
  for (const listener of ["peer", "local"] as const)
    sent.push(cluster.send(1, ApiKey.Metadata, ALL_TOPICS, 12, listener));
  cluster.pass(1_100);
  expect(new Set(sent.map(({ body, count }) => JSON.stringify([body, count])))).toEqual(new Set(['["close",1]']));
  expect(cluster.call(1, ApiKey.DescribeQuorum, newDescribeQuorumRequest(), 2, "peer")).not.toBe("close");

  cluster.restart(2);
  cluster.until(() => cluster.broker(1).isReady, "broker 1 to serve");
  expect(cluster.call(1, ApiKey.Metadata, ALL_TOPICS, 12)).toMatchObject({ topics: [{ name: "orders" }] });
});

test("B101 a broker that loses the quorum after its start keeps serving", () => {
  const cluster = new SmallCluster();
  createTopic(cluster, "orders");
  cluster.kill(2);
  cluster.kill(3);
  cluster.pass(10_000);
  expect(cluster.broker(1).isReady).toBe(false);
  expect(cluster.call(1, ApiKey.Metadata, ALL_TOPICS, 12)).toMatchObject({ topics: [{ name: "orders" }] });
});

test("B99 a gateway's log retains only its last record, and follows a new controller", () => {
  const cluster = new SmallCluster();
  cluster.addObserver(9);
  const { broker, store } = cluster.nodes.get(9)!;
  createTopic(cluster, "orders");
  cluster.until(() => broker.image.topicsByName.has("orders"), "the topic");
  const { epoch, offset } = broker.image;
  cluster.kill(broker.quorumLeader.leaderId);
  cluster.until(() => broker.image.epoch > epoch, "the next controller");
  expect([...store.logs.values()].map((log) => log.logStartOffset)).toEqual([broker.history.last!.offset - 1]);
  expect(broker.history.atOffset(offset)!.image.topicsByName.has("orders")).toBe(true);
});

test("B101 an observer has caught up only after the last of several fetches", () => {
  const cluster = new SmallCluster();
  // Two batches of 600 kB; one fetch returns 1 MiB.
  for (const batch of ["a", "b"]) {
    const entries = Array.from({ length: 20 }, (_, at) => ({
      entity: [{ entityType: "client-id", entityName: `${at}`.padEnd(30_000, batch) }],
      ops: [{ key: "producer_byte_rate", value: 1_000, remove: false }],
    }));
    cluster.call(1, ApiKey.AlterClientQuotas, newAlterClientQuotasRequest({ entries }), 1);
  }
  createTopic(cluster, "orders");
  cluster.addObserver(9);
  const observer = cluster.broker(9);
  cluster.until(() => observer.image.offset > 0, "the first fetch");
  expect([observer.hasCaughtUp, observer.image.topicsByName.has("orders")]).toEqual([false, false]);
  cluster.until(() => observer.hasCaughtUp, "the observer to catch up");
  expect(observer.image.topicsByName.has("orders")).toBe(true);
});

test("B103 clients never get an empty broker list, even while the last broker stops", () => {
  const cluster = new SmallCluster({ "controlled.shutdown.enable": "true" });
  for (const id of ALL) cluster.broker(id).stop(5_000, () => {});
  const areAllFenced = () => [...cluster.broker(1).image.brokers.values()].every(({ fenced }) => fenced);
  cluster.until(areAllFenced, "all brokers to be fenced");
  expect(cluster.call(1, ApiKey.Metadata, ALL_TOPICS, 12)).toBe("close");
});

test("B103 a restarted broker lists all of its groups and transactions, or reports that it is loading", () => {
  const cluster = new SmallCluster({
    "offsets.topic.replication.factor": "1",
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "transaction.state.log.num.partitions": "1",
    "min.insync.replicas": "1",
  });
  const group = new GroupClient(cluster, "billing");
  group.alone();
  const producer = new TransactionalClient(cluster, "pay");
  expect(producer.init()).toBe("NONE");
  const lists = [
    [group.coordinator(), ApiKey.ListGroups, newListGroupsRequest()],
    [producer.coordinator(), ApiKey.ListTransactions, newListTransactionsRequest()],
  ] as const;
  for (const [id, apiKey, request] of lists) {
    cluster.until(() => ALL.every((each) => cluster.broker(each).isReady), "every broker to serve");
    restart(cluster, [id]);
    const responses = keepSending(
      cluster,
      () => cluster.send<ListGroupsResponse | ListTransactionsResponse>(id, apiKey, request, 0),
      () => cluster.broker(id).isReady,
    );
    const incomplete = responses.filter(
      (response) =>
        response !== null &&
        errorName(response.errorCode) !== "COORDINATOR_LOAD_IN_PROGRESS" &&
        ("groups" in response ? response.groups : response.transactionStates).length !== 1,
    );
    expect(responses.some((response) => response !== null)).toBe(true);
    expect(incomplete).toEqual([]);
  }
});
