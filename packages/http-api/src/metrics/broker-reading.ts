/** What a broker reports for one scrape of /metrics. */
import type { PushingClient, DiskFault } from "@vitrine/core";
import type { HistogramReading } from "./read-histogram.ts";

/** Counters since process start. */
export interface BrokerTraffic {
  readonly recordsIn: number;
  readonly bytesIn: number;
  readonly recordsOut: number;
  readonly bytesOut: number;
}

/** A partition that the broker leads. */
export interface LedPartition {
  readonly isr: number;
  readonly replicas: number;
  readonly minIsr: number;
  /** Lag in offsets by follower. Followers that have not fetched in this leader epoch are omitted. */
  readonly lag: ReadonlyMap<number, number>;
}

export interface BrokerReading {
  readonly total: BrokerTraffic;
  /** Bytes that followers fetched. */
  readonly replicationBytesOut: number;
  /** Records that were re-encoded on produce instead of being stored as sent. */
  readonly decodedRecords: number;
  readonly byTopic: ReadonlyMap<string, BrokerTraffic>;
  /** Request counts by API name. */
  readonly requests: ReadonlyMap<string, number>;
  readonly connections: number;
  /** Connections refused for lack of file descriptors, by the kind of listener. */
  readonly refusedConnections?: Readonly<Record<string, number>>;
  /** One for each TLS listener. */
  readonly certificates?: readonly { readonly listener: string; readonly expiresMs: number }[];
  readonly repair: {
    readonly replicas: readonly { readonly state: "repairing" | "no-copy" }[];
    readonly damagedOffsets: number;
    readonly repairedOffsets: number;
    readonly lostOffsets: number;
  };
  /** Records that this broker wrote as leader and later truncated. */
  readonly discarded: { readonly records: number; readonly acknowledgedRecords: number };
  readonly scrub: { readonly bytes: number; readonly passes: number; readonly completedMs: number | null };
  readonly disk: {
    readonly online: boolean;
    readonly fault: DiskFault | null;
    readonly faults: number;
    readonly usedBytes: number;
    readonly freeBytes: number;
    readonly uncommittedBytes: number;
    readonly uncommittedBytesMax: number;
    readonly commits: number;
    readonly committedBytes: number;
    /** Durations of recent commits. */
    readonly commitMs: { readonly p50: number; readonly p99: number; readonly max: number };
  };
  readonly led: readonly LedPartition[];
  /** Write latency by stage. */
  readonly writeStages: ReadonlyMap<string, HistogramReading>;
  /** Metrics pushed by clients (KIP-714). */
  readonly pushing?: readonly PushingClient[];
  readonly safeguards?: {
    readonly strayLogs: number;
    readonly strayBytes: number;
    readonly isRecoveringMetadata: boolean;
    readonly metadataRepairs: number;
    readonly clockJumpMs: number;
    readonly producers: { readonly ids: number; readonly idsMax: number; readonly forgotten: number };
  };
  readonly recentBatchesBytes: number;
  readonly faultRules?: number;
  /** Log cleaner metrics, named as in Kafka. */
  readonly cleaner: {
    readonly maxDirtyPercent: number;
    readonly recopyPercent: number;
    readonly bufferUtilizationPercent: number;
    readonly cleanTimeMs: number;
    readonly uncleanablePartitions: number;
    readonly heldPartitions: number;
    readonly sinceLastScanMs: number;
    readonly compactions: number;
  };
  /** Null if the process does not take part in the quorum. */
  readonly quorum: {
    readonly role: string;
    readonly epoch: number;
    readonly leader: number;
    readonly logEnd: number;
    readonly highWatermark: number;
  } | null;
}
