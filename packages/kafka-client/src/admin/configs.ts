/** Describes and changes the configs of topics, brokers and other resources. */
import { type ConfigDef, isCanonicalFormOf, type NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type DescribeConfigsResponse,
  newAlterConfigsRequest,
  newDescribeConfigsRequest,
  newIncrementalAlterConfigsRequest,
  newListConfigResourcesRequest,
} from "@vitrine/protocol/types";
import {
  ADMIN_MS,
  anyBroker,
  awaitMetadata,
  brokerCall,
  type ChangeOptions,
  check,
  controllerCall,
} from "../requests/admin-call.ts";

const RESOURCE_TYPES = { topic: 2, broker: 4, clientMetrics: 16, group: 32 } as const;
/** Indexed by Kafka's ids. */
const SOURCES = [
  "UNKNOWN",
  "DYNAMIC_TOPIC_CONFIG",
  "DYNAMIC_BROKER_CONFIG",
  "DYNAMIC_DEFAULT_BROKER_CONFIG",
  "STATIC_BROKER_CONFIG",
  "DEFAULT_CONFIG",
  "DYNAMIC_BROKER_LOGGER_CONFIG",
  "DYNAMIC_CLIENT_METRICS_CONFIG",
  "DYNAMIC_GROUP_CONFIG",
] as const;
const TYPES = [null, "boolean", "string", "int", "short", "long", "double", "list", "class", "password"] as const;
const SET = 0;
const DELETE = 1;
const BROKER_CONFIGS_MS = 2_000;

export type ConfigSource = (typeof SOURCES)[number];

export interface ConfigResource {
  readonly type: keyof typeof RESOURCE_TYPES;
  /** For a broker its id, or "" for the defaults of all brokers. */
  readonly name: string;
}

export interface Config {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly type: ConfigDef["type"];
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  readonly documentation: string | null;
  /** The value at each source, in order of precedence. Empty without `includeSynonyms`. */
  readonly synonyms: readonly { readonly name: string; readonly source: ConfigSource; readonly value: string | null }[];
}

/** A null value removes the override. */
export type ConfigChanges = readonly (readonly [name: string, value: string | null])[];

export interface ConfigAlteration extends ConfigResource {
  readonly changes: ConfigChanges;
  readonly errorPrefix: string;
}

export interface DescribeConfigsOptions extends Pick<ChangeOptions, "errorPrefix"> {
  /** By default all configs. */
  readonly names?: readonly string[];
  readonly includeDocumentation?: boolean;
  readonly includeSynonyms?: boolean;
  /** The broker to try first. Brokers apply a change at different times. */
  readonly node?: NodeId | undefined;
}

function resourceOf({ type, name }: ConfigResource) {
  return { resourceType: RESOURCE_TYPES[type], resourceName: name };
}

function configsOf({ results }: Pick<DescribeConfigsResponse, "results">): Config[] {
  return (results[0]?.configs ?? []).map((row) => ({
    name: row.name,
    value: row.value,
    source: SOURCES[row.configSource] ?? "UNKNOWN",
    type: TYPES[row.configType] ?? "string",
    isReadOnly: row.readOnly,
    isSensitive: row.isSensitive,
    documentation: row.documentation === "" ? null : row.documentation,
    synonyms: row.synonyms.map(({ name, source, value }) => ({ name, source: SOURCES[source] ?? "UNKNOWN", value })),
  }));
}

export async function describeConfigs(
  engine: Engine,
  resource: ConfigResource,
  options: DescribeConfigsOptions,
): Promise<Config[]> {
  const { names = null, includeDocumentation = false, includeSynonyms = false, errorPrefix } = options;
  const resources = [{ ...resourceOf(resource), configurationKeys: names }];
  const request = newDescribeConfigsRequest({ resources, includeDocumentation, includeSynonyms });
  // Only a broker itself knows its static configs.
  const isOnlyTarget = resource.type === "broker" && resource.name !== "";
  const node = isOnlyTarget ? Number(resource.name) : options.node;
  const to = node === undefined ? anyBroker(engine) : { node };
  const response = await brokerCall(engine, ApiKey.DescribeConfigs, request, to, { isOnlyTarget });
  const { errorCode = -1, errorMessage = null } = response.results[0] ?? {};
  check(errorCode, errorMessage, errorPrefix ?? `the configuration of ${resource.name} cannot be read`);
  return configsOf(response);
}

export async function describeGroupConfigs(engine: Engine, groupIds: readonly string[], names: readonly string[]) {
  if (groupIds.length === 0) return new Map<string, Config[]>();
  const resources = groupIds.map((name) => ({ ...resourceOf({ type: "group", name }), configurationKeys: names }));
  const request = newDescribeConfigsRequest({ resources });
  const { results } = await brokerCall(engine, ApiKey.DescribeConfigs, request, anyBroker(engine));
  const described = results.filter(({ errorCode }) => errorCode === 0);
  return new Map(described.map((result) => [result.resourceName, configsOf({ results: [result] })]));
}

export async function brokerConfigs(engine: Engine, names: readonly string[]): Promise<ReadonlyMap<string, Config>> {
  const to = anyBroker(engine);
  if (to === null) return new Map();
  const name = String(to === "self" ? engine.selfId : to.node);
  const resources = [{ ...resourceOf({ type: "broker", name }), configurationKeys: names }];
  const request = newDescribeConfigsRequest({ resources });
  const result = await engine.call(ApiKey.DescribeConfigs, request, { to, timeoutMs: BROKER_CONFIGS_MS });
  return new Map(result.ok ? configsOf(result.body).map((config) => [config.name, config]) : []);
}

export async function listConfigResources(engine: Engine, types: readonly ConfigResource["type"][]) {
  const request = newListConfigResourcesRequest({ resourceTypes: types.map((type) => RESOURCE_TYPES[type]) });
  const { configResources } = await brokerCall(engine, ApiKey.ListConfigResources, request, anyBroker(engine));
  return types.flatMap((type) =>
    configResources
      .filter(({ resourceType }) => resourceType === RESOURCE_TYPES[type])
      .map(({ resourceName }): ConfigResource => ({ type, name: resourceName })),
  );
}

function alterRequest(alterations: readonly ConfigAlteration[], validateOnly = false) {
  const resources = alterations.map((alteration) => ({
    ...resourceOf(alteration),
    configs: alteration.changes.map(([name, value]) => ({
      name,
      configOperation: value === null ? DELETE : SET,
      value,
    })),
  }));
  return newIncrementalAlterConfigsRequest({ resources, validateOnly });
}

export async function alterConfigs(
  engine: Engine,
  alterations: readonly ConfigAlteration[],
  { validateOnly = false },
): Promise<void> {
  const request = alterRequest(alterations, validateOnly);
  const { responses } = await controllerCall(engine, ApiKey.IncrementalAlterConfigs, request, firstResult);
  // Kafka does not return the results in the order of the request.
  const results = new Map(responses.map((row) => [`${row.resourceType} ${row.resourceName}`, row]));
  for (const { type, name, errorPrefix } of alterations) {
    const result = results.get(`${RESOURCE_TYPES[type]} ${name}`);
    check(result?.errorCode ?? -1, result?.errorMessage ?? null, errorPrefix);
  }
}

export async function alterTopicConfigs(
  engine: Engine,
  topic: string,
  changes: ConfigChanges,
  { validateOnly = false },
): Promise<void> {
  const errorPrefix = `the configuration of ${topic} cannot be changed`;
  const request = alterRequest([{ type: "topic", name: topic, changes, errorPrefix }], validateOnly);
  const result = firstResult(await controllerCall(engine, ApiKey.IncrementalAlterConfigs, request, firstResult));
  check(result?.errorCode ?? -1, result?.errorMessage ?? null, errorPrefix, { topic });
  if (validateOnly) return;
  const isVisible = () => {
    const config = engine.topic(topic)?.config;
    return config === undefined || changes.every(([name, value]) => isApplied(config.get(name), value));
  };
  await awaitMetadata(engine, isVisible, [topic]);
}

/** The controller may store another spelling of the requested value. */
function isApplied(stored: string | undefined, requested: string | null): boolean {
  if (requested === null) return stored === undefined;
  return stored !== undefined && isCanonicalFormOf(stored, requested);
}

export async function alterBrokerConfigs(
  engine: Engine,
  node: NodeId,
  changes: ConfigChanges,
  errorPrefix: string,
): Promise<boolean> {
  const alterations = [{ type: "broker", name: String(node), changes, errorPrefix }] as const;
  // A node does not forward a peer's request to the controller.
  if (engine.connections === null) return alterConfigs(engine, alterations, {}).then(() => true);
  const request = alterRequest(alterations);
  // Apache Kafka accepts a broker's own configs only at that broker.
  const response = await engine.call(ApiKey.IncrementalAlterConfigs, request, { to: { node }, timeoutMs: ADMIN_MS });
  const result = response.ok ? firstResult(response.body) : undefined;
  if (result !== undefined) check(result.errorCode, result.errorMessage, errorPrefix);
  return result !== undefined;
}

export interface ConfigReplacement extends ConfigResource {
  readonly configs: Readonly<Record<string, string>>;
}

export async function replaceConfigs(engine: Engine, replacements: readonly ConfigReplacement[]): Promise<void> {
  const resources = replacements.map((replacement) => ({
    ...resourceOf(replacement),
    configs: Object.entries(replacement.configs).map(([name, value]) => ({ name, value })),
  }));
  const request = newAlterConfigsRequest({ resources });
  const { responses } = await controllerCall(engine, ApiKey.AlterConfigs, request, firstResult);
  for (const { resourceName, errorCode, errorMessage } of responses)
    check(errorCode, errorMessage, `the settings of ${resourceName || "all brokers"} cannot be removed`);
}

function firstResult<Result>({ responses }: { readonly responses: readonly Result[] }): Result | undefined {
  return responses[0];
}
