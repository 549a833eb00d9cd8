/**
 * The actions that a partition requests from its broker. All partitions push their effects to one shared list, which
 * the broker drains each turn.
 */
import type { Discard, NodeId, Offset } from "@vitrine/core";
import type { AlterPartitionItem } from "./types.ts";

export type PartitionEffect =
  /** The high watermark advanced. Recheck this partition's parked produce and fetch requests. */
  | { readonly type: "highWatermark"; readonly highWatermark: Offset }
  /**
   * Request an ISR change from the controller, and pass the result to `partition.onAlterPartition(requestId, outcome,
   * now)` exactly once.
   */
  | {
      readonly type: "alterPartition";
      readonly requestId: number;
      readonly item: AlterPartitionItem;
    }
  /**
   * The committed ISR changed, or a proposal began or ended. Recheck parked produce requests and notify the console.
   */
  | {
      readonly type: "isrChanged";
      readonly isr: readonly NodeId[];
      readonly maximalIsr: readonly NodeId[];
      readonly added: readonly NodeId[];
      readonly removed: readonly NodeId[];
    }
  /** The partition has a new role or leader epoch. Fail the old epoch's parked requests with NOT_LEADER_OR_FOLLOWER. */
  | {
      readonly type: "roleChanged";
      readonly role: "leader" | "follower" | "offline";
      readonly leader: NodeId;
      readonly leaderEpoch: number;
    }
  /** A follower truncated its log to `to`, because it diverges from the leader's there. */
  | { readonly type: "truncated"; readonly from: Offset; readonly to: Offset }
  /** That truncation removed records that this replica wrote as leader. Report that to the controller (DW5). */
  | { readonly type: "discarded"; readonly discard: Discard }
  /** A follower discarded its log, which ended below the leader's purged offset (F22). */
  | { readonly type: "outdated"; readonly logEndOffset: Offset; readonly purgedTo: number }
  /** The log start advanced, following the leader or because of a local DeleteRecords. */
  | { readonly type: "logStart"; readonly logStartOffset: Offset }
  /**
   * This replica stopped following, because the leader's log lacks its records from `fromOffset` on, which were
   * or may have been committed. Report that to the controller.
   */
  | { readonly type: "failed"; readonly reason: string; readonly fromOffset: Offset };

/** Receives effects, each with the partition that produced it. A plain array suffices. */
export interface EffectSink<Owner> {
  push(effect: PartitionEffect & { readonly partition: Owner }): unknown;
}
