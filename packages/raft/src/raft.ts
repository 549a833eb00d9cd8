/**
 * KRaft as a state machine (KIP-595, KIP-630, KIP-996). It takes events and the current time and returns effects; it
 * uses no clock, timer, socket or promise. The log and the quorum state are stored through the log interface, and an
 * effect that depends on the disk carries a gate. See quorum-state.ts for the states.
 *
 * The driver calls `step` for every event and `propose` for records. It calls `drainEffects` once at the end of the
 * turn, before or after it submits the store's writes, and sends a tick at `nextDeadlineMs`.
 */
import { type ErrorName, invariant, type NodeId, Offset, type Uuid } from "@vitrine/core";
import type { Batch, LogStore, PartitionLog } from "@vitrine/storage/log";
import type { RaftConfig } from "./config.ts";
import { deadlineOf } from "./deadline.ts";
import { dispatch, tick } from "./dispatch.ts";
import type { RaftEffect, RaftEvent } from "./events.ts";
import { completeParkedFetches } from "./fetch-service.ts";
import { advanceHighWatermark, checkBatch, quorumLostAtMs, resign } from "./leader.ts";
import type { QuorumState } from "./quorum-state.ts";
import { RaftCore } from "./raft-core.ts";
import { discardFrom } from "./recovery.ts";
import { moveLogStart } from "./snapshots.ts";

export type RaftRole = QuorumState["role"];

export type ProposeResult =
  | { readonly ok: true; readonly firstOffset: Offset; readonly lastOffset: Offset; readonly epoch: number }
  | { readonly ok: false; readonly error: ErrorName };

/** This node's view of the quorum. */
export interface RaftView {
  readonly role: RaftRole;
  readonly isVoter: boolean;
  readonly epoch: number;
  /** -1: none known. */
  readonly leaderId: NodeId;
  /** This node's vote in this epoch; -1: none. */
  readonly votedId: NodeId;
  readonly votedDirectoryId: Uuid;
  readonly highWatermark: Offset;
  /** The last known high watermark of the current leader; null if unknown. */
  readonly leaderHighWatermark: number | null;
  /** Offset of the LeaderChange record while leading, else null. */
  readonly epochStartOffset: Offset | null;
}

/** One replica of the metadata log as the leader sees it, for DescribeQuorum and the console. */
export interface ReplicaState {
  readonly nodeId: NodeId;
  readonly isVoter: boolean;
  /** -1: has not fetched in this epoch. */
  readonly logEndOffset: number;
  /** The offset that counts toward the high watermark: a voter's fetch offset, or this node's durable end. */
  readonly durableEndOffset: number;
  /** Monotonic; -1: never. */
  readonly lastFetchMs: number;
  /** When it was last caught up, in monotonic time; -1: never. */
  readonly lastCaughtUpMs: number;
}

export class Raft {
  readonly #core: RaftCore;
  #nowMs: number;

  /** Restores the state from the store. All times in this package are monotonic. */
  constructor(config: RaftConfig, store: LogStore, log: PartitionLog, nowMs: number) {
    invariant(config.voters.length > 0, "a quorum needs at least one voter");
    this.#nowMs = nowMs;
    this.#core = new RaftCore(config, store, log, initialState(config, store, nowMs));
    this.#core.announce();
  }

  /** Handles one event. Throws InvariantViolation on an impossible state, and the process must then exit. */
  step(event: RaftEvent, nowMs: number): void {
    const core = this.#core;
    if (core.failed) return;
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    dispatch(core, event, this.#nowMs);
    tick(core, this.#nowMs);
  }

  /**
   * Returns the effects since the last call, in order. Parked fetches complete here, so that all proposals of a turn
   * are sent together.
   */
  drainEffects(): RaftEffect[] {
    const { state } = this.#core;
    if (state.role === "leader" && !this.#core.failed) {
      advanceHighWatermark(this.#core);
      completeParkedFetches(this.#core, state, this.#nowMs);
    }
    return this.#core.drain();
  }

  /**
   * Appends all batches or none; leader only. The batches must start at `log.logEndOffset` and carry this epoch. Each
   * batch is atomic, but a new leader may keep only the first few of several batches.
   */
  propose(batches: readonly Batch[], nowMs: number): ProposeResult {
    const core = this.#core;
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    if (core.failed) return { ok: false, error: "KAFKA_STORAGE_ERROR" };
    if (core.state.role !== "leader") return { ok: false, error: "NOT_CONTROLLER" };
    const sizeBytes = batches.reduce((sum, batch) => sum + batch.bytes.length, 0);
    if (sizeBytes > core.config.limits.proposalMaxBytes) return { ok: false, error: "RECORD_LIST_TOO_LARGE" };
    const firstOffset = core.log.logEndOffset;
    let end = firstOffset;
    for (const batch of batches) {
      checkBatch(core, batch, end);
      end = Offset(batch.meta.lastOffset + 1);
    }
    invariant(end > firstOffset, "a proposal must not be empty");
    for (const batch of batches) core.append(batch);
    return { ok: true, firstOffset, lastOffset: Offset(end - 1), epoch: core.epoch };
  }

  /** Transfers leadership for a graceful shutdown. Does nothing if this node is not the leader. */
  resign(nowMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    if (!this.#core.failed) resign(this.#core, this.#nowMs);
  }

  /** Resigns, and stays out of elections for long enough that each other voter gets a chance (R65). */
  resignAndBackOff(nowMs: number): void {
    const { voters, timings } = this.#core.config;
    this.#core.ineligibleUntilMs = nowMs + 2 * voters.length * timings.electionTimeoutMs;
    this.resign(nowMs);
  }

  /** Advances the log start offset after the driver has saved a snapshot. `endOffset` must be a batch boundary. */
  snapshotTaken(snapshot: { readonly endOffset: Offset; readonly epoch: number }): void {
    invariant(snapshot.endOffset <= this.#core.log.highWatermark, "a snapshot may contain only committed records");
    moveLogStart(this.#core, snapshot.endOffset);
  }

  /** Whether this voter has lost records or its vote, and does not vote yet (R60). */
  get isRecovering(): boolean {
    return this.#core.recovery !== null;
  }

  /**
   * The batch at this offset is unreadable. Returns true if the log was truncated there, which happens only while
   * another node leads and so has all committed records (R64).
   */
  refetchFrom(offset: Offset, nowMs: number): boolean {
    const core = this.#core;
    if (core.failed || core.state.role !== "follower" || !this.hasQuorum(nowMs)) return false;
    discardFrom(core, offset);
    return true;
  }

  view(): RaftView {
    const core = this.#core;
    const followed = core.state.role === "follower" ? core.state.leaderHighWatermark : null;
    return {
      role: core.state.role,
      isVoter: core.isVoter,
      epoch: core.epoch,
      leaderId: core.leaderId,
      votedId: core.votedId,
      votedDirectoryId: core.votedDirectoryId,
      highWatermark: core.log.highWatermark,
      leaderHighWatermark: core.state.role === "leader" ? core.log.highWatermark : followed,
      epochStartOffset: core.state.role === "leader" ? core.state.epochStartOffset : null,
    };
  }

  /** Voters and observers as the leader sees them, itself first; empty unless leading. */
  replicaStates(nowMs: number): readonly ReplicaState[] {
    const { state, log, selfId } = this.#core;
    if (state.role !== "leader") return [];
    const states: ReplicaState[] = [
      {
        nodeId: selfId,
        isVoter: true,
        logEndOffset: log.logEndOffset,
        durableEndOffset: log.durableEndOffset,
        lastFetchMs: nowMs,
        lastCaughtUpMs: nowMs,
      },
    ];
    for (const [nodeId, { isVoter, fetchOffset, lastFetchMs, lastCaughtUpMs }] of state.progress.replicas)
      states.push({
        nodeId,
        isVoter,
        logEndOffset: fetchOffset,
        durableEndOffset: fetchOffset,
        lastFetchMs,
        lastCaughtUpMs,
      });
    return states;
  }

  /**
   * Whether a majority appears reachable. A leader infers this from the fetches it receives, and a follower from its
   * leader's responses.
   */
  hasQuorum(nowMs: number): boolean {
    const core = this.#core;
    const { state } = core;
    if (state.role === "follower")
      return nowMs < state.leaderAliveUntilMs && !core.isUnreachable(state.leaderId, nowMs);
    if (state.role !== "leader") return false;
    const unreachableCount = core.config.voters.filter((id) => core.isUnreachable(id, nowMs)).length;
    return nowMs < quorumLostAtMs(core, state) && core.config.voters.length - unreachableCount >= core.majority;
  }

  /** When the next tick is due, possibly in the past. Null if none is needed. */
  nextDeadlineMs(): number | null {
    const core = this.#core;
    if (core.failed) return null;
    const at = deadlineOf(core);
    return Number.isFinite(at) ? at : null;
  }

  /** Whether a `committed` event is outstanding. While this is false, the driver need not report commits. */
  get awaitsDisk(): boolean {
    return this.#core.awaitsDisk;
  }
}

/** A restarted follower resumes following its leader. A restarted leader never resumes leadership (KAFKA-10527). */
function initialState(config: RaftConfig, store: LogStore, nowMs: number): QuorumState {
  const saved = store.quorumState;
  const epoch = saved?.leaderEpoch ?? 0;
  const isVoter = config.voters.includes(config.nodeId);
  if (saved && saved.leaderId >= 0 && saved.leaderId !== config.nodeId) {
    const electionAtMs = nowMs + config.timings.fetchTimeoutMs;
    return {
      role: "follower",
      epoch,
      leaderId: saved.leaderId,
      leaderAliveUntilMs: -1,
      electionAtMs,
      fetchAtMs: nowMs,
      download: null,
      leaderHighWatermark: null,
    };
  }
  const rank = [...config.voters].sort((a, b) => a - b).indexOf(config.nodeId);
  const electionAtMs = isVoter ? nowMs + rank * config.timings.electionStaggerMs : Number.POSITIVE_INFINITY;
  return { role: "unattached", epoch, electionAtMs, discoverAtMs: nowMs };
}
