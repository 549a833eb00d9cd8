/** The difference between two images. It drives leader and follower transitions and feeds the event timeline. */
import type { NodeId, PartitionIndex, Uuid } from "@vitrine/core";
import type { BrokerRegistration, MetadataImage, ResourceType, TopicImage } from "./image.ts";
import type { PartitionImage } from "./partition-map.ts";

/** `before` is null for a created partition, and `after` for a deleted one. */
export interface PartitionDelta {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly partition: PartitionIndex;
  readonly before: PartitionImage | null;
  readonly after: PartitionImage | null;
}

/** `before` is null for a first registration, and `after` for an unregistration. */
export interface BrokerDelta {
  readonly id: NodeId;
  readonly before: BrokerRegistration | null;
  readonly after: BrokerRegistration | null;
}

/** A null value means that the setting is not set. */
export interface ConfigDelta {
  readonly resourceType: ResourceType;
  /** Empty: the defaults of all brokers. */
  readonly resourceName: string;
  readonly name: string;
  readonly before: string | null;
  readonly after: string | null;
}

export interface MetadataDelta {
  readonly before: MetadataImage;
  readonly after: MetadataImage;
  readonly topicsCreated: readonly TopicImage[];
  readonly topicsDeleted: readonly TopicImage[];
  /** Includes the partitions of created and deleted topics. */
  readonly partitions: readonly PartitionDelta[];
  readonly brokers: readonly BrokerDelta[];
  readonly configs: readonly ConfigDelta[];
  readonly featuresChanged: boolean;
  readonly clientQuotasChanged: boolean;
}
