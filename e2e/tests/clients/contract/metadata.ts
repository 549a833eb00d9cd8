/** The metadata requests of an engine, counted on its connections. */
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { maxMessageBytesOf } from "@vitrine/kafka-client";
import { TcpPeerNetwork } from "@vitrine/kafka-connections";
import { apiName, buildBatch } from "@vitrine/protocol";
import { ApiKey, type MetadataRequest, newProduceRequest, type ProduceRequest } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { MESSAGE_MAX_BYTES, type Target } from "./target.ts";

/** Returns a function that lists the other requests of the engine that produced to a topic, since its first Produce. */
function recordRequests(): (topic: string) => readonly string[] {
  const spy = vi.spyOn(TcpPeerNetwork.prototype, "request");
  onTestFinished(() => spy.mockRestore());
  return (topic) => {
    const sent = spy.mock.calls.map(([, , request], index) => ({ ...request, network: spy.mock.contexts[index] }));
    const first = sent.findIndex(({ body }) => (body as Partial<ProduceRequest>).topicData?.[0]?.name === topic);
    if (first === -1) return [];
    return sent.slice(first).flatMap(({ apiKey, body, network }) => {
      if (network !== sent[first]!.network || apiKey === ApiKey.Produce || apiKey === ApiKey.ApiVersions) return [];
      if (apiKey !== ApiKey.Metadata) return [apiName(apiKey)];
      return [`Metadata ${(body as MetadataRequest).topics?.map(({ name }) => name).join() ?? "*"}`];
    });
  };
}

/** Writes one record, and listens for metadata changes meanwhile, as a producer does. Returns the error code. */
async function produce(engine: KafkaEngine, topic: string, node: number): Promise<number | undefined> {
  const records = buildBatch([{ key: null, value: new Uint8Array(1), headers: [], timestampMs: Date.now() }], {});
  const topicData = [{ name: topic, topicId: engine.topic(topic)!.topicId, partitionData: [{ index: 0, records }] }];
  const request = newProduceRequest({ acks: 1, timeoutMs: 30_000, topicData });
  const stop = engine.onMetadata(() => {});
  const result = await engine.call(ApiKey.Produce, request, { to: { node }, timeoutMs: 30_000 });
  stop();
  return result.ok ? result.body.responses[0]?.partitionResponses[0]?.errorCode : undefined;
}

export function testMetadata(target: () => Target): void {
  test.for([
    { role: "a client refreshes only its topic", tracksCluster: false },
    { role: "a gateway refreshes the cluster", tracksCluster: true },
  ])("MD1, MD11: while producing, $role, once a second", async ({ tracksCluster }) => {
    const topic = await target().createTopic("steady");
    const engine = await target().openEngine({ tracksCluster });
    await engine.loadTopics([topic]);
    const requests = recordRequests();
    const full = tracksCluster ? "Metadata *" : `Metadata ${topic}`;
    const count = (request: string) => requests(topic).filter((sent) => sent === request).length;
    const startedMs = performance.now();
    // An error rightly causes an early refresh (MD4).
    let triggers = 0;
    while (count(full) < 2) {
      const errorCode = await produce(engine, topic, engine.topic(topic)!.partitions[0]!.leader);
      if (errorCode !== 0) triggers++;
    }
    expect(count(full)).toBeLessThanOrEqual(Math.ceil((performance.now() - startedMs) / 1_000) + triggers);
    const others = new Set(requests(topic)).difference(new Set([full, `Metadata ${topic}`, "DescribeConfigs"]));
    expect([...others].toSorted()).toEqual(tracksCluster ? ["DescribeCluster", "DescribeQuorum"] : []);
  });

  test("MD9: a topic's size limit is its own, or else the broker's", async () => {
    const own = await target().createTopic("own", { configs: { "max.message.bytes": "5000" } });
    const topics = [own, await target().createTopic("inherited")];
    const engine = await target().openEngine();
    await engine.loadTopics(topics);
    expect(topics.map((name) => maxMessageBytesOf(engine.topic(name)!))).toEqual([5_000, MESSAGE_MAX_BYTES]);
  });

  test("MD4: an error from a broker that is not the leader refreshes that topic alone", async () => {
    const topic = await target().createTopic("stale");
    const engine = await target().openEngine({ tracksCluster: true });
    const requests = recordRequests();
    const { leader, replicas } = engine.topic(topic)!.partitions[0]!;
    const isRefreshed = async () => {
      expect(
        await produce(
          engine,
          topic,
          replicas.find((id) => id !== leader)!,
        ),
      ).toBeGreaterThan(0);
      return requests(topic).includes(`Metadata ${topic}`);
    };
    await waitFor(isRefreshed, { what: "a refresh of the topic" });
  });

  test("MD2, MD3: a client loads topics on demand, and follows added partitions and recreation", async () => {
    const [topic, other] = await Promise.all([target().createTopic("used"), target().createTopic("unused")]);
    const engine = await target().openEngine();
    const names = () => Array.from(engine.topics(), ({ name }) => name);
    expect(await engine.loadTopics([topic, "never-created", "not a name"])).toBe(true);
    expect(names()).toEqual([topic]);
    const { topicId } = engine.topic(topic)!;

    const admin = target().kafkajs.admin();
    await admin.connect();
    onTestFinished(() => admin.disconnect());
    await admin.createPartitions({ topicPartitions: [{ topic, count: 2 }] });
    await waitFor(() => engine.topic(topic)?.partitions.length === 2, { what: "the added partition" });
    await admin.deleteTopics({ topics: [topic] });
    const configEntries = [{ name: "retention.ms", value: "123456" }];
    await admin.createTopics({ topics: [{ topic, configEntries }], waitForLeaders: false });
    const isRecreated = () => (engine.topic(topic)?.topicId ?? topicId) !== topicId;
    await waitFor(isRecreated, { what: "the recreated topic" });
    expect(engine.topic(topic)?.config.get("retention.ms")).toBe("123456");

    await engine.loadTopics(null);
    expect(names()).toEqual(expect.arrayContaining([topic, other]));
  });
}
