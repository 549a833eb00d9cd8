/**
 * The interfaces between the live endpoints (WebSocket, SSE) and their data source, and what a broker must report.
 * `LiveCluster` implements `LiveSource` on brokers and on the gateway. A broker fills it from `NodePositions`, and the
 * gateway from all brokers' `node` views.
 */
import type { GroupState, LiveTables, ProblemList, RepairEvent, ReplicaDamage, ViewSpec } from "@vitrine/api";
import type {
  FetcherReport,
  NodeId,
  PartitionPositions,
  ProducerReport,
  QuorumReport,
  CompactionReport,
  ConnectedClient,
  PushingClient,
  WriterReport,
} from "@vitrine/core";
import type { PastCluster, Visibility } from "@vitrine/kafka-client/engine";
import type { GroupTimes } from "@vitrine/operations";
import type { MetricHistory } from "./charts/metric-history.ts";
import type { GroupHealth, MeasuredGroup } from "./groups/measured-group.ts";
import type { EventRing } from "./events/event-ring.ts";
import type { GroupRead } from "./groups/group-reads.ts";
import type { GroupTracker } from "./groups/group-tracker.ts";
import type { StageSums } from "./nodes/recent-writes.ts";

export interface LiveSource {
  readonly tables: LiveTables;
  readonly events: EventRing;
  /** Milliseconds since the last contact with each node, which the console shows as the age of its data. */
  ages(): ReadonlyMap<NodeId, number>;
  /** Applies pending changes to the tables. Called before rows are read, at most 20 times per second. */
  refresh(): void;
  /** Registers a viewer, because some rows are computed only on demand. Returns a function that removes it. */
  watch?(view: ViewSpec): () => void;
  /** Resolves when a watched view's requests to other brokers have completed or failed. Never rejects. */
  gathered?(view: ViewSpec): Promise<void>;
  /** A group's progress in each topic, as of its row. */
  groupReads?(group: string): readonly GroupRead[];
  /** Every group as its coordinator last reported it, without waiting for the group's row. */
  trackedGroups?(): Pick<GroupTracker, "groups" | "assignedMs">;
  /** What the groups' rows have read at their offsets, to tell records from transaction markers. */
  readonly groupTimes?: GroupTimes;
  /** Calls the listener after events are added to the ring. */
  onEvents(listener: () => void): () => void;
  /**
   * Calls the listener when rows have changed or `refresh` has work, so that readers need not poll. With `isSecond`,
   * the update of each second is complete. Otherwise the listener must not read the tables before it returns.
   */
  onChange(listener: (isSecond: boolean) => void): () => void;
  /** The local broker, whose rows the `node` view has. Null in the gateway. */
  readonly selfId: NodeId | null;
  readonly clusterId: string;
  /** The data for hourly and daily charts. */
  readonly minutes?: MetricHistory | null;
  /** Returns a static source for a past point in time. */
  past?(past: PastCluster): LiveSource;
}

/** Computes the view `problems`. It also needs the state of services, so the server supplies it. */
export interface ProblemSource {
  /** Undefined while the rules are not being evaluated. */
  healthOf(group: MeasuredGroup): GroupHealth | undefined;
  /** Evaluates the rules now, if they are in use. */
  refresh(): void;
  /** Called after each update of the cluster's summary, before a viewer can read it. */
  followHealth(): void;
  second(): void;
  watch(): () => void;
  gathered(): Promise<void>;
}

/** The tables' info `problems`. Each viewer has its own list, with the table version at which that last changed. */
export interface PublishedProblems {
  readonly round: number;
  shownTo(viewer: Visibility | undefined): { readonly list: ProblemList; readonly version: number };
}

/** Process metrics. Counters are totals since its start, and null means unknown. */
export interface NodeMetrics {
  readonly pid: number;
  /** The wall-clock start time. */
  readonly upSinceMs: number;
  readonly rss: number;
  /** Percent of one core over the last second. */
  readonly cpuPercent: number;
  readonly connections: number;
  readonly diskUsed: number | null;
  readonly diskFree: number | null;
  readonly certificateExpiryMs?: number | null;
  readonly hasRejectedCertificate?: boolean;
  readonly strayLogs?: number;
  readonly supersedingVoters?: readonly number[];
  readonly faultRules?: number;
  readonly forgottenProducers?: number;
  readonly untrackedFetches?: number;
  readonly refusedConnections?: number;
  /** Infinity if it is unknown. */
  readonly openFilesMax?: number;
  /** Bytes appended and not yet committed to disk. */
  readonly uncommittedBytes: number;
  /** The durability mode, such as "fsync". */
  readonly durability: string;
  readonly commitMs: number | null;
  /** Stage timings of the sampled writes (W1 to W3 in packages/broker). */
  readonly writeStages: StageSums;
  /** Records and bytes served to consumers, excluding replication. */
  readonly recordsOut: number;
  readonly bytesOut: number;
}

export type ClientReport = Omit<ConnectedClient, "lastApiVersion" | "refusals">;

/** A group that this node coordinates. */
export interface CoordinatedGroup {
  readonly groupId: string;
  /** The group's `__consumer_offsets` partition, and its leader epoch. */
  readonly coordinatorPartition: number;
  readonly coordinatorEpoch: number;
  readonly type: "classic" | "consumer";
  readonly protocolType: string;
  readonly protocolName: string | null;
  readonly state: GroupState;
  /** Wall clock. */
  readonly stateSinceMs: number | null;
  readonly generation: number;
  readonly leaderId: string | null;
  readonly members: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly clientId: string;
    readonly clientHost: string;
    readonly sessionTimeoutMs: number;
    readonly rebalanceTimeoutMs: number;
    readonly protocols: readonly string[];
    /** Bytes of the embedded consumer protocol. */
    readonly subscription: Uint8Array;
    readonly assignment: Uint8Array;
    readonly target: Uint8Array;
  }[];
  readonly offsets: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
    readonly metadata: string;
    readonly commitTimestampMs: number;
  }[];
}

/** A change to a group that this node coordinates. */
export type GroupNotice =
  | {
      readonly type: "stateChanged";
      readonly groupId: string;
      readonly from: GroupState;
      readonly to: GroupState;
      readonly generation: number;
      readonly memberCount: number;
      readonly reason: string;
    }
  | {
      readonly type: "memberJoined";
      readonly groupId: string;
      readonly memberId: string;
      readonly clientId: string;
      readonly reason: string;
    }
  | { readonly type: "memberLeft"; readonly groupId: string; readonly memberId: string; readonly reason: string }
  | { readonly type: "groupDeleted"; readonly groupId: string; readonly reason: string }
  | { readonly type: "loaded" | "unloaded"; readonly groupIds: readonly string[] };

/** The groups that a node coordinates. `broker.groups` implements it. */
export interface NodeGroups {
  /** Ids of the groups changed or removed since the last call. */
  takeChanged(): ReadonlySet<string>;
  /** Returns null if the group does not exist on this coordinator. */
  describe(groupId: string): CoordinatedGroup | null;
  ids(): Iterable<string>;
  /** Partitions of `__consumer_offsets` that it coordinates and has loaded. */
  loaded(): Iterable<{ readonly partition: number; readonly epoch: number }>;
  onEvent(listener: (event: GroupNotice) => void): () => void;
}

export interface DamagedOffsets {
  readonly topic: string;
  readonly partition: number;
  readonly ranges: readonly { readonly from: number; readonly upTo: number }[];
}

/** A broker's damaged replicas; `broker.repairs` implements it. */
export interface NodeRepairs {
  status(): readonly (DamagedOffsets & {
    readonly state: ReplicaDamage["state"];
    readonly unavailable: readonly NodeId[];
  })[];
  readonly events: {
    listen(listener: (event: DamagedOffsets & { readonly type: RepairEvent["change"] }) => void): unknown;
  };
}

/** A broker's local state. The methods are called on every tick, so they must not block. */
export interface NodePositions {
  /** Every partition that this node leads. */
  partitions(): Iterable<PartitionPositions>;
  /** The led partitions whose positions changed since the last call. */
  drainDirty(): Iterable<PartitionPositions>;
  node(): NodeMetrics;
  /** Null if this process does not take part in the quorum. */
  quorum(): QuorumReport | null;
  /** Connected Kafka clients, and recently rejected ones. */
  clients(): readonly ClientReport[];
  /** Clients that push their own metrics (KIP-714). */
  clientMetrics?(): readonly PushingClient[];
  /** The clients that have recently written to this node. */
  writers?(): readonly WriterReport[];
  fetchers?(): readonly FetcherReport[];
  /** Compacted topics with a partition that this node leads. */
  compactions?(): readonly CompactionReport[];
  /** A partition's most recent producers, newest first. Null if this node is not its leader. */
  producers(topic: string, partition: number, limit: number): readonly ProducerReport[] | null;
  /** Absent on a dedicated controller. */
  readonly groups?: NodeGroups;
  readonly repairs?: NodeRepairs;
}
