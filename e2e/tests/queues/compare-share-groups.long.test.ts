/**
 * Sends the same share group requests to Vitrine and Apache Kafka, and compares the responses. The deliberate
 * differences are in `comparisons/share-groups/differences.ts`. `SHARE_SEEDS=N` runs N sequences of each profile.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Client } from "../../references/comparisons/share-groups/client.ts";
import { DIFFERENCES } from "../../references/comparisons/share-groups/differences.ts";
import { GROUP_SCRIPTS } from "../../references/comparisons/share-groups/group-scripts.ts";
import { PROFILES } from "../../references/comparisons/share-groups/random-steps.ts";
import { runScript } from "../../references/comparisons/share-groups/script.ts";
import { type Addresses, compareSequence } from "../../references/comparisons/share-groups/sequence.ts";
import {
  type Server,
  startKafkaServer,
  startVitrineServer,
} from "../../references/comparisons/share-groups/servers.ts";
import { SESSION_SCRIPTS } from "../../references/comparisons/share-groups/session-scripts.ts";
import { IMPLEMENTED_KAFKA_RELEASE, kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const SEEDS = Array.from({ length: Number(process.env["SHARE_SEEDS"] ?? 2) }, (_, at) => at + 1);

describeWith(kafkaJars(IMPLEMENTED_KAFKA_RELEASE), "share groups respond as on Apache Kafka", ({ classPath }) => {
  let servers: Promise<Server>[] = [];
  let addresses: Addresses;

  beforeAll(async () => {
    servers = [startKafkaServer(classPath), startVitrineServer()];
    const [kafka, vitrine] = await Promise.all(
      servers.map(async (server) => {
        using client = await Client.open((await server).bootstrapServers);
        await client.waitForCoordinator();
        return client.address;
      }),
    );
    addresses = { kafka: kafka!, vitrine: vitrine! };
  });
  afterAll(() => Promise.all(servers.map(async (server) => (await server).stop())));

  test.concurrent.each(Object.entries({ ...SESSION_SCRIPTS, ...GROUP_SCRIPTS }))("%s", async (name, script) => {
    const [kafka, vitrine] = await Promise.all([
      runScript(addresses.kafka, script, name),
      runScript(addresses.vitrine, script, name),
    ]);
    const expected = { ...kafka };
    for (const [label, difference] of Object.entries(DIFFERENCES[name] ?? {})) {
      expect(kafka[label], `Kafka: ${label}`).toEqual(difference.kafka);
      expected[label] = difference.vitrine;
    }
    expect(vitrine).toEqual(expected);
  });

  test.concurrent.each(SEEDS.flatMap((seed) => PROFILES.map((profile) => [profile, seed] as const)))(
    "random requests: %s, seed %i",
    async (profile, seed) => {
      const results = await compareSequence(addresses, profile, seed);
      expect(results.flatMap(({ acquired }) => acquired).some(([, , deliveryCount]) => deliveryCount > 1)).toBe(true);
    },
  );
});
