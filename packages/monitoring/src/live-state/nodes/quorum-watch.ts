import type { NodeState } from "@vitrine/api";

/** Longer than a normal election, during which having no leader is not a quorum loss. */
const ELECTION_MS = 1_000;
/**
 * A voter that is frozen or isolated closes no connections. The others first wait for their fetch timeout of 2 s, and
 * may then need two rounds of up to 2 s each, counted here from the time at which this node has noticed the silence.
 */
const ELECTION_AFTER_TIMEOUT_MS = 5_000;

const UNREACHABLE: ReadonlySet<NodeState> = new Set<NodeState>(["down", "stopped", "frozen", "isolated"]);

/**
 * Decides whether to report the controller quorum as available. Silence counts as a loss only after it has lasted
 * longer than an election. If a majority of the voter processes is known to be down, the loss is reported immediately.
 */
export class QuorumWatch {
  /** Null while the quorum is reachable. There is no grace period before the first contact. */
  #silentSinceMs: number | null = Number.NEGATIVE_INFINITY;
  #hasQuorum = false;

  /** `nowMs` omits the pauses of this process, and `awakeMs` is the time since the last one. */
  evaluate(nowMs: number, isReachable: boolean, voters: readonly (NodeState | null)[], awakeMs: number): boolean {
    if (isReachable) this.#silentSinceMs = null;
    else this.#silentSinceMs ??= nowMs;
    const majority = Math.floor(voters.length / 2) + 1;
    const unreachable = voters.filter((state) => state !== null && UNREACHABLE.has(state)).length;
    const awaitsTimeout =
      voters.some((state) => state === "frozen" || state === "isolated") &&
      voters.filter((state) => state === "online").length >= majority;
    // Voters that have slept with this process all find their timeouts expired, and their first round is often split.
    const followsPause = awakeMs - (nowMs - (this.#silentSinceMs ?? nowMs)) < ELECTION_AFTER_TIMEOUT_MS;
    const electionMs = awaitsTimeout || followsPause ? ELECTION_AFTER_TIMEOUT_MS : ELECTION_MS;
    // A quorum that was reported as lost returns only with a contact.
    const isElecting = this.#hasQuorum && nowMs - (this.#silentSinceMs ?? nowMs) < electionMs;
    const lacksMajority = unreachable > 0 && voters.length - unreachable < majority;
    return (this.#hasQuorum = !lacksMajority && (isReachable || isElecting));
  }
}
