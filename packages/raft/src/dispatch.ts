/** Routes each event to the handler for its type and the node's current state. */
import { type ErrorName, type NodeId, unreachable } from "@vitrine/core";
import {
  handleVoteRequest,
  handleVoteResponse,
  voterReconnected,
  startPreVote,
  tickElection,
  voteRequestFailed,
} from "./election.ts";
import type { RaftEvent, SendFailure } from "./events.ts";
import { finishColdRead, rejectFetch, serveFetch } from "./fetch-service.ts";
import {
  fetchFailed,
  handleBeginQuorumEpoch,
  handleEndQuorumEpoch,
  handleFetchResponse,
  handleLeaderLoss,
  tickFollower,
  tickUnattached,
} from "./follower.ts";
import { advanceHighWatermark, announceLeadership, resign, retryEndQuorumEpoch, tickLeader } from "./leader.ts";
import type { FetchRequest, FetchSnapshotRequest, RaftRequest, RaftResponse } from "./messages.ts";
import type { RaftCore } from "./raft-core.ts";
import { handleSnapshotResponse, rejectFetchSnapshot, serveSnapshot } from "./snapshots.ts";
import { observeEpoch } from "./transitions.ts";

/** Acts on the deadlines of the current state that have passed. */
export function tick(core: RaftCore, nowMs: number): void {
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

export function dispatch(core: RaftCore, event: RaftEvent, nowMs: number): void {
  switch (event.type) {
    case "request":
      return handleRequest(core, event.replyTo, event.request, nowMs);
    case "response":
      return handleResponse(core, event.from, event.requestId, event.response, nowMs);
    case "requestFailed":
      return handleFailure(core, event.to, event.requestId, event.reason, nowMs);
    case "read":
    case "readFailed": {
      const batches = event.type === "read" ? event.batches : [];
      if (core.history.onRead(event.id, batches) && core.state.role === "follower") core.state.fetchAtMs = nowMs;
      return finishColdRead(core, event.id, event.type === "read" ? { batches } : { error: event.error });
    }
    case "peerRefused":
      return onConnectionRefused(core, event.nodeId, nowMs);
    case "peerConnected":
      return onConnected(core, event.nodeId, nowMs);
    case "storeFailed":
      if (core.state.role === "leader") resign(core, nowMs);
      core.failed = true;
      return;
    case "disk":
      core.disk = event.disk;
      return;
    case "fitness":
      core.isFit = event.isFit;
      return;
    case "committed":
    case "tick":
      return;
    default:
      return unreachable(event);
  }
}

function handleRequest(core: RaftCore, replyTo: unknown, request: RaftRequest, nowMs: number): void {
  core.connectionRefusedAtMs.delete(senderOf(request));
  switch (request.type) {
    case "vote":
      return handleVoteRequest(core, replyTo, request, nowMs);
    case "beginQuorumEpoch":
      return handleBeginQuorumEpoch(core, replyTo, request, nowMs);
    case "endQuorumEpoch":
      return handleEndQuorumEpoch(core, replyTo, request, nowMs);
    case "fetch": {
      const error = checkFetch(core, request, nowMs);
      if (error !== null) return rejectFetch(core, replyTo, error);
      if (core.state.role === "leader") serveFetch(core, core.state, { replyTo, request }, nowMs);
      return;
    }
    case "fetchSnapshot": {
      const error = checkFetch(core, request, nowMs);
      if (error !== null) return rejectFetchSnapshot(core, replyTo, request, error);
      if (core.state.role === "leader") serveSnapshot(core, core.state, { replyTo, request }, nowMs);
      return;
    }
    default:
      return unreachable(request);
  }
}

/** Validates the cluster id, epoch and leadership for Fetch and FetchSnapshot. Returns null if they are valid. */
function checkFetch(core: RaftCore, request: FetchRequest | FetchSnapshotRequest, nowMs: number): ErrorName | null {
  if (core.isOtherCluster(request)) return "INCONSISTENT_CLUSTER_ID";
  if (request.currentLeaderEpoch > core.epoch) {
    observeEpoch(core, { epoch: request.currentLeaderEpoch, leaderId: -1 }, nowMs);
    return "UNKNOWN_LEADER_EPOCH";
  }
  if (core.state.role !== "leader") return "NOT_LEADER_OR_FOLLOWER";
  if (request.currentLeaderEpoch !== -1 && request.currentLeaderEpoch < core.epoch) return "FENCED_LEADER_EPOCH";
  return null;
}

function handleResponse(core: RaftCore, from: NodeId, requestId: number, response: RaftResponse, nowMs: number): void {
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

function handleFailure(core: RaftCore, to: NodeId, requestId: number, reason: SendFailure, nowMs: number): void {
  const sent = core.inFlight.fail(requestId, to);
  if (reason === "refused") onConnectionRefused(core, to, nowMs);
  if (!sent) return;
  if (sent.type === "vote") voteRequestFailed(core, to, reason === "refused", nowMs);
  if (sent.type === "endQuorumEpoch" && reason !== "refused") retryEndQuorumEpoch(core, to);
  const { state } = core;
  if (state.role === "follower" && (sent.type === "fetch" || sent.type === "fetchSnapshot"))
    fetchFailed(core, state, nowMs);
}

function onConnectionRefused(core: RaftCore, nodeId: NodeId, nowMs: number): void {
  core.connectionRefusedAtMs.set(nodeId, nowMs);
  const { state } = core;
  if (state.role === "follower" && state.leaderId === nodeId) handleLeaderLoss(core, state, nowMs);
  else voteRequestFailed(core, nodeId, true, nowMs);
}

function onConnected(core: RaftCore, nodeId: NodeId, nowMs: number): void {
  core.connectionRefusedAtMs.delete(nodeId);
  voterReconnected(core, nodeId);
  announceLeadership(core, nodeId);
  const { state } = core;
  if (state.role !== "unattached" || !core.config.voters.includes(nodeId)) return;
  state.discoverAtMs = nowMs;
  if (!core.isVoter) return;
  // Speeds up cluster startup by shortening the backoff of an election that failed before the other voters were up.
  if (core.votedId === -1 || core.votedId === core.selfId)
    state.electionAtMs = Math.min(state.electionAtMs, nowMs + core.staggerMs(-1) + core.config.timings.retryBackoffMs);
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
