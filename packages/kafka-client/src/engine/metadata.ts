/** Brokers, topics and partitions as an engine describes them. */
import type { NodeId, PartitionIndex, Uuid, DiskFault, HostFault } from "@vitrine/core";

export interface PartitionInfo {
  readonly partition: PartitionIndex;
  /** -1: no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** Eligible leader replicas (KIP-966). */
  readonly elr: readonly NodeId[];
  /** The replicas that a reassignment is adding and removing, if any. Only the embedded engine reports them. */
  readonly adding?: readonly NodeId[];
  readonly removing?: readonly NodeId[];
  /** The replication factor that it would have without a drain. Only the embedded engine reports it. */
  readonly intendedReplication?: number;
  /** Its only replica is being copied, and still satisfies min.insync.replicas. Only the embedded engine reports it. */
  readonly awaitsSecondReplica?: true;
}

export interface TopicInfo {
  readonly topicId: Uuid;
  /** The brokers reported no id. Another process may use another substitute, so it must not be stored. */
  readonly hasSubstituteId?: true;
  readonly name: string;
  readonly internal: boolean;
  /** Ordered by partition number. */
  readonly partitions: readonly PartitionInfo[];
  /** The topic's overrides only; defaults come from DescribeConfigs. */
  readonly config: ReadonlyMap<string, string>;
  /** `min.insync.replicas` in effect: the topic's own, else the cluster's. */
  readonly minInsyncReplicas: number;
  /** `max.message.bytes` in effect: the topic's own, else the broker's. Unknown without DESCRIBE_CONFIGS. */
  readonly maxMessageBytes?: number | undefined;
  /** The same for `message.timestamp.after.max.ms`. */
  readonly timestampAfterMaxMs?: number | undefined;
  /**
   * Each time that partitions were added, newest first, with the wall-clock time at which the leaders have forgotten
   * the producers that last wrote before it. Only the embedded engine reports them.
   */
  readonly growths?: readonly { readonly fromCount: number; readonly producersExpireMs: number }[];
}

export interface BrokerInfo {
  readonly id: NodeId;
  readonly epoch: number;
  readonly host: string;
  readonly kafkaPort: number;
  readonly peerPort: number;
  /** 0 if the broker has no HTTP listener. */
  readonly httpPort: number;
  /** The host of `httpPort`, if it differs from `host`, which is advertised to Kafka clients and may be unreachable. */
  readonly httpHost?: string;
  /** A client listener for Vitrine's own clients, if they must not use `host` and `kafkaPort`. */
  readonly internal?: { readonly host: string; readonly port: number };
  readonly rack: string | null;
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  /** It accepts no new replicas. Only the embedded engine reports it. */
  readonly cordoned?: true;
  /** Absent if the disk is healthy, or if the cluster does not report it. */
  readonly diskFault?: DiskFault;
  /** Absent if its host has no fault, or if the cluster does not report it. */
  readonly fitness?: { readonly faults: readonly HostFault[]; readonly peerAddress: string };
}
