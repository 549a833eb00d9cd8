/**
 * The interfaces between the live endpoints (WebSocket, SSE) and their data source, and what a broker must report.
 * `LiveCluster` implements `LiveSource` on brokers and on the gateway. A broker fills it from `NodePositions`, and the
 * gateway from all brokers' `node` views.
 */
import type { GroupState, LiveTables, RepairEvent, ReplicaDamage, ViewSpec } from "@vitrine/api";
import type {
  NodeId,
  PartitionPositions,
  ProducerReport,
  QuorumReport,
  CompactionReport,
  ConnectedClient,
  PushingClient,
} from "@vitrine/core";
import type { PastCluster } from "@vitrine/engine";
import type { KeptMinutes } from "./charts/kept-minutes.ts";
import type { EventRing } from "./events/event-ring.ts";
import type { StageSums } from "./nodes/recent-writes.ts";

export interface LiveSource {
  readonly tables: LiveTables;
  readonly events: EventRing;
  /** Milliseconds since each node was last heard of: what a page shows as the age of its data. */
  ages(): ReadonlyMap<NodeId, number>;
  /** Brings the tables up to date with what was marked since the last call; called before rows are read, at most 20 times a second. */
  refresh(): void;
  /** Somebody looks at a view, for what is worth its work only then; returns the way to stop. */
  watch?(view: ViewSpec): () => void;
  /** Resolves when what is asked of others for a watched view has come, or will not. Never rejects. */
  gathered?(view: ViewSpec): Promise<void>;
  /** Called after events were added to the ring, so that they go out at once. */
  onEvents(listener: () => void): () => void;
  /** The broker this process is; null in the gateway. The `node` view holds its rows. */
  readonly selfId: NodeId | null;
  readonly clusterId: string;
  /** What charts of an hour and a day are made of. */
  readonly minutes?: KeptMinutes | null;
  /** The same views of a moment that has passed; it stands still. */
  past?(past: PastCluster): LiveSource;
}

/** How the process is. Counters run since its start; null where it cannot be known. */
export interface NodeMetrics {
  readonly pid: number;
  /** Wall clock of its start. */
  readonly upSinceMs: number;
  readonly rss: number;
  /** Percent of one core over the last second. */
  readonly cpuPercent: number;
  readonly connections: number;
  readonly diskUsed: number | null;
  readonly diskFree: number | null;
  /** Bytes appended and not yet committed to disk. */
  readonly uncommittedBytes: number;
  /** "fsync", or what was chosen instead. */
  readonly durability: string;
  readonly commitMs: number | null;
  /** Stages of the writes that were followed (W1 to W3 of packages/broker). */
  readonly writeStages: StageSums;
  /** Records and bytes served to readers since the start; replication between brokers not counted. */
  readonly recordsOut: number;
  readonly bytesOut: number;
}

export type ClientReport = Omit<ConnectedClient, "lastApiVersion" | "refusals">;

/** A group that this node coordinates. */
export interface CoordinatedGroup {
  readonly groupId: string;
  /** Of `__consumer_offsets`, and its leader epoch. */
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

/** What happened to a group that this node coordinates. */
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

/** The groups that a node coordinates; `broker.groups` is one. */
export interface NodeGroups {
  /** Ids that changed since the last call, those of groups gone included. */
  takeChanged(): ReadonlySet<string>;
  /** null when it is not coordinated here (any more), or does not exist. */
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

/** What a broker knows of itself. Every method is called on a tick, so it reads what is at hand and waits for nothing. */
export interface NodePositions {
  /** Every partition that this node leads. */
  partitions(): Iterable<PartitionPositions>;
  /** Those whose positions changed since the last call. */
  drainDirty(): Iterable<PartitionPositions>;
  node(): NodeMetrics;
  /** null where this process takes no part in the quorum. */
  quorum(): QuorumReport | null;
  /** Whoever is connected to Kafka's port, and who was refused lately. */
  clients(): readonly ClientReport[];
  /** Whoever pushes metrics of its own. */
  clientMetrics?(): readonly PushingClient[];
  /** Topics that are compacted and of which it leads a partition. */
  compactions?(): readonly CompactionReport[];
  /** Producers of a partition that this node leads, the newest batch first, at most `limit`; null where it leads it no more. */
  producers(topic: string, partition: number, limit: number): readonly ProducerReport[] | null;
  /** Absent where the node is no broker. */
  readonly groups?: NodeGroups;
  readonly repairs?: NodeRepairs;
}
