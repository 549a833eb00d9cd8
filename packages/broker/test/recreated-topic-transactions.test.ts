/** A topic is deleted and created again while a transaction is open in it, as by a reset between two tests. */
import { ZERO_UUID } from "@vitrine/core";
import { ApiKey, newDeleteTopicsRequest } from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

const cluster = new SmallCluster();
const client = new TestClient(cluster);
let topicCount = 0;

function recreate(name: string): void {
  const request = newDeleteTopicsRequest({ topics: [{ name, topicId: ZERO_UUID }], timeoutMs: 5_000 });
  expect(client.call(1, ApiKey.DeleteTopics, 6, request).responses[0]!.errorCode).toBe(0);
  cluster.pass(500);
  client.createTopic(name);
}

describe.each([1, 2] as const)("B84 transaction protocol version %i", (version) => {
  test.each<[string, (producer: TransactionalClient, topic: string) => unknown]>([
    ["commits", (producer) => expect(producer.end(true)).toBe("NONE")],
    ["aborts", (producer) => expect(producer.end(false)).toBe("NONE")],
    ["restarts", (producer) => expect(producer.init()).toBe("NONE")],
    [
      "writes again",
      (producer, topic) => {
        // As in Kafka, the first batch of a version 2 transaction in a partition must have sequence 0.
        const error = producer.write(topic, "second");
        expect(error).toBe(version === 1 ? "NONE" : "OUT_OF_ORDER_SEQUENCE_NUMBER");
        expect(producer.end(error === "NONE")).toBe("NONE");
      },
    ],
  ])("the next transaction succeeds if the producer of the open one %s", (_title, finish) => {
    const topic = `recreated-${++topicCount}`;
    client.createTopic(topic);
    const producer = new TransactionalClient(cluster, topic, version);
    producer.init();
    expect(producer.write(topic, "first")).toBe("NONE");
    recreate(topic);
    finish(producer, topic);
    expect([producer.write(topic, "next"), producer.write(topic, "last")]).toEqual(["NONE", "NONE"]);
    expect(producer.end(true)).toBe("NONE");
    cluster.until(() => producer.state() === "CompleteCommit", "all markers to be written");
    const { highWatermark, lastStableOffset } = client.fetch(topic, {}, { isolationLevel: 1 });
    expect(lastStableOffset).toBe(highWatermark);
  });
});
