/** A former leader reports the records that it wrote and then truncated (DW5, DW6). */
import type { NodeId } from "@vitrine/core";
import { ApiKey, DISCARDS_TAG, tagJson } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import type { ApiRequest } from "../src/index.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const VOTERS = [1, 2, 3];
const [LEADER, COPIER, SUCCESSOR] = [4, 5, 1];

/** The leader and one follower have three more records than the broker that takes over, and are both killed. */
function afterFailover(acks: number) {
  const cluster = new SmallCluster({ "min.insync.replicas": "1" });
  for (const id of [LEADER, COPIER]) cluster.addBroker(id);
  const client = new TestClient(cluster);
  client.createTopic("t", { replicas: [LEADER, SUCCESSOR, COPIER] });
  const record = { key: null, value: Buffer.from("v"), timestampMs: 1_700_000_000_000 };
  cluster.pass(500);
  expect(client.produce("t", [record]).error).toBe("NONE");
  cluster.pass(600);
  // The successor's waiting fetch gets one more record, and its next fetch is lost.
  const release = intercept(cluster, [LEADER], ({ apiKey, body }) => {
    const { replicaState } = body as { replicaState?: { replicaId: number } };
    return apiKey === ApiKey.Fetch && replicaState?.replicaId === SUCCESSOR ? "drop" : "serve";
  });
  expect(client.produce("t", [record], { acks: 1 }).error).toBe("NONE");
  cluster.pass(10);
  client.produce("t", [record, record, record], { acks });
  cluster.pass(10);
  expect([LEADER, COPIER, SUCCESSOR].map((id) => client.logOf("t", id).durableEndOffset)).toEqual([5, 5, 2]);
  release();
  for (const id of [COPIER, LEADER]) cluster.kill(id);
  cluster.until(() => client.leaderOf("t") === SUCCESSOR, "the successor to lead");
  const recorded = () => [...cluster.broker(SUCCESSOR).image.discards.values()].flatMap(({ discards }) => discards);
  return { cluster, client, recorded };
}

/** Lets the nodes lose requests. */
function intercept(cluster: SmallCluster, nodes: readonly NodeId[], decide: (request: ApiRequest) => "serve" | "drop") {
  const brokers = nodes.map((id) => cluster.broker(id));
  for (const broker of brokers) {
    const submit = broker.submit.bind(broker);
    broker.submit = (request, ...rest) => {
      if (decide(request) === "serve") submit(request, ...rest);
    };
  }
  return () => {
    for (const broker of brokers) Reflect.deleteProperty(broker, "submit");
  };
}

const isReport = ({ apiKey, body }: ApiRequest) =>
  apiKey === ApiKey.AlterPartition && tagJson(body as object, DISCARDS_TAG) !== null;

test.each([
  [1, 3],
  [-1, 0],
])(
  "DW5 with acks=%i, only the killed leader reports its truncation, with %i acknowledged records",
  (acks, acknowledged) => {
    const { cluster, client, recorded } = afterFailover(acks);
    for (const id of [COPIER, LEADER]) cluster.restart(id);
    cluster.pass(5_000);
    expect([LEADER, COPIER].map((id) => client.logOf("t", id).logEndOffset)).toEqual([2, 2]);
    expect(recorded()).toMatchObject([
      {
        brokerId: LEADER,
        fromOffset: 2,
        toOffset: 5,
        acknowledged,
        isExact: acknowledged === 0,
        cause: "restart",
        newLeaderId: SUCCESSOR,
      },
    ]);
    expect([LEADER, COPIER].map((id) => cluster.broker(id).discarded)).toEqual([
      { records: 3, acknowledgedRecords: acknowledged },
      { records: 0, acknowledgedRecords: 0 },
    ]);
    expect(client.logOf("t", LEADER).leaderWrites.unreported).toEqual([]);
    const { topicId } = client.logOf("t", LEADER).descriptor;
    const shown = (id: NodeId) => cluster.broker(id).observer.replicas.of(topicId, [0])[0]!.state.discarded;
    expect([LEADER, COPIER, SUCCESSOR].map(shown)).toMatchObject([
      { from: 2, to: 5, acknowledged, isExact: acknowledged === 0 },
      { from: 2, to: 5, acknowledged: null, isExact: false },
      null,
    ]);
  },
);

test("DW5 a report that the controller does not confirm survives a crash", () => {
  const { cluster, recorded } = afterFailover(1);
  let reports = 0;
  const release = intercept(cluster, VOTERS, (request) => (isReport(request) && ++reports > 0 ? "drop" : "serve"));
  cluster.restart(LEADER);
  cluster.until(() => reports > 0, "a report");
  cluster.pass(1_000);
  expect([recorded(), reports]).toEqual([[], 1]);
  cluster.kill(LEADER);
  cluster.pass(100);
  release();
  cluster.restart(LEADER);
  cluster.until(() => recorded().length > 0, "the report of the next process");
  expect(recorded()).toMatchObject([{ fromOffset: 2, toOffset: 5, acknowledged: 3 }]);
});

test("DW5 a discard is reported only once its truncation is on disk", () => {
  const { cluster, recorded } = afterFailover(1);
  cluster.restart(LEADER);
  const { disk } = cluster.nodes.get(LEADER)!.store;
  const write = disk.write.bind(disk);
  const held: Parameters<typeof write>[0][] = [];
  disk.write = (batch) => {
    if (held.length > 0 || batch.ops.some(({ type }) => type === "leader-writes")) held.push(batch);
    else write(batch);
  };
  cluster.until(() => held.length > 0, "the truncation");
  cluster.pass(500);
  expect(recorded()).toEqual([]);
  disk.write = write;
  for (const batch of held) write(batch);
  cluster.until(() => recorded().length > 0, "the report");
});
