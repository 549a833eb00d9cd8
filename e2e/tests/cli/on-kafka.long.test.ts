/** Suites that need only a plain Apache Kafka broker share this one. Each uses topics and groups of its own. */
import { ZERO_UUID } from "@vitrine/core";
import { openKafkaEngine, parseServers } from "@vitrine/kafka-client/network-engine";
import { connectRecords, latestStore } from "@vitrine/live-client/browser";
import { ApiKey, newMetadataRequest } from "@vitrine/protocol";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { SaslPeer } from "../../../packages/broker/test/listener/sasl-peer.ts";
import { ABORT_RESULTS, playAbortSequences } from "../../fixtures/workloads/abort-sequences.ts";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { type FaultyGateway, startFaultyGateway } from "../../fixtures/cluster/faulty-gateway.ts";
import { json } from "../../fixtures/cluster/topics.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { checkConsistentReads } from "../../fixtures/workloads/consistent-reads.ts";
import { testRepeatedWrites } from "../../fixtures/workloads/repeated-writes.ts";
import { testUnknownOutcomes } from "../../fixtures/workloads/unknown-outcomes.ts";
import { testRuntime } from "../streams/runtime/runtime-tests.ts";
import type { Target } from "../streams/runtime/scenario.ts";

const SETTINGS = {
  "group.initial.rebalance.delay.ms": "0",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
};

describeWith(kafkaJars(), "Apache Kafka", ({ classPath }) => {
  let kafka: RunningKafka;
  beforeAll(async () => void (kafka = await startKafka(classPath, { brokers: 1, settings: SETTINGS })));
  afterAll(() => kafka?.stop());

  test("like Vitrine, rejects an abort without a partition, unless the last transaction was aborted too", async () => {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const vitrine = await playAbortSequences(cluster.bootstrapServers);
    expect(vitrine).toEqual(await playAbortSequences(kafka.bootstrapServers));
    expect(vitrine).toEqual(ABORT_RESULTS);
  });

  test("like Vitrine without its wait, fails the Metadata request that creates a topic", async () => {
    await using cluster = await startCluster({
      args: ["--brokers", "1"],
      env: { VITRINE_SET_VITRINE_AUTO_CREATE_TOPICS_WAIT_MS: "0" },
    });
    const firstTopicsOf = async ({ bootstrapServers }: { bootstrapServers: string }) => {
      const peer = new SaslPeer(Number(bootstrapServers.split(":")[1]));
      onTestFinished(() => void peer.socket.destroy());
      const request = newMetadataRequest({ topics: [{ name: "created-on-request", topicId: ZERO_UUID }] });
      return (await peer.request(ApiKey.Metadata, 12, request))!.topics;
    };
    expect(await firstTopicsOf(cluster)).toEqual(await firstTopicsOf(kafka));
  });

  test("a page's store can set and delete, and its update is rejected", async () => {
    const attached = await attachTo(kafka.bootstrapServers);
    onTestFinished(() => attached.stop());
    await attached.fetch("/topics/cards", json("PUT", { partitions: 2, config: { "cleanup.policy": "compact" } }));
    const client = connectRecords(attached.url);
    onTestFinished(() => client.close());
    const store = latestStore(client, "cards");
    await Promise.all([store.set("a", 1), store.set("b", 2), store.delete("b")]);
    const problem = { status: 501, side_effects: "none", detail: expect.stringMatching(/Kafka|attach/) };
    for (const key of ["a", "b"]) await expect(store.update(key, () => 3)).rejects.toMatchObject({ problem });
    expect([...store.getSnapshot().values]).toEqual([["a", 1]]);
  });

  test("an attached gateway reads a key's acknowledged writes behind an open transaction", async () => {
    const attached = await attachTo(kafka.bootstrapServers);
    onTestFinished(() => attached.stop());
    await checkConsistentReads(kafka.bootstrapServers, [attached.url]);
  });

  test("an attached gateway cannot compact on request, and names the settings that help", async () => {
    const attached = await attachTo(kafka.bootstrapServers);
    onTestFinished(() => attached.stop());
    await attached.fetch("/topics/prices", json("PUT", { config: { "cleanup.policy": "compact" } }));
    const problem = { status: 501, hint: expect.stringContaining("segment.ms") };
    expect(await attached.json("/topics/prices/compact", { method: "POST" })).toMatchObject(problem);
  });

  test("an attached gateway protects _schemas unless its deletion is forced", async () => {
    const attached = await attachTo(kafka.bootstrapServers);
    onTestFinished(() => attached.stop());
    await fetch(`${attached.schemaRegistry}/subjects/parcels-value/versions`, json("POST", { schema: '"int"' }));
    const statusOf = async (path: string, init: RequestInit = { method: "DELETE" }) =>
      (await attached.fetch(`/topics/_schemas${path}`, init)).status;
    expect(await statusOf("")).toBe(422);
    expect(await statusOf("/config", json("PATCH", { "cleanup.policy": null }))).toBe(422);
    expect(await statusOf("?force=1")).toBe(204);
  });

  test("an attached gateway rejects a conditional write, and returns no version", async () => {
    const attached = await attachTo(kafka.bootstrapServers);
    onTestFinished(() => attached.stop());
    const put = (headers = {}) => attached.fetch("/topics/conditional/values?key=k", { method: "POST", headers });
    expect(await (await put({ "if-none-match": "*" })).json()).toMatchObject({ status: 501, side_effects: "none" });
    const response = await put();
    expect(await response.json()).toMatchObject({ offsets: [{ first_offset: 0 }] });
    expect(response.headers.get("etag")).toBeNull();
  });

  describe("the attached HTTP API", () => {
    let gateway: FaultyGateway;
    beforeAll(async () => void (gateway = await startFaultyGateway(kafka.bootstrapServers)));
    afterAll(() => gateway?.stop());

    describe("repeated writes", () => testRepeatedWrites(() => gateway));
    describe("unknown outcomes", () => testUnknownOutcomes(() => gateway));
  });

  describe("KafkaStreams", () => {
    let target: Target;
    beforeAll(async () => {
      const { bootstrapServers } = kafka;
      const engine = await openKafkaEngine({ bootstrap: parseServers(bootstrapServers)! });
      target = { engine, config: { bootstrapServers } };
    });
    afterAll(() => target?.engine.close());

    testRuntime(() => target);
  });
});
