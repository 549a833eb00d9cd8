/** Converts an image to records and back. Replaying a snapshot on an empty image yields an equal image. */
import { actionRecord } from "../actions/action-record.ts";
import { apiTokenRecord } from "../api-tokens.ts";
import { type AppliedTo, applyRecords } from "./apply.ts";
import { deletionsRecord, formerReplicasTag } from "./deletions.ts";
import { tagEarlier } from "./earlier-assignment.ts";
import { wireEntity } from "../configs/client-quotas.ts";
import { type BrokerRegistration, emptyImage, type MetadataImage, resourceOf, type TopicImage } from "./image.ts";
import type { MetadataRecord } from "./records.ts";
import {
  aclRecord,
  clientQuotaRecord,
  configRecord,
  featureLevelRecord,
  partitionRecord,
  producerIdsRecord,
  registerBrokerRecord,
  resourceCode,
  topicRecord,
  userScramCredentialRecord,
} from "./records.ts";
import { diskFaultTag } from "../disk-report.ts";
import { hostFaultsTag } from "../fitness-report.ts";
import { discardRecord } from "../record-discards.ts";
import { lossRecord } from "../record-losses.ts";

/** Everything the image holds, in an order that can be replayed. */
export function snapshotRecords(image: MetadataImage): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  for (const [name, featureLevel] of image.features) records.push(featureLevelRecord({ name, featureLevel }));
  for (const broker of image.brokers.values()) records.push(brokerRecord(broker));
  for (const topic of image.topicsById.values()) records.push(...topicRecords(topic));
  for (const [key, configs] of image.configs) {
    const { resourceType: type, resourceName } = resourceOf(key);
    const resource = { resourceType: resourceCode(type), resourceName };
    for (const [name, value] of configs) records.push(configRecord({ ...resource, name, value }));
  }
  for (const { entity, values } of image.clientQuotas.values())
    for (const [key, value] of values)
      records.push(clientQuotaRecord({ entity: wireEntity(entity), key, value, remove: false }));
  for (const { user, ...credential } of image.scramCredentials.values())
    records.push(userScramCredentialRecord({ name: user, ...credential }));
  for (const [id, acl] of image.acls) records.push(aclRecord(id, acl));
  for (const [id, token] of image.apiTokens) records.push(apiTokenRecord({ id, token }));
  for (const entry of image.losses.values()) records.push(lossRecord(entry));
  for (const entry of image.discards.values()) records.push(discardRecord(entry));
  if (image.nextProducerId > 0)
    records.push(producerIdsRecord({ brokerId: -1, brokerEpoch: -1, nextProducerId: image.nextProducerId }));
  for (const action of image.actions) records.push(actionRecord(action));
  records.push(deletionsRecord(image));
  return records;
}

/** Builds the image from a snapshot's records. */
export function imageFromSnapshot(
  clusterId: string,
  records: readonly MetadataRecord[],
  position: AppliedTo,
): MetadataImage {
  // Only a snapshot of an earlier release has no record that overrides `deletionsSince`.
  return applyRecords({ ...emptyImage(clusterId), deletionsSince: position.offset }, records, position).image;
}

function brokerRecord(broker: BrokerRegistration): MetadataRecord {
  const unknownTags = [
    ...(broker.diskFault === null ? [] : [diskFaultTag(broker.diskFault)]),
    ...(broker.faults.length === 0 ? [] : [hostFaultsTag(broker.faults)]),
  ];
  return registerBrokerRecord({
    brokerId: broker.id,
    isMigratingZkBroker: false,
    incarnationId: broker.incarnationId,
    brokerEpoch: broker.epoch,
    endPoints: broker.endpoints.map((endpoint) => ({ ...endpoint })),
    features: [...broker.features].map(([name, range]) => ({
      name,
      minSupportedVersion: range.min,
      maxSupportedVersion: range.max,
    })),
    rack: broker.rack,
    fenced: broker.fenced,
    inControlledShutdown: broker.inControlledShutdown,
    logDirs: [...broker.logDirs],
    cordonedLogDirs: null,
    ...(unknownTags.length > 0 && { unknownTags }),
  });
}

function topicRecords(topic: TopicImage): MetadataRecord[] {
  const records: MetadataRecord[] = [topicRecord({ name: topic.name, topicId: topic.id })];
  for (const [partitionId, partition] of topic.partitions) {
    const record = partitionRecord({
      partitionId,
      topicId: topic.id,
      replicas: [...partition.replicas],
      isr: [...partition.isr],
      removingReplicas: [...partition.removingReplicas],
      addingReplicas: [...partition.addingReplicas],
      leader: partition.leader,
      leaderRecoveryState: partition.leaderRecoveryState === "RECOVERING" ? 1 : 0,
      leaderEpoch: partition.leaderEpoch,
      partitionEpoch: partition.partitionEpoch,
      directories: [...partition.directories],
      eligibleLeaderReplicas: partition.elr.length === 0 ? null : [...partition.elr],
      lastKnownElr: partition.lastKnownElr.length === 0 ? null : [...partition.lastKnownElr],
      ...formerReplicasTag(partition),
    });
    records.push(tagEarlier(record, partition));
  }
  return records;
}
