/** The tests of `processes/streams.test.ts` on Apache Kafka. */
import { openKafkaEngine, parseServers } from "@vitrine/engine-kafka";
import { afterAll, beforeAll } from "vitest";
import { kafkaJars } from "../fixtures/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../fixtures/kafka-peer.ts";
import { describeWith } from "../fixtures/prerequisite.ts";
import { testRuntime } from "../streams-runtime/runtime-tests.ts";
import type { Target } from "../streams-runtime/scenario.ts";

describeWith(kafkaJars(), "KafkaStreams on Apache Kafka", ({ classPath }) => {
  let kafka: RunningKafka;
  let target: Target;

  beforeAll(async () => {
    kafka = await startKafka(classPath, { brokers: 1, settings: { "group.initial.rebalance.delay.ms": "0" } });
    const { bootstrapServers } = kafka;
    const engine = await openKafkaEngine({ bootstrap: parseServers(bootstrapServers)! });
    target = { engine, config: { bootstrapServers } };
  });

  afterAll(async () => {
    target?.engine.close();
    await kafka?.stop();
  });

  testRuntime(() => target);
});
