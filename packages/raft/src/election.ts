/**
 * Elections (KIP-595, KIP-996): the candidate's and the voter's side of pre-vote and vote. A pre-vote changes no state
 * on either side. A vote is persisted before the response is sent (the gate).
 */
import { type NodeId, ZERO_UUID } from "@vitrine/core";
import { becomeLeader } from "./leader.ts";
import type { VoteRequest, VoteResponse } from "./messages.ts";
import type { Ballot, Candidate, Prospective } from "./quorum-state.ts";
import type { RaftCore } from "./raft-core.ts";
import { voteRequestOf } from "./recovery.ts";
import { becomeFollower, becomeUnattached, observeEpoch } from "./transitions.ts";

/** Checks whether this node could win an election, without incrementing the epoch. A sole voter skips this step. */
export function startPreVote(core: RaftCore, nowMs: number): void {
  if (isIneligibleCandidate(core, nowMs)) return becomeUnattached(core, { epoch: core.epoch }, nowMs);
  if (core.config.voters.length === 1) return startVote(core, nowMs);
  const leaderId = core.state.role === "follower" ? core.state.leaderId : -1;
  core.electionAttempts += 1;
  const { electionTimeoutMs, startWaitMs = electionTimeoutMs } = core.config.timings;
  core.awaitsAllUntilMs ??= nowMs + startWaitMs;
  core.enter({ role: "prospective", epoch: core.epoch, leaderId, ballot: newBallot(core, nowMs) });
  requestVotes(core);
}

/** Increments the epoch, votes for this node and requests the other votes. */
export function startVote(core: RaftCore, nowMs: number): void {
  if (isIneligibleCandidate(core, nowMs)) return becomeUnattached(core, { epoch: core.epoch }, nowMs);
  const attempts = core.state.role === "prospective" ? core.electionAttempts : core.electionAttempts + 1;
  core.electionAttempts = attempts;
  core.enter({ role: "candidate", epoch: core.epoch + 1, ballot: newBallot(core, nowMs) });
  core.vote(core.selfId, core.config.directoryId);
  if (!tallyVotes(core, nowMs)) requestVotes(core);
}

/**
 * A voter that has recovered only part of a lost log must not be a candidate, because voters that also lack committed
 * records could elect it (R40).
 */
function isIneligibleCandidate(core: RaftCore, nowMs: number): boolean {
  if (nowMs < core.ineligibleUntilMs) return true;
  if (core.disk.fault === "stalled") return true; // As leader, it could not write to its log (R52).
  return core.abstainsUntil !== null && !core.isEmpty() && core.recovery === null && !core.hasOutrankedCandidate;
}

/** A voter that merely started empty still votes for an empty candidate, so that a new cluster can form (R40). */
function abstains(core: RaftCore, candidateEndOffset: number): boolean {
  return core.recovery !== null || (core.abstainsUntil !== null && candidateEndOffset > 0);
}

function newBallot(core: RaftCore, nowMs: number): Ballot {
  const isAbstaining = abstains(core, core.log.logEndOffset);
  return {
    granted: new Set(isAbstaining ? [] : [core.selfId]),
    endorsed: new Set(isAbstaining ? [core.selfId] : []),
    rejected: new Set(),
    unreachable: new Set(),
    endsAtMs: nowMs + core.electionTimeoutMs(),
    retryAtMs: Number.POSITIVE_INFINITY,
  };
}

function requestVotes(core: RaftCore): void {
  const { state } = core;
  if (state.role !== "prospective" && state.role !== "candidate") return;
  state.ballot.retryAtMs = Number.POSITIVE_INFINITY;
  for (const voterId of core.config.voters) {
    const { granted, endorsed, rejected } = state.ballot;
    const hasResponded = granted.has(voterId) || endorsed.has(voterId) || rejected.has(voterId);
    if (hasResponded || core.inFlight.has(voterId, "vote")) continue;
    core.send(voterId, voteRequestOf(core, voterId, state.role === "prospective"));
  }
}

/** Ends an election that has timed out, or retries its failed vote requests. */
export function tickElection(core: RaftCore, state: Prospective | Candidate, nowMs: number): void {
  if (nowMs < state.ballot.endsAtMs) {
    if (nowMs >= state.ballot.retryAtMs && !tallyVotes(core, nowMs)) requestVotes(core);
  } else if (state.role === "prospective" && hasMajority(core, state.ballot)) startVote(core, nowMs);
  else loseElection(core, state, nowMs);
}

/** An abstaining candidate may have led this epoch before, so a majority is not enough for it. */
function hasMajority(core: RaftCore, { granted, endorsed }: Ballot): boolean {
  return granted.size >= core.majority && !endorsed.has(core.selfId);
}

/**
 * A voter whose directory is an older copy does not know that. Together with one that lags, it would outvote the only
 * complete log, so the first pre-votes after a start give every voter time to object (R67).
 */
function awaitsAllVoters(core: RaftCore, nowMs: number): boolean {
  return core.state.role === "prospective" && !core.isEmpty() && nowMs < (core.awaitsAllUntilMs ?? -Infinity);
}

/**
 * The objector may follow its former leader for a fetch timeout before it stands for election. The wait is extended
 * only once, because the objector may be unable to lead.
 */
function waitForObjector(core: RaftCore, nowMs: number): void {
  if (core.hasMetObjection) return;
  core.hasMetObjection = true;
  const { fetchTimeoutMs, electionTimeoutMs } = core.config.timings;
  core.awaitsAllUntilMs = nowMs + fetchTimeoutMs + 2 * electionTimeoutMs;
}

/** A majority of empty voters may have lost its disks, so this pre-vote waits for the other voters too (R66). */
function startsNewCluster(core: RaftCore): boolean {
  return core.state.role === "prospective" && core.recovery === null && core.isEmpty();
}

/** Handles the response to a vote request that this node sent in `sentInEpoch`. */
export function handleVoteResponse(
  core: RaftCore,
  inbound: { readonly from: NodeId; readonly response: VoteResponse; readonly sentInEpoch: number },
  nowMs: number,
): void {
  const { from, response, sentInEpoch } = inbound;
  const before = core.state;
  // A voter that grants a pre-vote may still report the leader that both nodes have lost. Ignore that leader id.
  const isSupported = response.voteGranted || response.isEndorsed === true;
  const leaderId = isSupported && response.leaderEpoch === core.epoch ? -1 : response.leaderId;
  observeEpoch(core, { epoch: response.leaderEpoch, leaderId }, nowMs);
  if (core.state !== before) return;
  const { state } = core;
  if (state.role !== "prospective" && state.role !== "candidate") return;
  if (sentInEpoch !== state.epoch) return;
  state.ballot.unreachable.delete(from);
  if (response.error === "NONE" && response.voteGranted) state.ballot.granted.add(from);
  else if (response.error === "NONE" && response.isEndorsed) state.ballot.endorsed.add(from);
  else state.ballot.rejected.add(from);
  tallyVotes(core, nowMs);
}

/** A voter that refused the connection counts against the candidate until it reconnects. Other failures are retried. */
export function voteRequestFailed(core: RaftCore, to: NodeId, isUnreachable: boolean, nowMs: number): void {
  const { state } = core;
  if (state.role !== "prospective" && state.role !== "candidate") return;
  if (isUnreachable) {
    state.ballot.unreachable.add(to);
    if (tallyVotes(core, nowMs) || !awaitsAllVoters(core, nowMs)) return;
  }
  state.ballot.retryAtMs = Math.min(state.ballot.retryAtMs, nowMs + core.config.timings.retryBackoffMs);
}

/** Requests the vote of a previously unreachable voter that has just connected. */
export function voterReconnected(core: RaftCore, nodeId: NodeId): void {
  const { state } = core;
  if (state.role !== "prospective" && state.role !== "candidate") return;
  if (state.ballot.unreachable.delete(nodeId)) requestVotes(core);
}

/** Ends the election if its outcome is certain. Returns false while it is undecided. */
function tallyVotes(core: RaftCore, nowMs: number): boolean {
  const { state } = core;
  if (state.role !== "prospective" && state.role !== "candidate") return true;
  const { granted, endorsed, rejected, unreachable } = state.ballot;
  const voterCount = core.config.voters.length;
  const isNew = startsNewCluster(core);
  if (isNew || awaitsAllVoters(core, nowMs)) {
    if (rejected.size > 0) {
      if (!isNew) waitForObjector(core, nowMs);
      loseElection(core, state, nowMs);
      return true;
    }
    if (new Set([...granted, ...endorsed, ...(isNew ? unreachable : [])]).size < voterCount) return false;
  }
  const needsAll = endorsed.has(core.selfId);
  if (hasMajority(core, state.ballot) || granted.size + endorsed.size === voterCount) {
    if (state.role === "prospective") startVote(core, nowMs);
    else becomeLeader(core, state, nowMs);
    return true;
  }
  const against = [...new Set([...rejected, ...unreachable])].filter(
    (id) => !granted.has(id) && !endorsed.has(id),
  ).length;
  if (against === 0 || (!needsAll && against + endorsed.size <= voterCount - core.majority)) return false;
  loseElection(core, state, nowMs);
  return true;
}

/** Returns to the follower or unattached state, and schedules another election after a backoff. */
function loseElection(core: RaftCore, state: Prospective | Candidate, nowMs: number): void {
  const electionAtMs = nowMs + core.backoffMs();
  if (state.role === "prospective" && state.leaderId !== -1)
    becomeFollower(core, { epoch: state.epoch, leaderId: state.leaderId, electionAtMs }, nowMs);
  else becomeUnattached(core, { epoch: state.epoch, electionAtMs }, nowMs);
}

/** Grants or rejects a vote or pre-vote (R2 to R5). */
export function handleVoteRequest(core: RaftCore, replyTo: unknown, request: VoteRequest, nowMs: number): void {
  const error = checkVoteRequest(core, request);
  if (error !== "NONE") return respond(core, replyTo, error, false);
  if (request.candidateEpoch < core.epoch) return respond(core, replyTo, "FENCED_LEADER_EPOCH", false);
  if (request.candidateEpoch > core.epoch) observeEpoch(core, { epoch: request.candidateEpoch, leaderId: -1 }, nowMs);
  if (request.candidateEpoch > core.epoch) return respond(core, replyTo, "UNKNOWN_LEADER_EPOCH", false);
  const isUpToDate = isCandidateUpToDate(core, request);
  if (!isUpToDate && core.abstainsUntil !== null) core.hasOutrankedCandidate = true;
  if (!isUpToDate || !(request.preVote ? grantsPreVote(core, nowMs) : grantsVote(core, request)))
    return respond(core, replyTo, "NONE", false);
  const isAbstaining = abstains(core, request.lastOffset);
  if (request.preVote) yieldToCandidate(core, nowMs);
  else {
    if (!isAbstaining) core.vote(request.candidateId, request.candidateDirectoryId);
    postponeElection(core, nowMs);
  }
  core.reply(replyTo, { ...voteResponse(core, "NONE", !isAbstaining), ...(isAbstaining && { isEndorsed: true }) });
}

function checkVoteRequest(core: RaftCore, request: VoteRequest): VoteResponse["error"] {
  const { config } = core;
  if (core.isOtherCluster(request)) return "INCONSISTENT_CLUSTER_ID";
  if (request.voterId !== -1 && request.voterId !== core.selfId) return "INVALID_VOTER_KEY";
  if (request.voterDirectoryId !== ZERO_UUID && request.voterDirectoryId !== config.directoryId)
    return "INVALID_VOTER_KEY";
  if (!core.isVoter || !config.voters.includes(request.candidateId)) return "INCONSISTENT_VOTER_SET";
  const isLastEpochTooHigh = request.preVote
    ? request.lastEpoch > request.candidateEpoch
    : request.lastEpoch >= request.candidateEpoch;
  if (request.lastEpoch < 0 || request.lastOffset < 0 || isLastEpochTooHigh) return "INVALID_REQUEST";
  return "NONE";
}

/** Whether the candidate's log is at least as up to date as the local log, by last epoch and then end offset. */
function isCandidateUpToDate(core: RaftCore, request: VoteRequest): boolean {
  const lastEpoch = core.lastEpoch();
  if (request.lastEpoch !== lastEpoch) return request.lastEpoch > lastEpoch;
  return request.lastOffset >= core.log.logEndOffset;
}

/** Only a node without a live leader grants a pre-vote, so a partitioned voter cannot disrupt a healthy quorum. */
function grantsPreVote(core: RaftCore, nowMs: number): boolean {
  const { state } = core;
  switch (state.role) {
    case "unattached":
    case "prospective":
    case "candidate":
    case "resigned":
      return true;
    case "leader":
      return false;
    case "follower":
      return nowMs >= state.leaderAliveUntilMs || core.isUnreachable(state.leaderId, nowMs);
  }
}

function grantsVote(core: RaftCore, request: VoteRequest): boolean {
  if (core.votedId !== -1)
    return core.votedId === request.candidateId && core.votedDirectoryId === request.candidateDirectoryId;
  const { state } = core;
  return state.role === "unattached" || (state.role === "prospective" && state.leaderId === -1);
}

/** After granting a vote, restarts the election timer and abandons any pre-vote, so the candidate has time to win. */
function postponeElection(core: RaftCore, nowMs: number): void {
  const electionAtMs = nowMs + core.electionTimeoutMs();
  if (core.state.role === "unattached") core.state.electionAtMs = electionAtMs;
  else if (core.state.role === "prospective") becomeUnattached(core, { epoch: core.epoch, electionAtMs }, nowMs);
}

/** After granting a pre-vote, briefly delays this node's own election to avoid a split vote. */
function yieldToCandidate(core: RaftCore, nowMs: number): void {
  const { state } = core;
  if (state.role !== "unattached" && state.role !== "follower") return;
  state.electionAtMs = Math.max(state.electionAtMs, nowMs + 4 * core.config.timings.electionStaggerMs);
}

function respond(core: RaftCore, replyTo: unknown, error: VoteResponse["error"], voteGranted: boolean): void {
  core.reply(replyTo, voteResponse(core, error, voteGranted));
}

function voteResponse(core: RaftCore, error: VoteResponse["error"], voteGranted: boolean): VoteResponse {
  return { type: "vote", error, leaderEpoch: core.epoch, leaderId: core.leaderId, voteGranted };
}
