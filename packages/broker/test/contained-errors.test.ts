import { ANONYMOUS, ZERO_UUID } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import { ApiKey, newMetadataRequest, newProduceRequest } from "@vitrine/protocol/types";
import { beforeEach, expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

let cluster: SmallCluster;
let client: TestClient;
beforeEach(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
});

const record = { key: null, value: Buffer.from("a"), timestampMs: 1_700_000_000_000 };
const fail = () => {
  throw new TypeError("cannot read this");
};

function expectServing() {
  client.createTopic("afterwards");
  expect(client.produce("afterwards", [record]).error).toBe("NONE");
}

test("B54 a listener that throws affects neither the other listeners nor the turn", () => {
  const controller = cluster.controllerId;
  const broker = cluster.broker(controller === 1 ? 2 : 1);
  const received: string[] = [];
  broker.onDelta(fail);
  broker.onDelta((delta) => void received.push(...delta.topicsCreated.map(({ name }) => name)));
  broker.onQuorumChange(fail);
  broker.connections.onChange(fail);
  client.createTopic("t");
  cluster.until(() => received.includes("t"), "the topic's delta");
  const before = broker.errors.counts.get("news")!;
  cluster.kill(controller);
  cluster.until(() => ![controller, -1].includes(cluster.controllerId), "another controller");
  expect(broker.errors.counts.get("news")).toBeGreaterThan(before);
  expectServing();
});

const writeToAll = () => {
  const index = 0;
  const partitionData = [{ index, records: buildBatch([record]) }];
  return newProduceRequest({
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name: "t", topicId: ZERO_UUID, partitionData }],
  });
};

test.each([
  ["at once", ApiKey.Metadata, 12, () => newMetadataRequest()],
  ["when other brokers have the records", ApiKey.Produce, 9, writeToAll],
])("B55 a response that cannot be written %s closes its connection", (_when, apiKey, apiVersion, body) => {
  client.createTopic("t");
  const to = client.leaderOf("t");
  const responses: unknown[] = [];
  const from = { listener: "client", connectionId: "1", remote: "test", principal: ANONYMOUS } as const;
  cluster.broker(to).submit({ apiKey, apiVersion, clientId: "test", body: body() }, from, (response) => {
    responses.push(response);
    if (response !== "close") fail();
  });
  cluster.until(() => responses.length === 2, "the end of the connection");
  expect(responses[1]).toBe("close");
  expect(cluster.broker(to).errors.counts.get("answer")).toBe(1);
  expectServing();
});

test("B56 B57 a read-only request that throws closes its connection and is logged once", () => {
  const broken = { topics: 7 };
  for (let round = 0; round < 3; round++) expect(cluster.call(1, ApiKey.Metadata, broken, 12)).toBe("close");
  expect(cluster.broker(1).errors.counts.get("answer")).toBe(3);
  expect(cluster.logger.filter((line) => line.includes("unexpected error in Metadata"))).toHaveLength(1);
  expectServing();
});

test("B58 a state-changing request that throws stops the broker", () => {
  const broken = { ...newProduceRequest(), topicData: 7 };
  expect(() => cluster.call(1, ApiKey.Produce, broken, 9)).toThrow(/node 1: TypeError/);
  expect(cluster.call(1, ApiKey.Metadata, newMetadataRequest(), 12)).toBe("close");
});
