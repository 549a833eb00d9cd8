/**
 * KRaft as a state machine (KIP-595, KIP-630, KIP-996). It takes events and the current time and returns effects; it
 * uses no clock, timer, socket or promise. The log and the quorum state are stored through the log interface, and an
 * effect that depends on the disk carries a gate. See quorum-state.ts for the states.
 *
 * The driver calls `step` for every event and `propose` for records. It calls `drainEffects` once at the end of the
 * turn, before or after it submits the store's writes, and sends a tick at `nextDeadlineMs`.
 */
import { type ErrorName, invariant, type NodeId, Offset, unreachable, type Uuid } from "@vitrine/core";
import type { Batch, LogStore, PartitionLog } from "@vitrine/storage/log";
import type { RaftConfig } from "./config.ts";
import {
  handleVoteRequest,
  handleVoteResponse,
  voterReconnected,
  startPreVote,
  tickElection,
  voteRequestFailed,
} from "./election.ts";
import { deadlineOf } from "./deadline.ts";
import type { RaftEffect, RaftEvent, SendFailure } from "./events.ts";
import { completeParkedFetches, finishColdRead, rejectFetch, serveFetch } from "./fetch-service.ts";
import {
  fetchFailed,
  handleBeginQuorumEpoch,
  handleEndQuorumEpoch,
  handleFetchResponse,
  handleLeaderLoss,
  tickFollower,
  tickUnattached,
} from "./follower.ts";
import {
  advanceHighWatermark,
  checkBatch,
  announceLeadership,
  quorumLostAtMs,
  resign,
  retryEndQuorumEpoch,
  tickLeader,
} from "./leader.ts";
import type { FetchRequest, FetchSnapshotRequest, RaftRequest, RaftResponse } from "./messages.ts";
import type { QuorumState } from "./quorum-state.ts";
import { RaftCore } from "./raft-core.ts";
import { discardFrom } from "./recovery.ts";
import { handleSnapshotResponse, moveLogStart, rejectFetchSnapshot, serveSnapshot } from "./snapshots.ts";
import { observeEpoch } from "./transitions.ts";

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
    this.#dispatch(event, this.#nowMs);
    this.#tick(this.#nowMs);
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
    for (const batch of batches) core.log.append(batch);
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

  #tick(nowMs: number): void {
    const core = this.#core;
    if (core.failed) return;
    const { state } = core;
    switch (state.role) {
      case "unattached":
        return tickUnattached(core, state, nowMs);
      case "prospective":
      case "candidate":
        return tickElection(core, state, nowMs);
      case "leader":
        advanceHighWatermark(core);
        return tickLeader(core, nowMs);
      case "resigned":
        if (nowMs >= state.electionAtMs) startPreVote(core, nowMs);
        return;
      case "follower":
        return tickFollower(core, state, nowMs);
      default:
        return unreachable(state);
    }
  }

  #dispatch(event: RaftEvent, nowMs: number): void {
    const core = this.#core;
    switch (event.type) {
      case "request":
        return this.#handleRequest(event.replyTo, event.request, nowMs);
      case "response":
        return this.#handleResponse(event.from, event.requestId, event.response, nowMs);
      case "requestFailed":
        return this.#handleFailure(event.to, event.requestId, event.reason, nowMs);
      case "read":
      case "readFailed": {
        const batches = event.type === "read" ? event.batches : [];
        if (core.history.onRead(event.id, batches) && core.state.role === "follower") core.state.fetchAtMs = nowMs;
        return finishColdRead(core, event.id, event.type === "read" ? { batches } : { error: event.error });
      }
      case "peerRefused":
        return this.#onConnectionRefused(event.nodeId, nowMs);
      case "peerConnected":
        return this.#onConnected(event.nodeId, nowMs);
      case "storeFailed":
        if (core.state.role === "leader") resign(core, nowMs);
        core.failed = true;
        return;
      case "disk":
        core.disk = event.disk;
        return;
      case "committed":
      case "tick":
        return;
      default:
        return unreachable(event);
    }
  }

  #handleRequest(replyTo: unknown, request: RaftRequest, nowMs: number): void {
    const core = this.#core;
    core.connectionRefusedAtMs.delete(senderOf(request));
    switch (request.type) {
      case "vote":
        return handleVoteRequest(core, replyTo, request, nowMs);
      case "beginQuorumEpoch":
        return handleBeginQuorumEpoch(core, replyTo, request, nowMs);
      case "endQuorumEpoch":
        return handleEndQuorumEpoch(core, replyTo, request, nowMs);
      case "fetch": {
        const error = this.#checkFetch(request, nowMs);
        if (error !== null) return rejectFetch(core, replyTo, error);
        if (core.state.role === "leader") serveFetch(core, core.state, { replyTo, request }, nowMs);
        return;
      }
      case "fetchSnapshot": {
        const error = this.#checkFetch(request, nowMs);
        if (error !== null) return rejectFetchSnapshot(core, replyTo, request, error);
        if (core.state.role === "leader") serveSnapshot(core, core.state, { replyTo, request }, nowMs);
        return;
      }
      default:
        return unreachable(request);
    }
  }

  /** Validates the cluster id, epoch and leadership for Fetch and FetchSnapshot. Returns null if they are valid. */
  #checkFetch(request: FetchRequest | FetchSnapshotRequest, nowMs: number): ErrorName | null {
    const core = this.#core;
    if (core.isOtherCluster(request)) return "INCONSISTENT_CLUSTER_ID";
    if (request.currentLeaderEpoch > core.epoch) {
      observeEpoch(core, { epoch: request.currentLeaderEpoch, leaderId: -1 }, nowMs);
      return "UNKNOWN_LEADER_EPOCH";
    }
    if (core.state.role !== "leader") return "NOT_LEADER_OR_FOLLOWER";
    if (request.currentLeaderEpoch !== -1 && request.currentLeaderEpoch < core.epoch) return "FENCED_LEADER_EPOCH";
    return null;
  }

  #handleResponse(from: NodeId, requestId: number, response: RaftResponse, nowMs: number): void {
    const core = this.#core;
    core.connectionRefusedAtMs.delete(from);
    const sent = core.inFlight.close(requestId, from, response.type);
    if (!sent) return;
    if (response.leaderEpoch >= 0) core.recovery?.pendingVoters.delete(from);
    switch (response.type) {
      case "vote":
        return handleVoteResponse(core, { from, response, sentInEpoch: sent.epoch }, nowMs);
      case "beginQuorumEpoch":
      case "endQuorumEpoch":
        return observeEpoch(core, { epoch: response.leaderEpoch, leaderId: response.leaderId }, nowMs);
      case "fetch":
        return handleFetchResponse(core, from, response, nowMs);
      case "fetchSnapshot":
        return handleSnapshotResponse(core, response, nowMs);
      default:
        return unreachable(response);
    }
  }

  #handleFailure(to: NodeId, requestId: number, reason: SendFailure, nowMs: number): void {
    const core = this.#core;
    const sent = core.inFlight.fail(requestId, to);
    if (reason === "refused") this.#onConnectionRefused(to, nowMs);
    if (!sent) return;
    if (sent.type === "vote") voteRequestFailed(core, to, reason === "refused", nowMs);
    if (sent.type === "endQuorumEpoch" && reason !== "refused") retryEndQuorumEpoch(core, to);
    const { state } = core;
    if (state.role === "follower" && (sent.type === "fetch" || sent.type === "fetchSnapshot"))
      fetchFailed(core, state, nowMs);
  }

  #onConnectionRefused(nodeId: NodeId, nowMs: number): void {
    const core = this.#core;
    core.connectionRefusedAtMs.set(nodeId, nowMs);
    const { state } = core;
    if (state.role === "follower" && state.leaderId === nodeId) handleLeaderLoss(core, state, nowMs);
    else voteRequestFailed(core, nodeId, true, nowMs);
  }

  #onConnected(nodeId: NodeId, nowMs: number): void {
    const core = this.#core;
    core.connectionRefusedAtMs.delete(nodeId);
    voterReconnected(core, nodeId);
    announceLeadership(core, nodeId);
    const { state } = core;
    if (state.role !== "unattached" || !core.config.voters.includes(nodeId)) return;
    state.discoverAtMs = nowMs;
    if (!core.isVoter) return;
    // Speeds up cluster startup by shortening the backoff of an election that failed before the other voters were up.
    if (core.votedId === -1 || core.votedId === core.selfId)
      state.electionAtMs = Math.min(
        state.electionAtMs,
        nowMs + core.staggerMs(-1) + core.config.timings.retryBackoffMs,
      );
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

function senderOf(request: RaftRequest): NodeId {
  switch (request.type) {
    case "vote":
      return request.candidateId;
    case "beginQuorumEpoch":
    case "endQuorumEpoch":
      return request.leaderId;
    case "fetch":
    case "fetchSnapshot":
      return request.replicaId;
    default:
      return unreachable(request);
  }
}
