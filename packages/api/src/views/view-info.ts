import type { ProducerFields } from "./client-rows.ts";
import type { ReplicaDamage } from "../rest/damage.ts";
import type { Compaction } from "../rest/topics.ts";
import type { HealthStatus } from "../health/cluster-health.ts";

/** `info` of the views `cluster`, `quorum` and `events`. */
export interface ClusterInfo {
  readonly cluster_id: string;
  /** The display name, if set. */
  readonly name: string | null;
  /** One of CLUSTER_COLOURS, if set. */
  readonly colour: string | null;
  /** Version of Vitrine. */
  readonly version: string;
  readonly verdict: HealthStatus;
  /** The active controller, or -1 if unknown. */
  readonly controller: number;
  readonly quorum: {
    readonly leader: number;
    /** Epoch of the metadata log. */
    readonly epoch: number;
    readonly voters: readonly number[];
    readonly has: boolean;
  };
  readonly counts: {
    readonly brokers: number;
    readonly brokers_online: number;
    readonly topics: number;
    readonly partitions: number;
    readonly urp: number;
    readonly offline: number;
    readonly below_min_isr: number;
  };
  /** Only in historical views: the quorum at that time is unknown, and the rest is the last recorded state. */
  readonly health_unknown?: true;
  /** Whether this node offers process control. */
  readonly process_control: boolean;
  /** The part of each node's counts that is in hidden topics. */
  readonly internal_load?: readonly Readonly<Record<"id" | "leaders" | "replicas" | "urp", number>>[];
}

/** `info` of `topic:NAME`. */
export interface TopicViewInfo {
  readonly topic: string;
  readonly topic_id: string;
  readonly internal: boolean;
  readonly min_isr: number;
  /** Replicas by partition, preferred leader first. */
  readonly replicas: Readonly<Record<string, readonly number[]>>;
  /** Null if the topic is not compacted, or no broker has checked it yet. */
  readonly compaction: Compaction | null;
  /** Present while a running broker has a damaged replica. */
  readonly damage?: readonly ReplicaDamage[];
}

/** `info` of `partition:NAME/N`. */
export interface PartitionViewInfo extends TopicViewInfo {
  /** At most PRODUCERS_SHOWN idempotent producers from the leader's producer state, most recent first. */
  readonly producers: readonly ProducerFields[];
}
