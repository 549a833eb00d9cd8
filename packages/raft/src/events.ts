/** The inputs (events) and outputs (effects) of the state machine. */
import type { ErrorName, NodeId, Offset, DiskFault } from "@vitrine/core";
import type { Batch, Ticket } from "@vitrine/storage/log";
import type { RaftRequest, RaftResponse } from "./messages.ts";

/** Why a request that raft sent has no response. */
export type SendFailure = "refused" | "disconnected" | "timeout" | "not-sent";

/** The health of this node's disk (R50 to R52). */
export interface RaftDisk {
  readonly fault: DiskFault | null;
  /** The disk has a fault, is recovering from one, or is short of space. */
  readonly avoidsLeadership: boolean;
  /** How long a healthy successor must be available before a leader with a fault resigns. */
  readonly confirmMs: number;
}

export type RaftEvent =
  /**
   * A request from another node. `replyTo` is opaque to raft and is returned once in a `reply` effect, possibly much
   * later.
   */
  | { readonly type: "request"; readonly replyTo: unknown; readonly request: RaftRequest }
  /** The response to a `send` effect. It is ignored unless the request with this id is still in flight. */
  | { readonly type: "response"; readonly from: NodeId; readonly requestId: number; readonly response: RaftResponse }
  | { readonly type: "requestFailed"; readonly to: NodeId; readonly requestId: number; readonly reason: SendFailure }
  /** The log's durable end offset advanced, or the quorum state was persisted. */
  | { readonly type: "committed" }
  | { readonly type: "disk"; readonly disk: RaftDisk }
  /** Whether this node's host is fit to lead (R53). */
  | { readonly type: "fitness"; readonly isFit: boolean }
  /** Fail-stop (T10): the state machine gives up leadership and produces no further output. The process must exit. */
  | { readonly type: "storeFailed" }
  /** The result of `readCold` on the metadata log, with an id from `config.nextReadId`. Other ids are ignored. */
  | { readonly type: "read"; readonly id: number; readonly batches: readonly Batch[] }
  | { readonly type: "readFailed"; readonly id: number; readonly error: ErrorName }
  /**
   * A connection attempt was refused, so the process is gone. If it was the leader, it no longer counts as alive (R21).
   */
  | { readonly type: "peerRefused"; readonly nodeId: NodeId }
  | { readonly type: "peerConnected"; readonly nodeId: NodeId }
  /** Time has reached `nextDeadlineMs()`; harmless at any other time. */
  | { readonly type: "tick" };

/**
 * The disk gate (T5): the effect may be released once `store.committedTicket >= gate`, or immediately if the gate is 0.
 * An effect that depends on the current turn's writes is gated on that turn's write batch. If the store fails, gated
 * effects are never released.
 */
export type Gate = Ticket;

export type RaftEffect =
  | {
      readonly type: "send";
      readonly to: NodeId;
      readonly requestId: number;
      readonly request: RaftRequest;
      /** How long the driver should wait before it reports `requestFailed` with "timeout". */
      readonly timeoutMs: number;
      readonly gate: Gate;
    }
  | { readonly type: "reply"; readonly replyTo: unknown; readonly response: RaftResponse; readonly gate: Gate }
  /** The known leader or epoch changed. `leaderId` is -1 if no leader is known. */
  | { readonly type: "leaderChanged"; readonly epoch: number; readonly leaderId: NodeId }
  /** This node won the election and accepts proposals. Records below `epochStartOffset` may still be uncommitted. */
  | { readonly type: "becameLeader"; readonly epoch: number; readonly epochStartOffset: Offset }
  /**
   * The high watermark passed `epochStartOffset`, so all records of earlier epochs are committed. The controller may
   * activate only after this, and after it has applied the log up to that offset (KAFKA-15345).
   */
  | { readonly type: "leaderReady"; readonly epoch: number; readonly epochStartOffset: Offset }
  /** This node no longer leads that epoch. Uncommitted proposals may or may not survive. */
  | { readonly type: "lostLeadership"; readonly epoch: number }
  | { readonly type: "highWatermarkAdvanced"; readonly offset: Offset }
  /**
   * The log was emptied and now starts at `endOffset`, so the driver must load `store.latestSnapshot()`. Never emitted
   * on a leader (KAFKA-12958).
   */
  | { readonly type: "snapshotInstalled"; readonly endOffset: Offset; readonly epoch: number }
  /** This node follows a leader although one of them could not provide the last batch for a comparison (R68). */
  | { readonly type: "comparisonSkipped"; readonly endOffset: Offset }
  /** Uncommitted records at and above `offset` were removed. */
  | { readonly type: "truncated"; readonly offset: Offset };
