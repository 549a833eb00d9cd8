/**
 * The leader: appends, serves fetches, advances the high watermark to the offset that a majority has on disk, and
 * checks that it still has a quorum. It never commits records of an older epoch by counting replicas; they commit only
 * once this epoch's first record does (Raft figure 8, KAFKA-12619).
 */
import { alignedDeadlineMs, invariant, type NodeId, Offset, ZERO_UUID } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { completeParkedFetches } from "./fetch-service.ts";
import type { Candidate, Leader } from "./quorum-state.ts";
import type { RaftCore } from "./raft-core.ts";
import { VoterProgress } from "./voter-progress.ts";
import { shouldTransferLeadership } from "./leadership-transfer.ts";

/** Appends the new epoch's LeaderChange record and sends BeginQuorumEpoch to the other voters. */
export function becomeLeader(core: RaftCore, won: Candidate, nowMs: number): void {
  const { config, log } = core;
  const epochStartOffset = log.logEndOffset;
  core.electionAttempts = 0;
  core.awaitsAllUntilMs = -Infinity;
  core.endAbstention();
  core.enter({
    role: "leader",
    epoch: won.epoch,
    epochStartOffset,
    ready: false,
    progress: new VoterProgress({
      selfId: core.selfId,
      voters: config.voters,
      observersMax: config.limits.observersMax,
      nowMs,
    }),
    parked: [],
    beginAtMs: nowMs,
    replaceableSinceMs: null,
  });
  const batch = config.makeLeaderChangeBatch({
    epoch: won.epoch,
    baseOffset: epochStartOffset,
    leaderId: core.selfId,
    voters: config.voters,
    grantingVoters: [...won.ballot.granted, ...won.ballot.endorsed],
    nowMs,
  });
  checkBatch(core, batch, epochStartOffset);
  core.append(batch);
  core.emit({ type: "becameLeader", epoch: won.epoch, epochStartOffset });
  tickLeader(core, nowMs);
}

/** Asserts that a proposed batch starts at `baseOffset` and carries the current epoch. */
export function checkBatch(core: RaftCore, batch: Batch, baseOffset: Offset): void {
  const { meta } = batch;
  invariant(
    meta.baseOffset === baseOffset,
    `proposed a batch at offset ${meta.baseOffset}, but the log ends at ${baseOffset}`,
  );
  invariant(meta.leaderEpoch === core.epoch, `proposed a batch of epoch ${meta.leaderEpoch} in epoch ${core.epoch}`);
}

/** Runs check-quorum, sends BeginQuorumEpoch to voters that are not fetching, and completes parked fetches. */
export function tickLeader(core: RaftCore, nowMs: number): void {
  const { state } = core;
  if (state.role !== "leader") return;
  if (nowMs >= quorumLostAtMs(core, state) || shouldTransferLeadership(core, state, nowMs)) return resign(core, nowMs);
  if (nowMs >= state.beginAtMs) beginQuorumEpoch(core, state, nowMs);
  completeParkedFetches(core, state, nowMs);
}

/** The check-quorum deadline: 1.5 fetch timeouts after the last contact with a majority. */
export function quorumLostAtMs(core: RaftCore, state: Leader): number {
  return state.progress.majorityContactMs() + 1.5 * core.config.timings.fetchTimeoutMs;
}

function beginQuorumEpoch(core: RaftCore, state: Leader, nowMs: number): void {
  const intervalMs = core.config.timings.fetchTimeoutMs / 2;
  state.beginAtMs = alignedDeadlineMs(nowMs, intervalMs, core.config.timings.clockOriginMs);
  for (const [voterId, replica] of state.progress.replicas) {
    const isFetching = replica.lastFetchMs >= 0 && nowMs - replica.lastFetchMs < intervalMs;
    if (replica.isVoter && !isFetching && !core.inFlight.has(voterId, "beginQuorumEpoch"))
      sendBeginQuorumEpoch(core, voterId);
  }
}

/** Sends BeginQuorumEpoch to a voter that has just connected. */
export function announceLeadership(core: RaftCore, nodeId: NodeId): void {
  const { state } = core;
  if (state.role !== "leader" || !state.progress.replicas.get(nodeId)?.isVoter) return;
  if (!core.inFlight.has(nodeId, "beginQuorumEpoch")) sendBeginQuorumEpoch(core, nodeId);
}

function sendBeginQuorumEpoch(core: RaftCore, voterId: NodeId): void {
  core.send(voterId, {
    type: "beginQuorumEpoch",
    clusterId: core.config.clusterId,
    leaderId: core.selfId,
    leaderEpoch: core.epoch,
    voterId,
    voterDirectoryId: ZERO_UUID,
  });
}

/**
 * Advances the high watermark to the offset that is durable on a majority, provided that this commits the epoch's first
 * record. The high watermark never decreases (KAFKA-16530).
 */
export function advanceHighWatermark(core: RaftCore): void {
  const { state, log } = core;
  if (state.role !== "leader") return;
  const end = Math.min(state.progress.majorityEnd(log.durableEndOffset), log.logEndOffset);
  if (end <= state.epochStartOffset || end <= log.highWatermark) return;
  log.setHighWatermark(Offset(end));
  core.emit({ type: "highWatermarkAdvanced", offset: log.highWatermark });
  if (!state.ready) {
    state.ready = true;
    core.emit({ type: "leaderReady", epoch: state.epoch, epochStartOffset: state.epochStartOffset });
  }
}

/** Steps down and announces the preferred successors, most caught up first. Uncommitted records may be lost. */
export function resign(core: RaftCore, nowMs: number): void {
  const { state } = core;
  if (state.role !== "leader") return;
  const preferredSuccessors = state.progress.successors();
  core.enter({
    role: "resigned",
    epoch: state.epoch,
    preferredSuccessors,
    electionAtMs: nowMs + core.electionTimeoutMs(),
  });
  for (const voterId of preferredSuccessors) sendEndQuorumEpoch(core, voterId, preferredSuccessors);
}

/** Retries a failed EndQuorumEpoch request. */
export function retryEndQuorumEpoch(core: RaftCore, voterId: NodeId): void {
  const { state } = core;
  if (state.role === "resigned") sendEndQuorumEpoch(core, voterId, state.preferredSuccessors);
}

function sendEndQuorumEpoch(core: RaftCore, voterId: NodeId, preferredSuccessors: readonly NodeId[]): void {
  core.send(voterId, {
    type: "endQuorumEpoch",
    clusterId: core.config.clusterId,
    leaderId: core.selfId,
    leaderEpoch: core.epoch,
    preferredSuccessors,
  });
}
