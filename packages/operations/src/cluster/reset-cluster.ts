/** Resets a cluster to its initial state with standard Kafka requests, for use between tests. */
import type { Admin, ConfigSource } from "@vitrine/kafka-client";

/** The only dynamic config of a new cluster (KIP-966). */
const MIN_ISR = "min.insync.replicas";
/** Without this topic, the next transaction of every running producer would fail permanently. */
const TRANSACTION_STATE = "__transaction_state";

/** Deletes all topics, groups, configs, quotas and credentials. Topics that are created meanwhile remain. */
export async function resetCluster(admin: Admin): Promise<void> {
  // Groups are deleted with __consumer_offsets.
  const topics = [...admin.engine.topics()].filter(({ name }) => name !== TRANSACTION_STATE);
  await Promise.all([
    admin.deleteTopicsById(topics.map(({ topicId }) => topicId)),
    resetConfigs(admin),
    admin.listClientQuotas().then((quotas) => admin.deleteClientQuotas(quotas)),
    admin.listScramCredentials().then((credentials) => admin.deleteScramCredentials(credentials)),
  ]);
}

async function resetConfigs(admin: Admin): Promise<void> {
  const [resources, minIsr] = await Promise.all([
    admin.listConfigResources(["broker", "clientMetrics", "group"]),
    initialMinIsr(admin),
  ]);
  await admin.replaceConfigs([
    { type: "broker", name: "", configs: { [MIN_ISR]: minIsr } },
    ...resources.map((resource) => ({ ...resource, configs: {} })),
  ]);
}

/** The value that the brokers were started with. Fails without a response, because a guess could weaken durability. */
async function initialMinIsr(admin: Admin): Promise<string> {
  const node = admin.engine.selfId ?? admin.engine.brokers().find(({ fenced }) => !fenced)?.id;
  const broker = { type: "broker", name: String(node ?? "") } as const;
  const [config] = await admin.describeConfigs(broker, { names: [MIN_ISR], includeSynonyms: true });
  const valueAt = (source: ConfigSource) => config?.synonyms.find((synonym) => synonym.source === source)?.value;
  return valueAt("STATIC_BROKER_CONFIG") ?? valueAt("DEFAULT_CONFIG") ?? "1";
}
