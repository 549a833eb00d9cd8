/** What a broker reports about itself to the live views. */
import type { NodeId, Uuid } from "./ids.ts";

/** A replica's offsets as its leader knows them; -1 before its first fetch in this leader epoch. */
export interface ReplicaPositions {
  readonly node: NodeId;
  readonly logEnd: number;
  /** The end offset of the records on its disk. */
  readonly durableEnd: number;
}

/** A partition that this node leads. */
export interface PartitionPositions {
  readonly topic: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly logStart: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  /** All replicas, the leader's own log included. */
  readonly replicas: readonly ReplicaPositions[];
  readonly sizeBytes: number;
  /** The largest record timestamp. Negative or absent if there is none. */
  readonly maxTimestampMs?: number;
  /** Bytes appended here since the process began; rates are derived from it. */
  readonly bytesIn: number;
  /** Likewise for records, without transaction markers. */
  readonly recordsIn: number;
}

/** An idempotent producer's state in a partition. Fields are -1 if only a transaction marker is known. */
export interface ProducerReport {
  readonly producerId: number;
  readonly epoch: number;
  readonly lastSequence: number;
  readonly lastOffset: number;
  readonly lastTimestampMs: number;
}

/** One connection's fetches of a topic. */
export interface FetcherReport {
  readonly id: string;
  readonly topicId: string;
  readonly clientId: string;
  /** As in the description of a group member. */
  readonly host: string;
  /** The wall-clock time of the first fetch. */
  readonly sinceMs: number;
  /** The lowest fetch offset, by partition. */
  readonly starts: ReadonlyMap<number, number>;
  readonly isFetching: boolean;
}

/** What one client has appended to the partitions of a topic that this node leads. */
export interface WriterReport {
  /** Unique until the process restarts. */
  readonly id: number;
  readonly topic: string;
  /** Null for the sum of the clients beyond the tracking limit. */
  readonly clientId: string | null;
  /** Empty for the cluster's own processes. */
  readonly user: string;
  /** The origin or User-Agent of an anonymous HTTP writer; otherwise empty. */
  readonly agent: string;
  /** Its latest timestamp that looks like seconds, until it has been corrected. */
  readonly secondsTimestamp?: number | null;
  readonly records: number;
}

/** The active controller's view of another voter or observer. */
export interface QuorumPeer {
  readonly node: NodeId;
  readonly voter: boolean;
  readonly logEnd: number;
  /** Milliseconds since its last fetch. */
  readonly fetchAgeMs: number | null;
}

/** This node's part in the metadata quorum. */
export interface QuorumReport {
  readonly node: NodeId;
  readonly role: "leader" | "follower" | "candidate" | "prospective" | "unattached" | "resigned" | "observer";
  readonly voter: boolean;
  readonly epoch: number;
  /** -1 if it has not voted in this epoch. */
  readonly votedFor: NodeId;
  readonly leader: NodeId;
  readonly logEnd: number;
  readonly durableEnd: number;
  readonly highWatermark: number;
  /** -1: none. */
  readonly snapshotEnd: number;
  /** Empty unless it leads. */
  readonly peers: readonly QuorumPeer[];
}

/** Covers the partitions of a topic that this broker leads. Every replica compacts its own log. */
export interface CompactionReport {
  readonly topic: string;
  readonly partitions: number;
  /** Already compacted. */
  readonly cleanBytes: number;
  /** Closed segments that the next compaction will process. */
  readonly dirtyBytes: number;
  /** `min.cleanable.dirty.ratio`: the dirty ratio above which compaction starts. */
  readonly dueRatio: number;
  /** Bytes reclaimed since the process started. */
  readonly wonBytes: number;
  /** The wall-clock end time of the last compaction; null if none has run since the process started. */
  readonly lastRunMs: number | null;
  /** Partitions that cannot be compacted, because a batch is damaged or cannot be decompressed. */
  readonly uncleanable: number;
  /** The brokers for whose replicas expired tombstones or transaction markers are kept. */
  readonly heldFor: readonly number[];
}

/** An open connection to a listener, or a closed one that was rejected. */
export interface ConnectedClient {
  /** Unique within the process: `client-17`. */
  readonly connectionId: string;
  /** `127.0.0.1:51234`. */
  readonly remote: string;
  /** From the last request; null before the first request, or if the client has none. */
  readonly clientId: string | null;
  /** From ApiVersions v3+ (KIP-511): `apache-kafka-java`, `librdkafka`. null if the client does not send it. */
  readonly softwareName: string | null;
  readonly softwareVersion: string | null;
  /** Wall clock, milliseconds since 1970. */
  readonly connectedSinceMs: number;
  /** Wall clock; null before the first request. */
  readonly lastRequestMs: number | null;
  readonly requests: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** `User:ANONYMOUS` without authentication. */
  readonly principal: string;
  /** Kafka's name of the last request, as `Fetch`. */
  readonly lastApi: string | null;
  readonly lastApiVersion: number | null;
  /** Why the last request or the connection was rejected; null if nothing was. */
  readonly refusal: string | null;
  /** The number of rejections with this host, client ID and reason. */
  readonly refusals: number;
  /** Wall clock; null while connected. Only rejected connections are retained after they close. */
  readonly closedMs: number | null;
}

/** One metric series of one client, over its latest reports. */
export interface PushedSeries {
  readonly metric: string;
  /** `partition=0,topic=orders`; empty without any. */
  readonly attributes: string;
  readonly kind: "sum" | "gauge";
  /** For a sum, the total since its first report to this broker. For a gauge, the last value. */
  readonly total: number;
  /** Oldest first: a sum's rate per second, or a gauge's value. */
  readonly points: readonly number[];
}

export interface PushingClient {
  readonly instanceId: Uuid;
  readonly clientId: string;
  /** Address without port. */
  readonly host: string;
  /** The address and port of the connection that sent the last report. */
  readonly remote: string;
  /** Wall clock. */
  readonly pushedAtMs: number;
  readonly series: readonly PushedSeries[];
}
