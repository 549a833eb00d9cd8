/** The cluster metadata that a coordinator can query. Every call returns the current state. */
import type { PartitionIndex, Uuid } from "@vitrine/core";

export interface TopicSummary {
  readonly id: Uuid;
  readonly name: string;
  /** Partitions run from 0 without gaps. */
  readonly partitionCount: PartitionIndex;
}

/** The effective settings of one consumer group: its own configs, or else the broker's (KIP-848). */
export interface ConsumerGroupConfig {
  /** `consumer.session.timeout.ms` */
  readonly sessionTimeoutMs: number;
  /** `consumer.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** Whether the interval is configured explicitly. If not, small groups get a shorter one. */
  readonly isHeartbeatIntervalSet: boolean;
  /** `consumer.assignment.interval.ms` */
  readonly assignmentIntervalMs: number;
}

/** The effective settings of one share group. */
export interface ShareGroupConfig {
  /** `share.session.timeout.ms` */
  readonly sessionTimeoutMs: number;
  /** `share.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** `share.assignment.interval.ms` */
  readonly assignmentIntervalMs: number;
  /** `group.share.max.size` */
  readonly maxSize: number;
}

export interface ClusterView {
  /** The offset in the metadata log at which topics, their partitions, racks or ACLs last changed. */
  readonly topicsVersion: number;
  /** With an authorizer, a regular expression is resolved only in a heartbeat of one of its subscribers. */
  readonly hasAuthorizer?: boolean;
  topic(name: string): TopicSummary | undefined;
  topicById(id: Uuid): TopicSummary | undefined;
  /** Whether the deletion is on record. A topic can also be unknown because metadata was lost. */
  isDeleted(topicId: Uuid): boolean;
  topicNames(): Iterable<string>;
  /** The racks of a partition's replicas, preferred leader first. */
  racksOf(topicId: Uuid, partition: PartitionIndex): readonly string[];
  /** Kafka's hash of these topics' metadata, ignoring unknown topics (`ConsumerGroupMetadataValue`). */
  metadataHash(topicNames: Iterable<string>): bigint;
  consumerGroupConfig(groupId: string): ConsumerGroupConfig;
  shareGroupConfig(groupId: string): ShareGroupConfig;
}

export const DEFAULT_CONSUMER_GROUP_CONFIG: ConsumerGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  isHeartbeatIntervalSet: false,
  assignmentIntervalMs: 1_000,
};

export const DEFAULT_SHARE_GROUP_CONFIG: ShareGroupConfig = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  assignmentIntervalMs: 1_000,
  maxSize: 200,
};

/** No topics, and Kafka's defaults. */
export const EMPTY_CLUSTER: ClusterView = {
  topicsVersion: 0,
  topic: () => undefined,
  topicById: () => undefined,
  isDeleted: () => false,
  topicNames: () => [],
  racksOf: () => [],
  metadataHash: () => 0n,
  consumerGroupConfig: () => DEFAULT_CONSUMER_GROUP_CONFIG,
  shareGroupConfig: () => DEFAULT_SHARE_GROUP_CONFIG,
};
