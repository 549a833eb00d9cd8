/**
 * A partition's ISR on its leader: the set that the controller has committed, and at most one proposal in flight.
 *
 *   committed --propose--> pending --ok / newer metadata--> committed'
 *                             |  definite rejection ----------> committed (rolled back)
 *                             |  no response, NOT_CONTROLLER -> pending, retried with the same partition epoch
 *                             `- stale epoch error -----------> pending, waits for metadata
 *
 * While a proposal is in flight, the high watermark uses the maximal ISR: every replica that may be in the ISR,
 * whatever the outcome. A proposal is rolled back only on a definite rejection, because after a stale epoch error an
 * earlier attempt may have been applied. Sources: KIP-497, Partition.scala.
 */
import { type NodeId, invariant } from "@vitrine/core";
import type { AlterPartitionOutcome } from "../types.ts";

export interface PendingIsr {
  readonly requestId: number;
  readonly isr: readonly NodeId[];
  readonly change: "expand" | "shrink" | "recover";
  /** When to retry; null while waiting for a response or for metadata. */
  retryAtMs: number | null;
  attempts: number;
}

/** The effect of an AlterPartition response on the ISR. */
export type ProposalResult = "committed" | "rolled-back" | "retry" | "await-metadata" | "ignored";

export class IsrState {
  committed: readonly NodeId[];
  partitionEpoch: number;
  /** 1 until the controller knows that an unclean leader has recovered. */
  recoveryState: number;
  pending: PendingIsr | null = null;

  constructor(committed: readonly NodeId[], partitionEpoch: number, recoveryState: number) {
    this.committed = committed;
    this.partitionEpoch = partitionEpoch;
    this.recoveryState = recoveryState;
  }

  /** The union of the committed and the proposed ISR. */
  get maximal(): readonly NodeId[] {
    if (!this.pending || this.pending.change === "shrink") return this.committed;
    return this.pending.isr;
  }

  propose(requestId: number, isr: readonly NodeId[], change: PendingIsr["change"]): PendingIsr {
    invariant(this.pending === null, "only one AlterPartition request may be in flight");
    this.pending = { requestId, isr, change, retryAtMs: null, attempts: 1 };
    return this.pending;
  }

  /** Metadata with a newer partition epoch overrides the ISR and any proposal. Returns whether it was applied. */
  applyMetadata(isr: readonly NodeId[], partitionEpoch: number, recoveryState: number): boolean {
    if (partitionEpoch <= this.partitionEpoch) return false;
    this.committed = isr;
    this.partitionEpoch = partitionEpoch;
    this.recoveryState = recoveryState;
    this.pending = null;
    return true;
  }

  onResponse(
    requestId: number,
    outcome: AlterPartitionOutcome,
    leaderEpoch: number,
    nowMs: number,
    retryMs: number,
  ): ProposalResult {
    const pending = this.pending;
    if (!pending || pending.requestId !== requestId) return "ignored";
    if (outcome.ok) {
      if (outcome.leaderEpoch !== leaderEpoch || outcome.partitionEpoch < this.partitionEpoch) return "await-metadata";
      this.committed = outcome.isr;
      this.partitionEpoch = outcome.partitionEpoch;
      this.recoveryState = outcome.leaderRecoveryState;
      this.pending = null;
      return "committed";
    }
    switch (outcome.error) {
      case "INELIGIBLE_REPLICA":
      case "OPERATION_NOT_ATTEMPTED":
        this.pending = null;
        return "rolled-back";
      case "FENCED_LEADER_EPOCH":
      case "INVALID_UPDATE_VERSION":
      case "INVALID_REQUEST":
      case "UNKNOWN_TOPIC_OR_PARTITION":
      case "UNKNOWN_TOPIC_ID":
      case "NEW_LEADER_ELECTED":
        return "await-metadata";
      default:
        // Back off up to 32-fold. Without a quorum, every partition would otherwise retry twenty times a second.
        pending.retryAtMs = nowMs + retryMs * 2 ** Math.min(pending.attempts - 1, 5);
        return "retry";
    }
  }
}
