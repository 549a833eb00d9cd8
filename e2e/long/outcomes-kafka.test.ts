/** What the HTTP API reports about requests that are retried or repeated, attached to Apache Kafka. */
import { afterAll, beforeAll, describe } from "vitest";
import { type FaultyGateway, startFaultyGateway } from "../fixtures/faulty-gateway.ts";
import { kafkaJars } from "../fixtures/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../fixtures/kafka-peer.ts";
import { describeWith } from "../fixtures/prerequisite.ts";
import { testRepeatedWrites } from "../fixtures/repeated-writes.ts";
import { testUnknownOutcomes } from "../fixtures/unknown-outcomes.ts";

/** Longer than the start itself waits, which then stops what it started. */
const START_MS = 300_000;
const SETTINGS = { "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1" };

describeWith(kafkaJars(), "attached to Apache Kafka", ({ classPath }) => {
  let kafka: RunningKafka;
  let gateway: FaultyGateway;
  beforeAll(async () => {
    kafka = await startKafka(classPath, { brokers: 1, heap: "300m", settings: SETTINGS });
    gateway = await startFaultyGateway(kafka.bootstrapServers);
  }, START_MS);
  afterAll(async () => {
    await gateway?.stop();
    await kafka?.stop();
  });

  describe("repeated writes", () => testRepeatedWrites(() => gateway));
  describe("unknown outcomes", () => testUnknownOutcomes(() => gateway));
});
