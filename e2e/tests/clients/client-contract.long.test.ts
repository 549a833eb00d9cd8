/** The contract of Producer, Consumer and Admin. The same tests run against Vitrine and Apache Kafka. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ADMIN_FAILOVER, testAdmin } from "./contract/admin.ts";
import { CONSUMER_FAILOVER, testConsumer } from "./contract/consumer.ts";
import { testFailover } from "./contract/failover.ts";
import { GROUPS_FAILOVER, testGroups } from "./contract/groups.ts";
import { testMetadata } from "./contract/metadata.ts";
import { PRODUCER_FAILOVER, testProducer } from "./contract/producer.ts";
import { startKafkaTarget, startVitrineTarget, type Target } from "./contract/target.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

function testContract(start: () => Promise<Target>, apiVersionsMax: number): void {
  let target: Target;
  beforeAll(async () => void (target = await start()));
  afterAll(() => target?.stop());

  test("an engine sees the brokers and a topic that another client created", async () => {
    const topic = await target.createTopic("seen", { partitions: 3 });
    await target.idCoordinatedBy(2, "group");
    const engine = await target.openEngine();
    expect(engine.brokers().map(({ id }) => id)).toEqual([1, 2, 3]);
    await expect.poll(() => engine.topic(topic)?.partitions.length).toBe(3);
  });
  describe("metadata", () => testMetadata(() => target));
  describe("Producer", () => testProducer(() => target));
  describe("Consumer", () => testConsumer(() => target));
  describe("consumer groups", () => testGroups(() => target));
  describe("Admin", () => testAdmin(() => target, apiVersionsMax));
  describe("when a broker is killed", () =>
    testFailover(() => target, { ...PRODUCER_FAILOVER, ...CONSUMER_FAILOVER, ...GROUPS_FAILOVER, ...ADMIN_FAILOVER }));
}

describe("on Vitrine", () => testContract(startVitrineTarget, 4));
describeWith(kafkaJars(), "on Apache Kafka", ({ classPath }) => testContract(() => startKafkaTarget(classPath), 5));
