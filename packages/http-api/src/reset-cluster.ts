/** Resets a cluster to its initial state with standard Kafka requests, for use between tests. */
import type { Engine } from "@vitrine/engine";
import {
  ApiKey,
  newAlterClientQuotasRequest,
  newAlterConfigsRequest,
  newAlterUserScramCredentialsRequest,
  newDeleteTopicsRequest,
  newDescribeClientQuotasRequest,
  newDescribeConfigsRequest,
  newDescribeUserScramCredentialsRequest,
  newListConfigResourcesRequest,
} from "@vitrine/protocol/types";
import type {} from "@vitrine/protocol/types";
import { ADMIN_MS, brokerCall, check, controllerCall, echo, passing, anyBroker } from "@vitrine/kafka-client";

/** Kafka's numbers of resource types and of the sources of a setting. */
const BROKER = 4;
const CLIENT_METRICS = 16;
const GROUP = 32;
const STATIC_BROKER_CONFIG = 4;
const DEFAULT_CONFIG = 5;
/** The one setting that a new cluster is born with (KIP-966). */
const MIN_ISR = "min.insync.replicas";

/** Topics with their records, groups with their offsets, settings, quotas, accounts. Topics that are made meanwhile stay. */
export async function resetCluster(engine: Engine): Promise<void> {
  await Promise.all([deleteTopics(engine), forgetSettings(engine), forgetQuotas(engine), forgetAccounts(engine)]);
}

/** Whose transactions a service began with it, and goes on with: without it the next one is refused for good. */
const TRANSACTIONS = "__transaction_state";

/** Groups live in a topic, too. */
async function deleteTopics(engine: Engine): Promise<void> {
  const doomed = [...engine.topics()].filter(({ name }) => name !== TRANSACTIONS);
  if (doomed.length === 0) return;
  const topics = doomed.map(({ topicId }) => ({ name: null, topicId }));
  const body = newDeleteTopicsRequest({ topics, timeoutMs: ADMIN_MS });
  const answer = await controllerCall(engine, ApiKey.DeleteTopics, body, (r) =>
    passing(r.responses[0]?.errorCode ?? 0),
  );
  for (const { name, errorCode, errorMessage } of answer.responses)
    check(errorCode, errorMessage, `topic ${name} cannot be deleted`);
  await echo(engine, () => doomed.every(({ topicId }) => engine.topicById(topicId) === undefined));
}

async function forgetSettings(engine: Engine): Promise<void> {
  const ask = newListConfigResourcesRequest({ resourceTypes: [BROKER, CLIENT_METRICS, GROUP] });
  const [{ configResources }, minIsr] = await Promise.all([
    brokerCall(engine, ApiKey.ListConfigResources, ask, anyBroker(engine)),
    minIsrAtBirth(engine),
  ]);
  const resources = [
    { resourceType: BROKER, resourceName: "", configs: [{ name: MIN_ISR, value: minIsr }] },
    ...configResources.map((resource) => ({ ...resource, configs: [] })),
  ];
  const body = newAlterConfigsRequest({ resources });
  const answer = await controllerCall(engine, ApiKey.AlterConfigs, body, (r) =>
    passing(r.responses[0]?.errorCode ?? 0),
  );
  for (const { resourceName, errorCode, errorMessage } of answer.responses)
    check(errorCode, errorMessage, `the settings of ${resourceName || "all brokers"} cannot be removed`);
}

/** What the brokers were started with, below what was changed since. */
async function minIsrAtBirth(engine: Engine): Promise<string> {
  const to = anyBroker(engine);
  const id = to === "self" ? engine.selfId : to?.node;
  const body = newDescribeConfigsRequest({
    resources: [{ resourceType: BROKER, resourceName: String(id ?? ""), configurationKeys: [MIN_ISR] }],
    includeSynonyms: true,
  });
  const { results } = await brokerCall(engine, ApiKey.DescribeConfigs, body, to);
  const synonyms = results[0]?.configs[0]?.synonyms ?? [];
  const from = (source: number) => synonyms.find((synonym) => synonym.source === source)?.value;
  return from(STATIC_BROKER_CONFIG) ?? from(DEFAULT_CONFIG) ?? "1";
}

async function forgetQuotas(engine: Engine): Promise<void> {
  const ask = newDescribeClientQuotasRequest({});
  const to = anyBroker(engine);
  const known = await brokerCall(engine, ApiKey.DescribeClientQuotas, ask, to);
  const entries = (known.entries ?? []).map(({ entity, values }) => ({
    entity,
    ops: values.map(({ key }) => ({ key, value: 0, remove: true })),
  }));
  if (entries.length === 0) return;
  const body = newAlterClientQuotasRequest({ entries });
  const answer = await controllerCall(engine, ApiKey.AlterClientQuotas, body, (r) =>
    passing(r.entries[0]?.errorCode ?? 0),
  );
  for (const { errorCode, errorMessage } of answer.entries) check(errorCode, errorMessage, "a quota cannot be removed");
}

async function forgetAccounts(engine: Engine): Promise<void> {
  const ask = newDescribeUserScramCredentialsRequest({ users: null });
  const to = anyBroker(engine);
  const key = ApiKey.DescribeUserScramCredentials;
  const known = await brokerCall(engine, key, ask, to);
  const deletions = known.results.flatMap(({ user, credentialInfos }) =>
    credentialInfos.map(({ mechanism }) => ({ name: user, mechanism })),
  );
  if (deletions.length === 0) return;
  const body = newAlterUserScramCredentialsRequest({ deletions });
  const answer = await controllerCall(engine, ApiKey.AlterUserScramCredentials, body, (r) =>
    passing(r.results[0]?.errorCode ?? 0),
  );
  for (const { user, errorCode, errorMessage } of answer.results)
    check(errorCode, errorMessage, `the credentials of ${user} cannot be removed`);
}
