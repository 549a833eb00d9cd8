/**
 * The records of the metadata log (Kafka's `__cluster_metadata` schemas). The types come from the protocol tables, and
 * the codec serializes them. These constructors fill in every field, so that tests can compare whole record lists.
 */
import {
  type Acl,
  aclCodes,
  type NodeId,
  type PartitionIndex,
  type Uuid,
  type DiskFault,
  type HostFault,
} from "@vitrine/core";
import type {
  BrokerRegistrationChangeRecord,
  ClientQuotaRecord,
  ConfigRecord,
  FeatureLevelRecord,
  MetadataRecord,
  PartitionChangeRecord,
  PartitionRecord,
  ProducerIdsRecord,
  RegisterBrokerRecord,
  RemoveTopicRecord,
  RemoveUserScramCredentialRecord,
  TopicRecord,
  UnregisterBrokerRecord,
  UserScramCredentialRecord,
} from "@vitrine/protocol/types";

import type { ResourceType } from "./image.ts";
import { diskFaultTag } from "../disk-report.ts";
import { hostFaultsTag } from "../fitness-report.ts";

export type { MetadataRecord } from "@vitrine/protocol/types";

/** A record of one kind. */
export type RecordOf<Type extends MetadataRecord["type"]> = Extract<MetadataRecord, { type: Type }>;

/** The `leader` of a PartitionChangeRecord that does not change the leader. */
export const NO_LEADER_CHANGE = -2;
/** The `leader` of a partition without a leader. */
export const NO_LEADER = -1;

/** Resource types as ConfigRecord and the config requests carry them (`ConfigResource.Type`). */
export const TOPIC_RESOURCE = 2;
export const BROKER_RESOURCE = 4;
export const BROKER_LOGGER_RESOURCE = 8;
export const CLIENT_METRICS_RESOURCE = 16;
export const GROUP_RESOURCE = 32;

const RESOURCE_CODES: Readonly<Record<ResourceType, number>> = {
  topic: TOPIC_RESOURCE,
  broker: BROKER_RESOURCE,
  group: GROUP_RESOURCE,
  "client-metrics": CLIENT_METRICS_RESOURCE,
};

/** The code of a resource type in records and requests. */
export function resourceCode(type: ResourceType): number {
  return RESOURCE_CODES[type];
}

/** null: a resource whose settings are not in the metadata log. */
export function resourceTypeOf(code: number): ResourceType | null {
  const types = Object.keys(RESOURCE_CODES) as ResourceType[];
  return types.find((type) => RESOURCE_CODES[type] === code) ?? null;
}

export function registerBrokerRecord(fields: RegisterBrokerRecord): RecordOf<"RegisterBrokerRecord"> {
  return { type: "RegisterBrokerRecord", version: 3, ...fields };
}

export function unregisterBrokerRecord(fields: UnregisterBrokerRecord): RecordOf<"UnregisterBrokerRecord"> {
  return { type: "UnregisterBrokerRecord", version: 0, ...fields };
}

/** A change to a registration. Absent fields are unchanged. */
export interface RegistrationChange {
  readonly fenced?: boolean;
  readonly inControlledShutdown?: true;
  readonly diskFault?: DiskFault | null;
  readonly faults?: readonly HostFault[];
}

export function brokerRegistrationChangeRecord(
  broker: { readonly id: NodeId; readonly epoch: number },
  change: RegistrationChange,
): RecordOf<"BrokerRegistrationChangeRecord"> {
  const unknownTags = [
    ...(change.diskFault === undefined ? [] : [diskFaultTag(change.diskFault)]),
    ...(change.faults === undefined ? [] : [hostFaultsTag(change.faults)]),
  ];
  const fields: BrokerRegistrationChangeRecord = {
    brokerId: broker.id,
    brokerEpoch: broker.epoch,
    fenced: change.fenced === undefined ? 0 : change.fenced ? 1 : -1,
    inControlledShutdown: change.inControlledShutdown ? 1 : 0,
    logDirs: [],
    cordonedLogDirs: null,
    ...(unknownTags.length > 0 && { unknownTags }),
  };
  return { type: "BrokerRegistrationChangeRecord", version: 1, ...fields };
}

export function topicRecord(fields: TopicRecord): RecordOf<"TopicRecord"> {
  return { type: "TopicRecord", version: 0, ...fields };
}

export function removeTopicRecord(fields: RemoveTopicRecord): RecordOf<"RemoveTopicRecord"> {
  return { type: "RemoveTopicRecord", version: 0, ...fields };
}

export function partitionRecord(fields: PartitionRecord): RecordOf<"PartitionRecord"> {
  return { type: "PartitionRecord", version: 2, ...fields };
}

/** A change of one partition; fields not given stay as they are. */
export function partitionChangeRecord(
  at: { readonly topicId: Uuid; readonly partitionId: PartitionIndex },
  change: Partial<Omit<PartitionChangeRecord, "topicId" | "partitionId">>,
): RecordOf<"PartitionChangeRecord"> {
  const fields: PartitionChangeRecord = {
    partitionId: at.partitionId,
    topicId: at.topicId,
    isr: null,
    leader: NO_LEADER_CHANGE,
    replicas: null,
    removingReplicas: null,
    addingReplicas: null,
    leaderRecoveryState: -1,
    directories: null,
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
    ...change,
  };
  return { type: "PartitionChangeRecord", version: 2, ...fields };
}

export function configRecord(fields: ConfigRecord): RecordOf<"ConfigRecord"> {
  return { type: "ConfigRecord", version: 0, ...fields };
}

export function featureLevelRecord(fields: FeatureLevelRecord): RecordOf<"FeatureLevelRecord"> {
  return { type: "FeatureLevelRecord", version: 0, ...fields };
}

export function producerIdsRecord(fields: ProducerIdsRecord): RecordOf<"ProducerIdsRecord"> {
  return { type: "ProducerIdsRecord", version: 0, ...fields };
}

export function clientQuotaRecord(fields: ClientQuotaRecord): RecordOf<"ClientQuotaRecord"> {
  return { type: "ClientQuotaRecord", version: 0, ...fields };
}

export function userScramCredentialRecord(fields: UserScramCredentialRecord): RecordOf<"UserScramCredentialRecord"> {
  return { type: "UserScramCredentialRecord", version: 0, ...fields };
}

export function removeUserScramCredentialRecord(
  fields: RemoveUserScramCredentialRecord,
): RecordOf<"RemoveUserScramCredentialRecord"> {
  return { type: "RemoveUserScramCredentialRecord", version: 0, ...fields };
}

export function aclRecord(id: Uuid, acl: Acl): RecordOf<"AccessControlEntryRecord"> {
  return { type: "AccessControlEntryRecord", version: 0, id, ...aclCodes(acl) };
}

export function removeAclRecord(id: Uuid): RecordOf<"RemoveAccessControlEntryRecord"> {
  return { type: "RemoveAccessControlEntryRecord", version: 0, id };
}
