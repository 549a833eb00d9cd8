/** Resets a cluster to its initial state with Kafka requests, for use between tests. */
import type { Admin, ConfigSource } from "@vitrine/kafka-client";

/** The only dynamic config of a new cluster (KIP-966). */
const MIN_ISR = "min.insync.replicas";
/** Without this topic, the next transaction of every running producer would fail permanently. */
const TRANSACTION_STATE = "__transaction_state";

/**
 * Deletes all topics, groups, configs, quotas, credentials and ACLs. Topics that are created meanwhile remain.
 * `keepsUser` selects the users who keep their credentials and ACLs; it is null on a cluster without an authorizer.
 */
export async function resetCluster(admin: Admin, keepsUser: ((name: string) => boolean) | null = null): Promise<void> {
  // Groups are deleted with __consumer_offsets.
  const topics = [...admin.engine.topics()].filter(({ name }) => name !== TRANSACTION_STATE);
  await Promise.all([
    admin.deleteTopicsById(
      topics.map(({ topicId }) => topicId),
      { force: true },
    ),
    resetConfigs(admin),
    admin.listClientQuotas().then((quotas) => admin.deleteClientQuotas(quotas)),
    deleteCredentials(admin, keepsUser),
  ]);
  if (keepsUser === null) return;
  // Kafka's filter for any resource type leaves subjects out.
  const acls = [...(await admin.describeAcls()), ...(await admin.describeAcls({ resourceType: "SUBJECT" }))];
  await admin.deleteAcls(acls.filter(({ principal }) => !keepsUser(principal.replace(/^User:/, ""))));
}

async function deleteCredentials(admin: Admin, keepsUser: ((name: string) => boolean) | null): Promise<void> {
  const credentials = (await admin.listScramCredentials()).filter(({ name }) => !keepsUser?.(name));
  // A request can change one mechanism per user.
  for (const ofMechanism of Map.groupBy(credentials, ({ mechanism }) => mechanism).values())
    await admin.deleteScramCredentials(ofMechanism);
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
