/**
 * The follower: fetches from the leader, truncates where the logs diverge, and appends. A voter sends its next fetch
 * only after all of that is on disk (KAFKA-13884). A node that knows no leader queries the voters in rotation.
 */
import { type BatchMetadata, invariant, type NodeId, Offset, ZERO_UUID } from "@vitrine/core";
import { startPreVote, startVote } from "./election.ts";
import { CONFLICT_ADVICE } from "./history-check.ts";
import type { BeginQuorumEpochRequest, EndQuorumEpochRequest, FetchResponse } from "./messages.ts";
import type { Follower, Unattached } from "./quorum-state.ts";
import type { RaftCore } from "./raft-core.ts";
import { nextFetcherId, requestEpochs } from "./recovery.ts";
import { SnapshotDownload } from "./snapshot-download.ts";
import { becomeUnattached, observeEpoch } from "./transitions.ts";

/** Handles the fetch timeout, or sends the next fetch if one is due. */
export function tickFollower(core: RaftCore, state: Follower, nowMs: number): void {
  if (nowMs >= state.electionAtMs) {
    if (core.isVoter) startPreVote(core, nowMs);
    else becomeUnattached(core, { epoch: state.epoch }, nowMs);
    return;
  }
  maybeFetch(core, state, nowMs);
}

/** A fetch may be sent once none is in flight, any backoff has expired and a voter's earlier writes are durable. */
export function mayFetch(core: RaftCore, state: Follower, nowMs: number): boolean {
  if (nowMs < state.fetchAtMs || core.inFlight.hasType("fetch") || core.inFlight.hasType("fetchSnapshot")) return false;
  return isWritten(core) || core.bypassesDisk;
}

/** Whether a voter's writes are durable. Always true for an observer, whose offset never counts toward a majority. */
export function isWritten(core: RaftCore): boolean {
  return !core.isVoter || core.store.committedTicket >= core.writtenTicket;
}

function maybeFetch(core: RaftCore, state: Follower, nowMs: number): void {
  if (!mayFetch(core, state, nowMs)) return;
  requestEpochs(core);
  if (state.download) return sendFetchSnapshot(core, state);
  const step = core.history.next(nowMs);
  if (step.kind === "wait") state.fetchAtMs = step.untilMs;
  else if (step.kind === "refetch") sendFetch(core, state.leaderId, 0, step.batch);
  else sendFetch(core, state.leaderId, core.config.timings.fetchMaxWaitMs);
}

/**
 * Starts a pre-vote on the election timeout. Until then, fetches from the voters in rotation to discover the leader.
 */
export function tickUnattached(core: RaftCore, state: Unattached, nowMs: number): void {
  if (nowMs >= state.electionAtMs) return startPreVote(core, nowMs);
  if (nowMs < state.discoverAtMs || core.inFlight.hasType("fetch")) return;
  const others = core.config.voters.filter((id) => id !== core.selfId);
  state.discoverAtMs = nowMs + 5 * core.config.timings.retryBackoffMs;
  const reachable = others.filter((id) => !core.isUnreachable(id, nowMs));
  const from = reachable.length > 0 ? reachable : others;
  const to = from[core.nextDiscovery() % Math.max(1, from.length)];
  if (to !== undefined) sendFetch(core, to, 0);
}

/** Fetches from the log end offset, or only the batch `again`, which this node already has. */
function sendFetch(core: RaftCore, to: NodeId, maxWaitMs: number, again?: BatchMetadata): void {
  const { config, log } = core;
  const request = {
    type: "fetch" as const,
    clusterId: config.clusterId,
    // Leader discovery does not wait for the disk, but a non-durable offset must not count as acknowledged (R17).
    replicaId: nextFetcherId(core, isWritten(core)),
    replicaDirectoryId: config.directoryId,
    ...(core.avoidsLeadership && { avoidsLeadership: true }),
    currentLeaderEpoch: core.epoch,
    fetchOffset: again?.baseOffset ?? log.logEndOffset,
    lastFetchedEpoch: again?.leaderEpoch ?? core.lastEpoch(),
    highWatermark: log.highWatermark,
    maxBytes: again === undefined ? config.limits.fetchMaxBytes : 1,
    maxWaitMs,
  };
  core.send(to, request, config.timings.requestTimeoutMs + maxWaitMs);
}

function sendFetchSnapshot(core: RaftCore, state: Follower): void {
  if (!state.download) return;
  core.send(state.leaderId, {
    type: "fetchSnapshot",
    clusterId: core.config.clusterId,
    replicaId: nextFetcherId(core, true),
    currentLeaderEpoch: core.epoch,
    snapshotId: state.download.id,
    position: state.download.position,
    maxBytes: core.config.limits.snapshotChunkBytes,
  });
}

export function handleFetchResponse(core: RaftCore, from: NodeId, response: FetchResponse, nowMs: number): void {
  const before = core.state;
  observeEpoch(core, { epoch: response.leaderEpoch, leaderId: response.leaderId }, nowMs);
  const { state } = core;
  if (state.role === "unattached" && response.leaderEpoch === state.epoch)
    return probeReportedLeader(core, response.leaderId, nowMs);
  if (state !== before || state.role !== "follower" || from !== state.leaderId) return;
  if (response.error === "NONE" && response.leaderEpoch === state.epoch)
    return applyFetchResponse(core, state, response, nowMs);
  if (response.leaderEpoch === state.epoch && response.leaderId === -1) return handleLeaderLoss(core, state, nowMs);
  // A leader that cannot read an old batch may still serve the new ones from memory.
  if (response.leaderEpoch === state.epoch && core.history.isRefetching) core.history.compare(undefined);
  state.fetchAtMs = nowMs + core.config.timings.retryBackoffMs;
}

/**
 * A reported leader that refused a connection has either exited, or had not started yet. A leader announces itself
 * only to voters, so an observer finds out by fetching from it (R22).
 */
function probeReportedLeader(core: RaftCore, leaderId: NodeId, nowMs: number): void {
  const refusedAtMs = core.connectionRefusedAtMs.get(leaderId);
  if (core.isVoter || refusedAtMs === undefined) return;
  if (nowMs >= refusedAtMs + core.config.timings.retryBackoffMs) sendFetch(core, leaderId, 0);
}

/** Restarts the fetch timeout after a successful response from the current leader. */
export function resetFetchTimeout(core: RaftCore, state: Follower, nowMs: number): void {
  state.leaderAliveUntilMs = nowMs + core.config.timings.fetchTimeoutMs;
  state.electionAtMs = state.leaderAliveUntilMs + core.staggerMs(state.leaderId);
  core.electionAttempts = 0;
  core.awaitsAllUntilMs = -Infinity;
}

function applyFetchResponse(core: RaftCore, state: Follower, response: FetchResponse, nowMs: number): void {
  resetFetchTimeout(core, state, nowMs);
  if (core.history.isRefetching) return core.history.compare(response.batches[0]);
  state.leaderHighWatermark = response.highWatermark;
  // Until the leader records this voter's new position, it may commit records based on an acknowledgement that predates
  // the data loss.
  const isFinal =
    core.recovery === null || (core.recovery.isCounted && !response.snapshotId && !response.divergingEpoch);
  if (core.abstainsUntil !== null && isFinal) core.abstainsUntil = Math.min(core.abstainsUntil, response.highWatermark);
  if (response.snapshotId) {
    state.download = new SnapshotDownload(response.snapshotId);
  } else if (response.divergingEpoch) {
    truncateToEpoch(core, response.divergingEpoch);
  } else {
    if (core.history.isUnconfirmed) core.emit({ type: "comparisonSkipped", endOffset: core.log.logEndOffset });
    core.history.finish();
    appendAll(core, response);
    followHighWatermark(core, response.highWatermark);
    reviewAbstention(core);
  }
}

/**
 * Lets an abstaining voter vote again once it has every record that it may have acknowledged (R40). The leader was
 * elected without this voter, so records committed in earlier epochs precede the first record of the leader's epoch,
 * and records committed since are below its high watermark. The abstention is persisted so that it survives a restart.
 */
export function reviewAbstention(core: RaftCore): void {
  if (core.abstainsUntil === null) return;
  if (core.lastEpoch() === core.epoch && core.log.logEndOffset >= core.abstainsUntil) core.endAbstention();
  core.save();
}

function appendAll(core: RaftCore, response: FetchResponse): void {
  const { log } = core;
  for (const batch of response.batches) {
    const { meta } = batch;
    invariant(
      meta.baseOffset === log.logEndOffset,
      `leader ${response.leaderId} sent a batch at offset ${meta.baseOffset}, but the log ends at ` +
        `${log.logEndOffset}${meta.baseOffset < log.logEndOffset ? `: ${CONFLICT_ADVICE}` : ""}`,
    );
    invariant(meta.leaderEpoch <= core.epoch, `received a batch of epoch ${meta.leaderEpoch} in epoch ${core.epoch}`);
    core.append(batch);
  }
  if (response.batches.length > 0) core.writtenTicket = core.store.nextTicket;
}

/** Adopts the leader's high watermark, capped at the local log end offset. */
function followHighWatermark(core: RaftCore, leaderHighWatermark: number): void {
  const offset = Math.min(leaderHighWatermark, core.log.logEndOffset);
  if (offset <= core.log.highWatermark) return;
  core.log.setHighWatermark(Offset(offset));
  core.emit({ type: "highWatermarkAdvanced", offset: core.log.highWatermark });
}

/**
 * Truncates to the smaller of the leader's and the local end offset of the diverging epoch (KIP-101, KIP-279). Never
 * truncates below the high watermark (KAFKA-12460).
 */
function truncateToEpoch(core: RaftCore, diverging: { readonly epoch: number; readonly endOffset: Offset }): void {
  const { log } = core;
  const own = log.epochs.endOffsetFor(diverging.epoch, log.logEndOffset);
  const ownEnd = own.epoch === -1 ? log.logEndOffset : own.endOffset;
  const target = Offset(Math.max(log.logStartOffset, Math.min(diverging.endOffset, ownEnd)));
  invariant(target < log.logEndOffset, `cannot truncate to ${target}: the log ends at ${log.logEndOffset}`);
  invariant(
    target >= log.highWatermark,
    `cannot truncate to ${target}, below the high watermark ${log.highWatermark}: ${CONFLICT_ADVICE}`,
  );
  log.truncateTo(target, { unclean: target < log.highWatermark });
  core.writtenTicket = core.store.nextTicket;
  core.emit({ type: "truncated", offset: target });
}

/**
 * Handles a leader that has exited or resigned. This node grants pre-votes from now on, and the first-ranked voter
 * starts its own immediately (R21).
 */
export function handleLeaderLoss(core: RaftCore, state: Follower, nowMs: number): void {
  state.leaderAliveUntilMs = -1;
  state.fetchAtMs = nowMs + core.config.timings.retryBackoffMs;
  if (!core.isVoter) return becomeUnattached(core, { epoch: state.epoch }, nowMs);
  const pauseMs = core.electionAttempts === 0 ? core.staggerMs(state.leaderId) : core.backoffMs();
  state.electionAtMs = Math.min(state.electionAtMs, nowMs + pauseMs);
}

export function fetchFailed(core: RaftCore, state: Follower, nowMs: number): void {
  state.fetchAtMs = nowMs + core.config.timings.retryBackoffMs;
}

export function handleBeginQuorumEpoch(
  core: RaftCore,
  replyTo: unknown,
  request: BeginQuorumEpochRequest,
  nowMs: number,
): void {
  const { config } = core;
  const isMisdirected =
    (request.voterId !== -1 && request.voterId !== core.selfId) ||
    (request.voterDirectoryId !== ZERO_UUID && request.voterDirectoryId !== config.directoryId);
  if (core.isOtherCluster(request))
    return respondWithLeader(core, replyTo, "beginQuorumEpoch", "INCONSISTENT_CLUSTER_ID");
  if (isMisdirected) return respondWithLeader(core, replyTo, "beginQuorumEpoch", "INVALID_VOTER_KEY");
  if (request.leaderEpoch < core.epoch)
    return respondWithLeader(core, replyTo, "beginQuorumEpoch", "FENCED_LEADER_EPOCH");
  observeEpoch(core, { epoch: request.leaderEpoch, leaderId: request.leaderId }, nowMs);
  respondWithLeader(core, replyTo, "beginQuorumEpoch", "NONE");
}

export function handleEndQuorumEpoch(
  core: RaftCore,
  replyTo: unknown,
  request: EndQuorumEpochRequest,
  nowMs: number,
): void {
  const { config } = core;
  if (core.isOtherCluster(request))
    return respondWithLeader(core, replyTo, "endQuorumEpoch", "INCONSISTENT_CLUSTER_ID");
  if (request.leaderEpoch < core.epoch)
    return respondWithLeader(core, replyTo, "endQuorumEpoch", "FENCED_LEADER_EPOCH");
  observeEpoch(core, { epoch: request.leaderEpoch, leaderId: request.leaderId }, nowMs);
  respondWithLeader(core, replyTo, "endQuorumEpoch", "NONE");
  const { state } = core;
  if (state.role !== "follower" || state.leaderId !== request.leaderId) return;
  const rank = request.preferredSuccessors.indexOf(core.selfId);
  // The leader has announced its resignation, so its preferred successor skips the pre-vote.
  if (core.isVoter && rank === 0 && core.recovery === null) return startVote(core, nowMs);
  handleLeaderLoss(core, state, nowMs);
  if (state === core.state && rank > 0) {
    const { electionStaggerMs } = config.timings;
    state.electionAtMs = Math.max(state.electionAtMs, nowMs + (rank + 1) * 2 * electionStaggerMs);
  }
}

function respondWithLeader(
  core: RaftCore,
  replyTo: unknown,
  type: "beginQuorumEpoch" | "endQuorumEpoch",
  error: FetchResponse["error"],
): void {
  core.reply(replyTo, { type, error, leaderEpoch: core.epoch, leaderId: core.leaderId });
}
