import type { ProducerFields } from "./client-rows.ts";
import type { DiscardedWrites, ReplicaDamage } from "../rest/damage.ts";
import type { Compaction } from "../rest/topics.ts";
import type { HealthStatus } from "../health/cluster-health.ts";
import type { NodeState } from "./views.ts";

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
    /** False only if the quorum is known to be lost. */
    readonly has: boolean;
    /** An attached cluster has not confirmed its quorum, so the other fields are the last known. */
    readonly unknown?: true;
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
  /** The latest since this process started. Null on an attached cluster, and without DESCRIBE on the cluster. */
  readonly failover?: Failover | null;
}

/** A broker's failure or shutdown, and what became of the partitions that it led. */
export interface Failover {
  readonly broker: number;
  readonly state: Exclude<NodeState, "online" | "starting">;
  readonly since: number;
  /** The broker is online again, or was removed. */
  readonly ended: boolean;
  /** Without the partitions of hidden topics. */
  readonly user: FailoverLeaders;
  readonly all: FailoverLeaders;
  /** The number of topics for which the controller has recorded a certain or possible loss since then. */
  readonly loss_topics: number;
}

export interface FailoverLeaders {
  readonly moved: number;
  readonly not_moved: number;
  /** From the supervisor's report until this process learned of the last move. Null if the moves were known first. */
  readonly took_ms: number | null;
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
  /** Every range of the problem `writes-discarded`, by partition, then oldest first. Present until its dismissal. */
  readonly discarded?: readonly DiscardedWrites[];
}

/** `info` of `partition:NAME/N`. */
export interface PartitionViewInfo extends TopicViewInfo {
  /** At most PRODUCERS_SHOWN idempotent producers from the leader's producer state, most recent first. */
  readonly producers: readonly ProducerFields[];
}
