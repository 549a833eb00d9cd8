/** Describes the changes in a decision's records for the audit log, with the old and new values. */
import { type ActionChange, aclOfCodes, aclText, type NodeId, type Uuid } from "@vitrine/core";
import { apiTokenChangeOf } from "../api-tokens.ts";
import { brokerConfigDef } from "../configs/broker-configs.ts";
import { quotaEntity } from "../configs/client-quotas.ts";
import { FIRST_ADMIN_RESOURCE } from "../first-admin.ts";
import { type MetadataImage, type ResourceType, configOf, quotaKey, scramKey } from "../image/image.ts";
import { type MetadataRecord, type RecordOf, NO_LEADER_CHANGE, resourceTypeOf } from "../image/records.ts";
import { parseUserState, USER_STATES_RESOURCE, userStateOf } from "../user-states.ts";

/** Longer values are truncated. */
const VALUE_CHARACTERS_MAX = 1_000;
const MECHANISMS: ReadonlyMap<number, string> = new Map([
  [1, "SCRAM-SHA-256"],
  [2, "SCRAM-SHA-512"],
]);

/** `before` is the image without the records. */
export function changesOf(before: MetadataImage, records: readonly MetadataRecord[]): ActionChange[] {
  const changes: ActionChange[] = [];
  const names = new Map<Uuid, string>();
  const partitions = new Map<Uuid, number>();
  for (const record of records)
    if (record.type === "TopicRecord") names.set(record.topicId, record.name);
    else if (record.type === "PartitionRecord")
      partitions.set(record.topicId, (partitions.get(record.topicId) ?? 0) + 1);
  for (const [id, added] of partitions) {
    const old = before.topicsById.get(id);
    const name = old?.name ?? names.get(id) ?? id;
    const had = old?.partitions.size ?? 0;
    changes.push(change("topic", name, "partitions", had === 0 ? null : String(had), String(had + added)));
  }
  for (const record of records) changes.push(...changesOfRecord(before, record));
  return changes;
}

function changesOfRecord(before: MetadataImage, record: MetadataRecord): readonly ActionChange[] {
  switch (record.type) {
    case "RemoveTopicRecord":
      return removedTopic(before, record.topicId);
    case "ConfigRecord": {
      const type = resourceTypeOf(record.resourceType);
      if (type === "broker" && record.resourceName === FIRST_ADMIN_RESOURCE) return [];
      if (type === "broker" && record.resourceName === USER_STATES_RESOURCE) {
        const old = userStateOf(before, record.name)?.status ?? "enabled";
        return [change("user", record.name, "status", old, parseUserState(record.value)?.status ?? null)];
      }
      return type === null ? [] : [setting(before, type, record)];
    }
    case "PartitionChangeRecord":
      return movedPartition(before, record);
    case "ClientQuotaRecord": {
      const entity = quotaEntity(record);
      const name = [...entity].map(([type, value]) => `${type} ${value ?? "(default)"}`).join(", ");
      const old = before.clientQuotas.get(quotaKey(entity))?.values.get(record.key);
      const next = record.remove ? null : String(record.value);
      return [change("quota", name, record.key, old === undefined ? null : String(old), next)];
    }
    case "UserScramCredentialRecord":
    case "RemoveUserScramCredentialRecord": {
      const { name, mechanism } = record;
      const had = before.scramCredentials.has(scramKey(name, mechanism));
      const next = record.type === "UserScramCredentialRecord" ? "set" : null;
      return [{ ...change("user", name, MECHANISMS.get(mechanism) ?? "SCRAM", had ? "set" : null, next), isCut: true }];
    }
    case "AccessControlEntryRecord":
      return [change("acl", record.principal, "rule", null, aclText(aclOfCodes(record)!))];
    case "RemoveAccessControlEntryRecord": {
      const acl = before.acls.get(record.id);
      return acl ? [change("acl", acl.principal, "rule", aclText(acl), null)] : [];
    }
    case "NoOpRecord": {
      const changed = apiTokenChangeOf(record);
      const old = changed && before.apiTokens.get(changed.id);
      const token = changed?.token ?? old;
      if (!changed || !token) return [];
      return [change("user", token.owner, `API token ${token.id}`, old?.name ?? null, changed.token?.name ?? null)];
    }
    case "FeatureLevelRecord": {
      const level = before.features.get(record.name) ?? 0;
      return [change("feature", record.name, "level", String(level), String(record.featureLevel))];
    }
    case "UnregisterBrokerRecord":
      return [change("broker", String(record.brokerId), "registration", "registered", null)];
    default:
      return [];
  }
}

/** Includes the topic's settings, so that it can be recreated from the entry. */
function removedTopic(before: MetadataImage, id: Uuid): ActionChange[] {
  const topic = before.topicsById.get(id);
  if (!topic) return [];
  const replicas = topic.partitions.get(0)?.replicas.length ?? 0;
  return [
    change("topic", topic.name, "partitions", String(topic.partitions.size), null),
    change("topic", topic.name, "replication factor", String(replicas), null),
    ...[...configOf(before, "topic", topic.name)].map(([name, value]) =>
      change("topic", topic.name, name, value, null),
    ),
  ];
}

function setting(before: MetadataImage, type: ResourceType, record: RecordOf<"ConfigRecord">): ActionChange {
  const { resourceName, name, value } = record;
  const old = configOf(before, type, resourceName).get(name) ?? null;
  const of = type === "broker" && resourceName === "" ? "cluster" : type;
  if (!isSecret(type, name)) return change(of, resourceName, name, old, value);
  const hidden = (text: string | null) => (text === null ? null : "(hidden)");
  return { ...change(of, resourceName, name, hidden(old), hidden(value)), isCut: true };
}

/** An unknown broker setting may be a plugin's secret. */
function isSecret(type: ResourceType, name: string): boolean {
  if (type !== "broker") return false;
  const def = brokerConfigDef(name);
  return def === undefined || def.type === "password";
}

function movedPartition(before: MetadataImage, record: RecordOf<"PartitionChangeRecord">): ActionChange[] {
  const topic = before.topicsById.get(record.topicId);
  const old = topic?.partitions.get(record.partitionId);
  if (!topic || !old) return [];
  const list = (nodes: readonly NodeId[]) => nodes.join(",");
  const wanted = (replicas: readonly NodeId[], removing: readonly NodeId[]) =>
    list(replicas.filter((node) => !removing.includes(node)));
  const was = wanted(old.replicas, old.removingReplicas);
  const is = wanted(record.replicas ?? old.replicas, record.removingReplicas ?? old.removingReplicas);
  const p = record.partitionId;
  if (was !== is) return [change("topic", topic.name, `replicas of partition ${p}`, was, is)];
  if (record.leader === NO_LEADER_CHANGE || record.leader === old.leader) return [];
  return [change("topic", topic.name, `leader of partition ${p}`, String(old.leader), String(record.leader))];
}

function change(of: string, name: string, field: string, before: string | null, after: string | null): ActionChange {
  const [old, next] = [short(before), short(after)];
  return { of, name, field, before: old, after: next, ...(old !== before || next !== after ? { isCut: true } : {}) };
}

function short(value: string | null): string | null {
  return value === null || value.length <= VALUE_CHARACTERS_MAX ? value : `${value.slice(0, VALUE_CHARACTERS_MAX)}…`;
}
