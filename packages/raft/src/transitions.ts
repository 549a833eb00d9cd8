/**
 * Transitions with several triggers: following a leader, becoming unattached, and reacting to the epoch that another
 * node reports.
 */
import { invariant, type NodeId } from "@vitrine/core";
import type { RaftCore } from "./raft-core.ts";

/** Follows a leader of this or a higher epoch. By default, the next election is due after one fetch timeout. */
export function becomeFollower(
  core: RaftCore,
  to: { readonly epoch: number; readonly leaderId: NodeId; readonly electionAtMs?: number },
  nowMs: number,
): void {
  invariant(to.leaderId !== core.selfId, `node ${core.selfId} would follow itself in epoch ${to.epoch}`);
  core.enter({
    role: "follower",
    epoch: to.epoch,
    leaderId: to.leaderId,
    leaderAliveUntilMs: -1,
    electionAtMs: to.electionAtMs ?? nowMs + core.config.timings.fetchTimeoutMs + core.staggerMs(to.leaderId),
    fetchAtMs: nowMs,
    download: null,
    leaderHighWatermark: null,
  });
}

/** Enters the state without a known leader. The node starts leader discovery, and a voter schedules an election. */
export function becomeUnattached(
  core: RaftCore,
  to: { readonly epoch: number; readonly electionAtMs?: number },
  nowMs: number,
): void {
  const electionAtMs = core.isVoter ? (to.electionAtMs ?? nowMs + core.electionTimeoutMs()) : Number.POSITIVE_INFINITY;
  core.enter({ role: "unattached", epoch: to.epoch, electionAtMs, discoverAtMs: nowMs });
}

/** Applies the epoch and leader (-1 if unknown) that another node reported. Older epochs are ignored. */
export function observeEpoch(
  core: RaftCore,
  reported: { readonly epoch: number; readonly leaderId: NodeId },
  nowMs: number,
): void {
  if (reported.epoch < core.epoch) return;
  if (reported.epoch > core.epoch) return adoptHigherEpoch(core, reported, nowMs);
  if (reported.leaderId === -1 || reported.leaderId === core.selfId) return;
  const { state } = core;
  switch (state.role) {
    case "candidate":
      return becomeFollower(core, reported, nowMs);
    case "unattached":
      // If that leader has just refused a connection, the report predates its exit.
      if (!core.isUnreachable(reported.leaderId, nowMs)) becomeFollower(core, reported, nowMs);
      return;
    case "prospective":
      invariant(state.leaderId === -1 || state.leaderId === reported.leaderId, twoLeaders(reported, state.leaderId));
      if (!core.isUnreachable(reported.leaderId, nowMs)) becomeFollower(core, reported, nowMs);
      return;
    case "follower":
      return invariant(state.leaderId === reported.leaderId, twoLeaders(reported, state.leaderId));
    case "leader":
    case "resigned":
      return invariant(false, twoLeaders(reported, core.selfId));
  }
}

function adoptHigherEpoch(
  core: RaftCore,
  reported: { readonly epoch: number; readonly leaderId: NodeId },
  nowMs: number,
): void {
  // If the reported leader is this node, it has lost its state for that epoch and must not resume leadership.
  if (reported.leaderId !== -1 && reported.leaderId !== core.selfId) becomeFollower(core, reported, nowMs);
  else becomeUnattached(core, reported, nowMs);
}

function twoLeaders(reported: { readonly epoch: number; readonly leaderId: NodeId }, known: NodeId): string {
  return `two leaders in epoch ${reported.epoch}: ${known} is known, but ${reported.leaderId} was reported`;
}
