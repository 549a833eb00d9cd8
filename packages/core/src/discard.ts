/** Records that a former leader truncated, as it stores and reports them, and as the controller records them. */
import type { NodeId } from "./ids.ts";

export type DiscardCause =
  /** The broker lost its leadership while it was running, for example because it was isolated or frozen. */
  | "leader-change"
  /** The broker's process ended before the records were replicated, and a later one truncated them. */
  | "restart"
  /** The new leader was not in sync, so records that were acknowledged with acks=all may be lost as well. */
  | "unclean-election";

/** The part of one truncation that the broker had itself written, in one leader epoch. */
export interface Discard {
  /** The epoch in which the broker wrote the records. */
  readonly leaderEpoch: number;
  readonly fromOffset: number;
  /** Exclusive. */
  readonly toOffset: number;
  /** How many of the records were produced with acks=0 or acks=1, so that their producers rely on them. */
  readonly acknowledged: number;
  /** False if that is an upper bound: some acks are unknown, or the process may have ended before responding. */
  readonly isExact: boolean;
  readonly cause: DiscardCause;
  /** The leader whose log lacks the records. */
  readonly newLeaderId: NodeId;
}

export interface RecordedDiscard extends Discard {
  /** The former leader. */
  readonly brokerId: NodeId;
  readonly timeMs: number;
  /** The offset of the metadata record that added it, by which a reader of the image tells that it is new. */
  readonly metadataOffset: number;
  /** Present if it stands for this many old discards. Its range spans theirs, and its count is their sum. */
  readonly mergedCount?: number;
}
