/**
 * Applies records to an image. Loading, following and deciding all use this function. A record that cannot be applied
 * indicates a bug or corruption and stops the process, because a standby controller that skipped it could become active
 * with incomplete state (KAFKA-14275).
 */
import { aclOfCodes, invariant, InvariantViolation, type Offset } from "@vitrine/core";
import { actionOf } from "../actions/action-record.ts";
import { apiTokenChangeOf } from "../api-tokens.ts";
import { quotaEntity } from "../configs/client-quotas.ts";
import { deletionsOf, formerReplicasAfter, formerReplicasOf } from "./deletions.ts";
import type { MetadataDelta } from "./delta.ts";
import { deltaOf } from "./diff.ts";
import { withEarlier } from "./earlier-assignment.ts";
import { featureRanges } from "../features.ts";
import { ImageDraft } from "./image-draft.ts";
import type { BrokerRegistration, MetadataImage, ResourceType } from "./image.ts";
import type { LeaderRecoveryState, PartitionImage } from "./partition-map.ts";
import { type MetadataRecord, NO_LEADER_CHANGE, type RecordOf, resourceTypeOf } from "./records.ts";
import { sharedDirectories, sharedNodes } from "./shared-lists.ts";
import { diskFaultAfter } from "../disk-report.ts";
import { hostFaultsAfter, NO_FAULTS } from "../fitness-report.ts";
import { discardChangeOf } from "../record-discards.ts";
import { lossChangeOf } from "../record-losses.ts";

/** The log position after a list of records. */
export interface AppliedTo {
  /** Exclusive: offset of the last record + 1. */
  readonly offset: Offset;
  readonly epoch: number;
}

/** Applies records in order, without modifying the given image. */
export function applyRecords(
  image: MetadataImage,
  records: readonly MetadataRecord[],
  position: AppliedTo,
): { readonly image: MetadataImage; readonly delta: MetadataDelta } {
  const draft = new ImageDraft(image);
  for (const record of records) applyRecord(draft, record);
  return finishDraft(image, draft, position);
}

/** The image that a draft of `image` has become, and the difference between them. */
export function finishDraft(
  image: MetadataImage,
  draft: ImageDraft,
  position: AppliedTo,
): { readonly image: MetadataImage; readonly delta: MetadataDelta } {
  invariant(
    position.offset >= image.offset,
    `the records end at offset ${position.offset}, but the image is already at ${image.offset}`,
  );
  const after = draft.finish(position);
  return { image: after, delta: deltaOf(image, after, draft.touched) };
}

/** Applies one record to a draft. */
export function applyRecord(draft: ImageDraft, record: MetadataRecord): void {
  switch (record.type) {
    case "RegisterBrokerRecord":
      return registerBroker(draft, brokerOf(record));
    case "UnregisterBrokerRecord":
      registered(draft, record.brokerId, record.brokerEpoch);
      return draft.removeBroker(record.brokerId);
    case "BrokerRegistrationChangeRecord":
      return changeRegistration(draft, record);
    case "FenceBrokerRecord":
      return draft.setBroker({ ...registered(draft, record.id, record.epoch), fenced: true });
    case "UnfenceBrokerRecord":
      return draft.setBroker({ ...registered(draft, record.id, record.epoch), fenced: false });
    case "TopicRecord":
      return draft.addTopic(record.topicId, record.name);
    case "RemoveTopicRecord":
      return draft.removeTopic(record.topicId);
    case "PartitionRecord":
      return draft.setPartition(record.topicId, record.partitionId, withEarlier(newPartition(record), record));
    case "PartitionChangeRecord":
      return changePartition(draft, record);
    case "ClearElrRecord":
      return clearElr(draft, record.topicName);
    case "ConfigRecord":
      return draft.setConfig(resourceType(record.resourceType), record.resourceName, record.name, record.value);
    case "FeatureLevelRecord":
      return draft.setFeature(record.name, record.featureLevel);
    case "ClientQuotaRecord":
      return draft.setClientQuota(quotaEntity(record), record.key, record.remove ? null : record.value);
    case "UserScramCredentialRecord": {
      const { name: user, mechanism, iterations } = record;
      // Copy the bytes, because a decoded record refers to its batch's buffer.
      const [salt, storedKey, serverKey] = [record.salt, record.storedKey, record.serverKey].map((view) =>
        Uint8Array.from(view),
      ) as [Uint8Array, Uint8Array, Uint8Array];
      return draft.setScramCredential({ user, mechanism, salt, storedKey, serverKey, iterations });
    }
    case "RemoveUserScramCredentialRecord":
      return draft.removeScramCredential(record.name, record.mechanism);
    case "AccessControlEntryRecord": {
      // Skipping an unknown ACL could drop a DENY.
      const acl = aclOfCodes(record);
      invariant(acl, `ACL ${record.id} was written by a newer version of Vitrine; start that version`);
      return draft.setAcl(record.id, acl);
    }
    case "RemoveAccessControlEntryRecord":
      invariant(draft.hasAcl(record.id), `cannot remove unknown ACL ${record.id}`);
      return draft.setAcl(record.id, null);
    case "ProducerIdsRecord":
      return draft.setNextProducerId(record.nextProducerId);
    case "NoOpRecord":
      return applyPrivateTags(draft, record);
    case "BeginTransactionRecord":
    case "EndTransactionRecord":
    case "AbortTransactionRecord":
      return; // MetadataLoader handles transactions.
    default:
      throw new InvariantViolation(
        `the metadata log contains an unknown record type, ${record.type}: it was written by a newer version ` +
          "of Vitrine; start that version",
      );
  }
}

/** The state for which Kafka has no record type. A release that does not know a tag ignores it. */
function applyPrivateTags(draft: ImageDraft, record: RecordOf<"NoOpRecord">): void {
  const action = actionOf(record);
  if (action !== null) draft.addAction(action);
  const change = apiTokenChangeOf(record);
  if (change !== null) draft.setApiToken(change.id, change.token);
  const deletions = deletionsOf(record);
  if (deletions !== null) draft.setDeletions(deletions.since, deletions.topics);
  const discard = discardChangeOf(record);
  if (discard !== null)
    return "dismissedTopicId" in discard ? draft.removeDiscards(discard.dismissedTopicId) : draft.setDiscards(discard);
  const loss = lossChangeOf(record);
  if (loss !== null)
    return "dismissedTopicId" in loss ? draft.removeLosses(loss.dismissedTopicId) : draft.setLosses(loss);
}

function brokerOf(record: RecordOf<"RegisterBrokerRecord">): BrokerRegistration {
  return {
    id: record.brokerId,
    epoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    endpoints: record.endPoints.map(({ name, host, port, securityProtocol }) => ({
      name,
      host,
      port,
      securityProtocol,
    })),
    features: featureRanges(record.features),
    rack: record.rack,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    diskFault: diskFaultAfter(record, null),
    faults: hostFaultsAfter(record, NO_FAULTS),
    logDirs: [...record.logDirs],
  };
}

/**
 * A new incarnation that registers unfenced keeps its leaderships. It may have lost its last writes while followers
 * still have them, so each partition gets a new leader epoch, which lets followers detect the divergence.
 */
function registerBroker(draft: ImageDraft, broker: BrokerRegistration): void {
  const known = draft.broker(broker.id);
  draft.setBroker(broker);
  if (!known || known.epoch === broker.epoch || broker.fenced) return;
  for (const [topicId, index, partition] of draft.ledBy(broker.id))
    draft.setPartition(topicId, index, {
      ...partition,
      leaderEpoch: partition.leaderEpoch + 1,
      partitionEpoch: partition.partitionEpoch + 1,
    });
}

function registered(draft: ImageDraft, id: number, epoch: number): BrokerRegistration {
  const broker = draft.broker(id);
  invariant(broker, `broker ${id} is not registered`);
  invariant(broker.epoch === epoch, `broker ${id} has epoch ${broker.epoch}, but the record specifies ${epoch}`);
  return broker;
}

function changeRegistration(draft: ImageDraft, record: RecordOf<"BrokerRegistrationChangeRecord">): void {
  const broker = registered(draft, record.brokerId, record.brokerEpoch);
  draft.setBroker({
    ...broker,
    fenced: record.fenced === 0 ? broker.fenced : record.fenced === 1,
    inControlledShutdown:
      record.inControlledShutdown === 0 ? broker.inControlledShutdown : record.inControlledShutdown === 1,
    diskFault: diskFaultAfter(record, broker.diskFault),
    faults: hostFaultsAfter(record, broker.faults),
    logDirs: record.logDirs.length === 0 ? broker.logDirs : [...record.logDirs],
  });
}

function newPartition(record: RecordOf<"PartitionRecord">): PartitionImage {
  return {
    replicas: sharedNodes(record.replicas),
    directories: sharedDirectories(record.directories),
    isr: sharedNodes(record.isr),
    elr: sharedNodes(record.eligibleLeaderReplicas ?? []),
    lastKnownElr: sharedNodes(record.lastKnownElr ?? []),
    leader: record.leader,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
    leaderRecoveryState: recoveryState(record.leaderRecoveryState),
    addingReplicas: sharedNodes(record.addingReplicas),
    removingReplicas: sharedNodes(record.removingReplicas),
    ...formerReplicasOf(record),
  };
}

/** Any change increments the partition epoch. Naming a leader, even the same one, increments the leader epoch. */
export function changedPartition(old: PartitionImage, record: RecordOf<"PartitionChangeRecord">): PartitionImage {
  const electing = record.leader !== NO_LEADER_CHANGE;
  return {
    replicas: record.replicas ? sharedNodes(record.replicas) : old.replicas,
    directories: record.directories ? sharedDirectories(record.directories) : old.directories,
    isr: record.isr ? sharedNodes(record.isr) : old.isr,
    elr: record.eligibleLeaderReplicas ? sharedNodes(record.eligibleLeaderReplicas) : old.elr,
    lastKnownElr: record.lastKnownElr ? sharedNodes(record.lastKnownElr) : old.lastKnownElr,
    leader: electing ? record.leader : old.leader,
    leaderEpoch: electing ? old.leaderEpoch + 1 : old.leaderEpoch,
    partitionEpoch: old.partitionEpoch + 1,
    leaderRecoveryState:
      record.leaderRecoveryState === -1 ? old.leaderRecoveryState : recoveryState(record.leaderRecoveryState),
    addingReplicas: record.addingReplicas ? sharedNodes(record.addingReplicas) : old.addingReplicas,
    removingReplicas: record.removingReplicas ? sharedNodes(record.removingReplicas) : old.removingReplicas,
    ...formerReplicasAfter(old, record.replicas),
  };
}

function changePartition(draft: ImageDraft, record: RecordOf<"PartitionChangeRecord">): void {
  const old = draft.partition(record.topicId, record.partitionId);
  invariant(old, `cannot change unknown partition ${record.partitionId} of topic id ${record.topicId}`);
  draft.setPartition(record.topicId, record.partitionId, withEarlier(changedPartition(old, record), record, old));
}

function clearElr(draft: ImageDraft, topicName: string): void {
  const topic = draft.topicByName(topicName);
  invariant(topic, `cannot clear the eligible leader replicas of unknown topic ${topicName}`);
  for (const [index, partition] of topic.partitions)
    if (partition.elr.length > 0 || partition.lastKnownElr.length > 0)
      draft.setPartition(topic.id, index, {
        ...partition,
        elr: [],
        lastKnownElr: [],
        partitionEpoch: partition.partitionEpoch + 1,
      });
}

function recoveryState(code: number): LeaderRecoveryState {
  return code === 1 ? "RECOVERING" : "RECOVERED";
}

function resourceType(code: number): ResourceType {
  const type = resourceTypeOf(code);
  if (type !== null) return type;
  throw new InvariantViolation(
    `the metadata log configures a resource of type ${code}, which this version does not support`,
  );
}
