/** Reads and writes `APPLICATION_ID-streams-topology` (SY1). */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, Producer } from "@vitrine/kafka-client";
import { identityTopicOf, parseIdentity, type TopologyIdentity } from "./identity.ts";
import { scanRecords } from "./scan-records.ts";

const DELIVERY_TIMEOUT_MS = 10_000;

/** Null if none is stored. The engine must have loaded the topic. */
export async function readIdentity(
  engine: Engine,
  applicationId: string,
  signal: AbortSignal,
): Promise<TopologyIdentity | null> {
  const topic = identityTopicOf(applicationId);
  if (engine.topic(topic) === undefined) return null;
  let identity = null;
  for await (const { value } of scanRecords(engine, [{ topic, partition: 0 }], signal))
    identity = value && parseIdentity(new TextDecoder().decode(value));
  return identity;
}

export async function writeIdentity(
  engine: Engine,
  { applicationId, replicationFactor }: { readonly applicationId: string; readonly replicationFactor: number },
  identity: TopologyIdentity,
): Promise<void> {
  const topic = identityTopicOf(applicationId);
  const configs = { "cleanup.policy": "compact" };
  await new Admin(engine).ensureTopic({ name: topic, partitions: 1, replicationFactor, configs });
  const producer = new Producer(engine, { deliveryTimeoutMs: DELIVERY_TIMEOUT_MS });
  await producer.produce({ topic, partition: 0, key: "topology", value: JSON.stringify(identity) });
  await producer.close();
}
