import type { NodeState } from "@vitrine/api";

/** Longer than a normal election, during which having no leader is not a quorum loss. */
const ELECTION_MS = 1_000;

const UNREACHABLE: ReadonlySet<NodeState> = new Set<NodeState>(["down", "stopped", "frozen", "isolated"]);

/**
 * Decides whether to report the controller quorum as available. Silence counts as a loss only after it has lasted
 * longer than an election. If a majority of the voter processes is known to be down, the loss is reported immediately.
 */
export class QuorumWatch {
  /** Null while the quorum is reachable. There is no grace period before the first contact. */
  #silentSinceMs: number | null = Number.NEGATIVE_INFINITY;

  evaluate(nowMs: number, isReachable: boolean, voters: readonly (NodeState | null)[]): boolean {
    if (isReachable) this.#silentSinceMs = null;
    else this.#silentSinceMs ??= nowMs;
    const unreachable = voters.filter((state) => state !== null && UNREACHABLE.has(state)).length;
    if (unreachable > 0 && voters.length - unreachable < Math.floor(voters.length / 2) + 1) return false;
    return this.#silentSinceMs === null || nowMs - this.#silentSinceMs < ELECTION_MS;
  }
}
