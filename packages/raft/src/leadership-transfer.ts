/** A leader with a faulty disk or an unfit host transfers leadership to a healthy voter (R51, R53). */
import type { NodeId } from "@vitrine/core";
import type { Leader } from "./quorum-state.ts";
import type { RaftCore } from "./raft-core.ts";

/** Call on every tick of the leader. Fetches cause ticks, so this needs no deadline. */
export function shouldTransferLeadership(core: RaftCore, state: Leader, nowMs: number): boolean {
  const hasFault = core.disk.fault !== null || !core.isFit;
  if (!hasFault || !hasHealthySuccessor(core, state, nowMs)) {
    state.replaceableSinceMs = null;
    return false;
  }
  state.replaceableSinceMs ??= nowMs;
  const confirmMs = core.disk.fault === null ? core.config.timings.fetchTimeoutMs : core.disk.confirmMs;
  const dueMs = state.replaceableSinceMs + confirmMs;
  // Only a fetch after the confirmation period proves that the successor has not detected the same fault.
  const successor = state.progress.replicas.get(state.progress.successors()[0]!)!;
  return !successor.avoidsLeadership && successor.lastFetchMs >= dueMs;
}

function hasHealthySuccessor(core: RaftCore, { progress }: Leader, nowMs: number): boolean {
  const isStalled = core.disk.fault === "stalled";
  const canVote = (id: NodeId) => {
    const { lastFetchMs, fetchOffset } = progress.replicas.get(id)!;
    if (lastFetchMs < 0 || nowMs - lastFetchMs >= core.config.timings.fetchTimeoutMs) return false;
    return !isStalled || fetchOffset > core.log.durableEndOffset;
  };
  const voters = progress.successors().filter(canVote);
  // A stalled leader cannot persist its own vote.
  const votes = voters.length + (isStalled ? 0 : 1);
  return votes >= core.majority && voters.some((id) => !progress.replicas.get(id)!.avoidsLeadership);
}
