/**
 * IncrementalAlterConfigs (KIP-339) and AlterConfigs for topics, brokers and groups, and the initial settings of new
 * topics. Each resource changes atomically. Lowering min.insync.replicas clears the eligible leader replicas that
 * future commits no longer need (KIP-966).
 */
import {
  checkTopicName,
  type ConfigDef,
  isCompactOnly,
  parseConfigValue,
  type Rejection,
  SCHEMAS_POLICY_MESSAGE,
  gateObstacle,
  VITRINE_VERSION,
} from "@vitrine/core";
import type {
  CreateTopicsRequestCreatableTopic,
  IncrementalAlterConfigsRequestAlterConfigsResource,
  IncrementalAlterConfigsRequestAlterableConfig,
} from "@vitrine/protocol/types";
import { brokerConfigDef, isClusterWide } from "../configs/broker-configs.ts";
import { clientMetricsConfigDef } from "../configs/client-metrics-configs.ts";
import type { Command, ControllerSettings, ReplyOf } from "../controller-types.ts";
import { effectiveBrokerValue, effectiveTopicValue, minIsrOf } from "../configs/effective-configs.ts";
import {
  DEAD_LETTER_PRINCIPAL,
  DEAD_LETTER_TOPIC,
  groupConfigBounds,
  groupConfigDef,
} from "../configs/group-configs.ts";
import { type MetadataImage, type ResourceType, configOf, elrEnabled } from "../image/image.ts";
import {
  type MetadataRecord,
  BROKER_LOGGER_RESOURCE,
  configRecord,
  partitionChangeRecord,
  resourceTypeOf,
} from "../image/records.ts";
import { repeated } from "../repeated.ts";
import { TOPIC_CONFIGS, checkTopicConfigs, topicConfigDef } from "../configs/topic-configs.ts";
import { clusterConfigs, type Control, Draft, errorFields, reject } from "./draft.ts";
import { electLeaderless } from "./elections.ts";
import { mayHoldSchemas } from "./schemas-topic.ts";

const MIN_ISR = "min.insync.replicas";
/** Kafka's maximum length of a value in bytes. A longer one does not fit in a record. */
const VALUE_BYTES_MAX = 32_767;

const SET = 0;
const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;

export function incrementalAlterConfigs(
  control: Control,
  draft: Draft,
  { request }: Command<"incrementalAlterConfigs">,
): ReplyOf<"incrementalAlterConfigs"> {
  const target = request.validateOnly ? new Draft(draft.image, draft.at, draft.image.epoch) : draft;
  const keyOf = ({ resourceType, resourceName }: { resourceType: number; resourceName: string }) =>
    `${resourceType}:${resourceName}`;
  const duplicates = repeated(request.resources.map(keyOf));
  const changed = new Set<string>();
  const responses = request.resources.map((resource) => {
    const rejection = duplicates.has(keyOf(resource))
      ? reject("INVALID_REQUEST", "Each resource must appear at most once.")
      : alterResource(control, target, resource, changed);
    return { ...errorFields(rejection), resourceType: resource.resourceType, resourceName: resource.resourceName };
  });
  // Both scan every partition, so they run once per request.
  if (changed.has(MIN_ISR)) clearNeedlessElr(control, target);
  if (changed.has("unclean.leader.election.enable")) electLeaderless(control, target);
  return { throttleTimeMs: 0, responses };
}

/**
 * The legacy AlterConfigs replaces all of a resource's settings. It is translated to incremental operations, so that
 * both APIs share one validation.
 */
export function alterConfigs(
  control: Control,
  draft: Draft,
  { request }: Command<"alterConfigs">,
): ReplyOf<"alterConfigs"> {
  const resources = request.resources.map(({ resourceType, resourceName, configs }) => {
    const type = resourceTypeOf(resourceType);
    const present = type === null ? [] : [...configOf(draft.image, type, resourceName).keys()];
    const named = new Set(configs.map(({ name }) => name));
    const operations = [
      ...present.filter((name) => !named.has(name)).map((name) => ({ name, configOperation: DELETE, value: null })),
      ...configs.map(({ name, value }) => ({ name, configOperation: SET, value })),
    ];
    return { resourceType, resourceName, configs: operations };
  });
  return incrementalAlterConfigs(control, draft, {
    type: "incrementalAlterConfigs",
    request: { resources, validateOnly: request.validateOnly },
  });
}

function alterResource(
  control: Control,
  draft: Draft,
  resource: IncrementalAlterConfigsRequestAlterConfigsResource,
  changed: Set<string>,
): Rejection | null {
  const { resourceName, configs } = resource;
  const type = resourceTypeOf(resource.resourceType);
  if (type === null) return reject("INVALID_REQUEST", unsupportedResourceMessage(resource.resourceType));
  const illegal = checkResourceName(type, resourceName);
  if (illegal) return illegal;
  if (new Set(configs.map((config) => config.name)).size !== configs.length)
    return reject("INVALID_REQUEST", "Error due to duplicate config keys");
  const old = configOf(draft.image, type, resourceName);
  const values = new Map(old);
  for (const config of configs) {
    const rejection = alterOne(control, draft.image, type, resourceName, config, values);
    if (rejection) return rejection;
  }
  if (type === "topic") {
    const effective = withDefaults(draft.image, values, control.settings);
    const conflict = checkTopicConfigs(effective);
    if (conflict) return reject("INVALID_CONFIG", conflict);
    if (mayHoldSchemas(control, draft.image, resourceName) && !isCompactOnly(effective.get("cleanup.policy")))
      return reject("POLICY_VIOLATION", SCHEMAS_POLICY_MESSAGE);
  }
  if (type === "group") {
    const rejection = checkShareTimeouts(draft.image, control.settings, old, values);
    if (rejection) return rejection;
    if (!values.has(DEAD_LETTER_TOPIC)) values.delete(DEAD_LETTER_PRINCIPAL);
  }
  const missing = checkResourceExists(draft.image, type, resourceName);
  if (missing) return missing;
  for (const name of writeChanges(draft, { resourceType: resource.resourceType, resourceName }, old, values))
    changed.add(name);
  return null;
}

/** Writes records only for changed values, as Kafka does, and returns their names. */
function writeChanges(
  draft: Draft,
  resource: { readonly resourceType: number; readonly resourceName: string },
  old: ReadonlyMap<string, string>,
  values: ReadonlyMap<string, string>,
): string[] {
  const names = [...new Set([...values.keys(), ...old.keys()])].filter((name) => values.get(name) !== old.get(name));
  draft.add(names.map((name) => configRecord({ ...resource, name, value: values.get(name) ?? null })));
  return names;
}

/** Validates one operation and applies it to `values`. */
function alterOne(
  control: Control,
  image: MetadataImage,
  type: ResourceType,
  resourceName: string,
  config: IncrementalAlterConfigsRequestAlterableConfig,
  values: Map<string, string>,
): Rejection | null {
  const { name, configOperation: operation, value } = config;
  // Deleting an unknown setting succeeds, because scripts may refer to obsolete settings.
  if (operation === DELETE) {
    values.delete(name);
    return type === "broker" ? checkMinIsrChange(image, resourceName, name, operation) : null;
  }
  if (operation !== SET && operation !== APPEND && operation !== SUBTRACT)
    return reject(
      "INVALID_REQUEST",
      `Unknown operation ${operation} on ${name}: use 0 (set), 1 (delete), 2 (append) or 3 (subtract).`,
    );
  if (value === null) return reject("INVALID_REQUEST", `Null value not supported for : ${name}`);
  const def = definitionOf(type, name);
  if (operation !== SET && def?.type !== "list")
    return reject(
      "INVALID_CONFIG",
      `Can't ${operation === APPEND ? "APPEND" : "SUBTRACT"} to key ${name} because its type is not LIST.`,
    );
  if (!def) {
    // Only brokers accept unknown settings, which may belong to plugins.
    if (type !== "broker")
      return reject(
        type === "client-metrics" ? "INVALID_REQUEST" : "INVALID_CONFIG",
        `Unknown ${type} config name: ${name}`,
      );
    values.set(name, value);
    return checkLength(name, value);
  }
  if (type === "broker" && def.dynamic !== true)
    return reject(
      "INVALID_REQUEST",
      `Cannot update these configs dynamically: ${name}. Change it in the broker's start-up configuration.`,
    );
  if (type === "broker" && resourceName !== "" && isClusterWide(name))
    return reject("INVALID_REQUEST", `${name} is a cluster-wide setting: set it for all brokers, not for one.`);
  const typed =
    operation === SET
      ? value
      : editedList(presentList(control, image, type, resourceName, def, values), operation, value);
  const parsed = parseConfigValue(def, typed);
  // In Kafka, the broker validates these before the controller does, and returns a different error (KAFKA-13609).
  const isBadRequest = type === "broker" || (type === "client-metrics" && def.type === "int");
  if (!parsed.ok) return reject(isBadRequest ? "INVALID_REQUEST" : "INVALID_CONFIG", parsed.message);
  const next = parsed.value;
  const rejection =
    checkLength(name, next) ??
    checkGate(image, type, name) ??
    (type === "broker" ? checkMinIsrChange(image, resourceName, name, operation) : null) ??
    (type === "group" ? checkBrokerBounds(image, control.settings, name, Number(next)) : null);
  if (!rejection) values.set(name, next);
  return rejection;
}

/** A broker of the previous release would ignore the setting (M83). */
function checkGate({ features }: MetadataImage, type: ResourceType, name: string): Rejection | null {
  const obstacle = gateObstacle(`${type} ${name}`, features.get(VITRINE_VERSION) ?? 0);
  return obstacle === null ? null : reject("INVALID_CONFIG", `${name} cannot be set yet: ${obstacle}.`);
}

function checkLength(name: string, value: string): Rejection | null {
  const length = utf8Length(value);
  return length > VALUE_BYTES_MAX
    ? reject("INVALID_CONFIG", `The value of ${name} is ${length} bytes long; the maximum is ${VALUE_BYTES_MAX}.`)
    : null;
}

function utf8Length(text: string): number {
  let bytes = 0;
  for (const character of text) {
    const point = character.codePointAt(0)!;
    bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
  }
  return bytes;
}

/**
 * Leaders and the controller must agree on min.insync.replicas, or an ELR member could lack committed records
 * (KIP-966).
 */
function checkMinIsrChange(
  image: MetadataImage,
  resourceName: string,
  name: string,
  operation: number,
): Rejection | null {
  if (name !== MIN_ISR || !elrEnabled(image)) return null;
  if (resourceName !== "")
    return reject(
      "INVALID_CONFIG",
      `Broker-level ${MIN_ISR} cannot be altered while ELR is enabled. Set it for the cluster or for a topic.`,
    );
  return operation === DELETE
    ? reject("INVALID_CONFIG", `Cluster-level ${MIN_ISR} cannot be removed while ELR is enabled.`)
    : null;
}

function presentList(
  control: Control,
  image: MetadataImage,
  type: ResourceType,
  resourceName: string,
  def: ConfigDef,
  values: ReadonlyMap<string, string>,
): string {
  const own = values.get(def.name);
  if (own !== undefined) return own;
  const node = clusterConfigs(control.settings);
  if (type === "client-metrics") return def.default ?? "";
  return (
    (type === "topic"
      ? effectiveTopicValue(image, resourceName, def.name, node)
      : effectiveBrokerValue(image, def.name, node)) ?? ""
  );
}

function editedList(present: string, operation: typeof APPEND | typeof SUBTRACT, value: string): string {
  const items = (text: string) => text.split(",").map((item) => item.trim());
  const existing = present === "" ? [] : items(present);
  const named = items(value);
  if (operation === SUBTRACT) return existing.filter((item) => !named.includes(item)).join(",");
  return [...existing, ...named].join(",");
}

function definitionOf(type: ResourceType, name: string): ConfigDef | undefined {
  switch (type) {
    case "topic":
      return topicConfigDef(name);
    case "broker":
      return brokerConfigDef(name);
    case "group":
      return groupConfigDef(name);
    case "client-metrics":
      return clientMetricsConfigDef(name);
  }
}

function unsupportedResourceMessage(code: number): string {
  if (code === BROKER_LOGGER_RESOURCE)
    return "Log levels cannot be changed at run time: set vitrine.log.level at start-up.";
  return `Resource type ${code} is not supported.`;
}

function checkResourceName(type: ResourceType, name: string): Rejection | null {
  switch (type) {
    case "topic": {
      if (name === "") return reject("INVALID_REQUEST", "Default topic resources are not allowed.");
      const problem = checkTopicName(name);
      return problem === null ? null : reject("INVALID_TOPIC_EXCEPTION", problem);
    }
    case "broker":
      return name === "" || /^\d+$/.test(name)
        ? null
        : reject("INVALID_REQUEST", `'${name}' is not a valid broker id; use the empty name for all brokers.`);
    case "group":
      return name === "" ? reject("INVALID_REQUEST", "Default group resources are not allowed.") : null;
    case "client-metrics":
      return name === "" ? reject("INVALID_REQUEST", "A client metrics subscription name must not be empty.") : null;
  }
}

function checkResourceExists(image: MetadataImage, type: ResourceType, name: string): Rejection | null {
  if (type === "topic" && !image.topicsByName.has(name))
    return reject("UNKNOWN_TOPIC_OR_PARTITION", `The topic '${name}' does not exist.`);
  if (type === "broker" && name !== "" && !image.brokers.has(Number(name)))
    return reject("BROKER_ID_NOT_REGISTERED", `No broker with id ${name} found.`);
  return null;
}

/** A group setting must be within the broker's bounds for it. */
function checkBrokerBounds(
  image: MetadataImage,
  settings: ControllerSettings,
  name: string,
  value: number,
): Rejection | null {
  const { min, max } = groupConfigBounds(name);
  const bound = (of: string) => effectiveBrokerValue(image, of, clusterConfigs(settings));
  const [least, most] = [bound(min), bound(max)];
  if (least !== undefined && value < Number(least))
    return reject("INVALID_CONFIG", `${name} must be greater than or equal to ${min} (${least}).`);
  if (most !== undefined && value > Number(most))
    return reject("INVALID_CONFIG", `${name} must be less than or equal to ${max} (${most}).`);
  return null;
}

/** Checked only if one of the two changes, so that a stored conflict does not block changes of other settings. */
function checkShareTimeouts(
  image: MetadataImage,
  settings: ControllerSettings,
  old: ReadonlyMap<string, string>,
  values: ReadonlyMap<string, string>,
): Rejection | null {
  const [timeout, interval] = ["share.session.timeout.ms", "share.heartbeat.interval.ms"];
  if ([timeout, interval].every((name) => values.get(name) === old.get(name))) return null;
  const valueOf = (name: string) =>
    Number(values.get(name) ?? effectiveBrokerValue(image, `group.${name}`, clusterConfigs(settings)));
  return valueOf(timeout) > valueOf(interval)
    ? null
    : reject(
        "INVALID_CONFIG",
        `${timeout} (${valueOf(timeout)}) must be greater than ${interval} (${valueOf(interval)}).`,
      );
}

/** The topic's effective values, for checking constraints between settings. */
function withDefaults(
  image: MetadataImage,
  own: ReadonlyMap<string, string>,
  settings: ControllerSettings,
): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const def of TOPIC_CONFIGS) {
    const value = own.get(def.name) ?? effectiveTopicValue(image, null, def.name, clusterConfigs(settings));
    if (value !== undefined) values.set(def.name, value);
  }
  return values;
}

/** Validates and normalizes a new topic's settings. If a name is repeated, the last value wins. */
export function newTopicConfigs(
  image: MetadataImage,
  requested: CreateTopicsRequestCreatableTopic,
  settings: ControllerSettings,
): ReadonlyMap<string, string> | Rejection {
  const own = new Map<string, string>();
  for (const { name, value } of requested.configs) {
    const def = topicConfigDef(name);
    if (!def) return reject("INVALID_CONFIG", `Unknown topic config name: ${name}`);
    if (value === null) return reject("INVALID_CONFIG", `Null value not supported for topic configs: ${name}`);
    const parsed = parseConfigValue(def, value);
    if (!parsed.ok) return reject("INVALID_CONFIG", parsed.message);
    const rejection = checkLength(name, parsed.value) ?? checkGate(image, "topic", name);
    if (rejection) return rejection;
    own.set(name, parsed.value);
  }
  if (own.size === 0) return own;
  const conflict = checkTopicConfigs(withDefaults(image, own, settings));
  return conflict === null ? own : reject("INVALID_CONFIG", conflict);
}

/** Clears the ELR of partitions whose ISR now meets min.insync.replicas, because its members will miss new commits. */
function clearNeedlessElr(control: Control, draft: Draft): void {
  const { image } = draft;
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values()) {
    const minIsr = minIsrOf(image, topic.name, clusterConfigs(control.settings));
    for (const [partitionId, partition] of topic.partitions)
      if (partition.elr.length > 0 && partition.isr.length >= Math.min(minIsr, partition.replicas.length))
        records.push(
          partitionChangeRecord({ topicId: topic.id, partitionId }, { eligibleLeaderReplicas: [], lastKnownElr: [] }),
        );
  }
  draft.add(records);
}
