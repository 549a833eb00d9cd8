/** What a broker knows about one of its own replicas, in any role. It is sent to gateways as JSON. */
import type { NodeId } from "./ids.ts";

export interface ReplicaWriter {
  /** For an HTTP writer, its user or its own name. */
  readonly clientId: string;
  readonly acks: "0" | "1" | "all";
  readonly lastOffset: number;
  readonly ageMs: number;
}

/** A Kafka connection that fetches the replica as a consumer. A fetch does not say whether it belongs to a group. */
export interface ReplicaFetcher {
  readonly clientId: string;
  /** As in the description of a group member. */
  readonly host: string;
  /** The wall-clock time of its first fetch of the topic. */
  readonly sinceMs: number;
  readonly position: number;
}

/** The offsets that a replica's latest truncation removed. */
export interface ReplicaTruncation {
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  readonly ageMs: number;
  /** As in `Discard`, but 0 only if the truncation is known to be harmless, and null if that is unknown. */
  readonly acknowledged: number | null;
  readonly isExact: boolean;
}

export interface ReplicaState {
  readonly partition: number;
  /** The leader and the epoch that this broker knows. Both are outdated on an isolated broker. */
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly isLeader: boolean;
  readonly isr: readonly NodeId[];
  readonly logStart: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
  readonly logEnd: number;
  readonly durableEnd: number | null;
  /** The newest leader epochs of the log, oldest first. Empty if they are unknown. */
  readonly epochs: readonly { readonly epoch: number; readonly startOffset: number }[];
  /** Only on a leader: the log ends of the followers that have fetched in its epoch. */
  readonly followerEnds: readonly { readonly broker: NodeId; readonly logEnd: number }[];
  readonly discarded: ReplicaTruncation | null;
  /** Latest first. Both lists are null if the broker does not report them. */
  readonly writers: readonly ReplicaWriter[] | null;
  readonly fetchers: readonly ReplicaFetcher[] | null;
}
