/** `KafkaStreams` on a secured cluster, as a user who has only the ACLs that the manual lists. */
import { readFileSync } from "node:fs";
import { parseProperties } from "@vitrine/core";
import { clientPropertiesOf, openKafkaEngine, parseServers } from "@vitrine/kafka-client/network-engine";
import { afterAll, beforeAll, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { testRuntime } from "./runtime/runtime-tests.ts";
import { scenariosOn, type Target } from "./runtime/scenario.ts";

let cluster: RunningCluster;
let target: Target;

beforeAll(async () => {
  cluster = await startCluster({ secure: true, args: ["--brokers", "1"] });
  const prefix = { resource_name: "app-", pattern_type: "PREFIXED" } as const;
  const topics = { ...prefix, resource_type: "TOPIC" } as const;
  const acls = [
    ...(["CREATE", "READ", "WRITE", "DELETE"] as const).map((operation) => ({ ...topics, operation })),
    { ...prefix, resource_type: "GROUP", operation: "READ" } as const,
    { ...prefix, resource_type: "TRANSACTIONAL_ID", operation: "WRITE" } as const,
    { ...topics, resource_name: "app-denied-streams-topology", operation: "ALL", permission: "DENY" } as const,
  ];
  const { username, password } = await cluster.createUser("streams", { acls });
  const properties = parseProperties(readFileSync(cluster.security.client_properties, "utf8"));
  const admin = clientPropertiesOf(properties);
  if (!admin.ok) throw new Error(admin.message);
  const { bootstrapServers } = cluster;
  const clientProperties = {
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": properties.get("sasl.mechanism")!,
    "sasl.jaas.config": `org.apache.kafka.common.security.scram.ScramLoginModule required username="${username}" password="${password}";`,
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": cluster.security.ca_file,
  };
  const engine = await openKafkaEngine({ bootstrap: parseServers(bootstrapServers)!, ...admin.value });
  target = { engine, config: { bootstrapServers, clientProperties } };
});

afterAll(async () => {
  target?.engine.close();
  await cluster?.stop();
});

testRuntime(() => target);

const scenario = scenariosOn(() => target, test.concurrent);

scenario("SY1: an application runs without access to its topology topic", async (s, expect) => {
  await s.start(s.wordCount(), { applicationId: "app-denied" });
  await s.produce({ value: "a" });
  await expect.poll(() => s.latest()).toEqual(["a=1"]);
  await expect.poll(() => s.logs.join()).toContain("grant CREATE, READ and WRITE on that topic");
});
