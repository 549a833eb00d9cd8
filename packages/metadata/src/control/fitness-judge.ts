/**
 * Decides from the brokers' reports which faults each host has (HF20 to HF24). A broker testifies to its own clock and
 * installation. Only its peers can testify that they cannot reach it, or that a second process claims its id.
 *
 * The reports are not persisted. A new controller starts with the recorded faults, and keeps each until there is
 * evidence that it has ended.
 */
import type { ClockVerdict, FitnessReport } from "@vitrine/protocol/types";
import type { HostFault, HostFaultReason, NodeId } from "@vitrine/core";

/** A clock error is recorded again only if it changes by this much, because every measurement differs slightly. */
const CLOCK_CHANGE_MIN_MS = 60_000;

type PeerReason = Extract<HostFaultReason, "unreachable" | "duplicate-id">;

export class FitnessJudge {
  /** How long a fault outlasts its last evidence, and how long a replaced installation waits before it has effect. */
  readonly #settleMs: number;
  readonly #reports = new Map<NodeId, FitnessReport>();
  /** When peers last testified to a fault, by broker and reason. */
  readonly #lastEvidenceMs = new Map<NodeId, Partial<Record<PeerReason, number>>>();
  readonly #replacedSinceMs = new Map<NodeId, number>();

  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  /** Takes the report of an unfenced broker. Returns the brokers to judge: itself, and those that it accuses. */
  report(id: NodeId, report: FitnessReport, nowMs: number): Set<NodeId> {
    this.#reports.set(id, report);
    if (report.canLoadCode) this.#replacedSinceMs.delete(id);
    else if (!this.#replacedSinceMs.has(id)) this.#replacedSinceMs.set(id, nowMs);
    return new Set([id, ...report.unreachable, ...report.duplicates.map((duplicate) => duplicate.id)]);
  }

  /** The broker was fenced or has restarted, so its earlier report no longer counts. */
  forget(id: NodeId): void {
    this.#reports.delete(id);
    this.#replacedSinceMs.delete(id);
    this.#lastEvidenceMs.delete(id);
  }

  /** The faults that a broker should have now, given those that are recorded. */
  faultsOf(id: NodeId, recorded: readonly HostFault[], nowMs: number): HostFault[] {
    const own = this.#reports.get(id);
    const recordedFault = (...reasons: HostFaultReason[]) => recorded.find(({ reason }) => reasons.includes(reason));
    const witnessed = (reason: PeerReason, fault: HostFault | undefined) =>
      this.#withSettling(id, reason, { current: fault, recorded: recordedFault(reason) }, nowMs);
    const isReplaced = own === undefined ? recordedFault("installation") !== undefined : !own.canLoadCode;
    return [
      clockFault(own?.clock ?? { type: "unknown" }, recordedFault("clock", "clock-unconfirmed")),
      witnessed(
        "unreachable",
        this.#unreachableFault(id) ?? (this.#isReachedByAll(id) ? undefined : recordedFault("unreachable")),
      ),
      witnessed("duplicate-id", this.#duplicateFault(id)),
      isReplaced ? { reason: "installation" as const } : undefined,
    ].filter((fault) => fault !== undefined);
  }

  /**
   * Whether an unfit broker's leaderships should move now. The brokers of `vitrine up` share one installation, and
   * notice its replacement a second or two apart. Without a wait, the last one would receive every leadership.
   */
  isMoveDue(id: NodeId, faults: readonly HostFault[], nowMs: number): boolean {
    if (faults.some(({ reason }) => reason !== "installation" && reason !== "clock-unconfirmed")) return true;
    return nowMs - (this.#replacedSinceMs.get(id) ?? nowMs) >= this.#settleMs;
  }

  /**
   * One failed link is enough, because the broker at its other end cannot follow this one. But a broker that fails to
   * reach several others probably has a problem with its own outgoing connections, so its testimony counts only
   * against those that no other broker reaches either.
   */
  #unreachableFault(id: NodeId): HostFault | undefined {
    const isReached = this.#reports.values().some(({ reached }) => reached.includes(id));
    const peers = [...this.#reports]
      .filter(([, { unreachable }]) => unreachable.includes(id) && (unreachable.length === 1 || !isReached))
      .map(([peer]) => peer);
    return peers.length === 0 ? undefined : { reason: "unreachable", peers: peers.toSorted((a, b) => a - b) };
  }

  /**
   * A witness that has just started needs several timeouts to find a silent port again, so its silence does not clear
   * the fault. One that cannot connect to several brokers might never succeed, and is not waited for.
   */
  #isReachedByAll(id: NodeId): boolean {
    return [...this.#reports].every(
      ([peer, { reached, unreachable }]) => peer === id || reached.includes(id) || unreachable.length > 1,
    );
  }

  #duplicateFault(id: NodeId): HostFault | undefined {
    const addresses = [...this.#reports.values()]
      .flatMap(({ duplicates }) => duplicates)
      .flatMap((duplicate) => (duplicate.id === id ? [duplicate.address] : []));
    // Peers may see different addresses, and the choice must not depend on the order of their reports.
    const [address] = addresses.toSorted();
    return address === undefined ? undefined : { reason: "duplicate-id", address };
  }

  /**
   * Keeps a recorded fault for a while after its last evidence. That bridges a restart of the witness or of the
   * controller, and keeps a port that opens and closes from moving leaderships back and forth.
   */
  #withSettling(
    id: NodeId,
    reason: PeerReason,
    { current, recorded }: { readonly current: HostFault | undefined; readonly recorded: HostFault | undefined },
    nowMs: number,
  ): HostFault | undefined {
    if (current === undefined && recorded === undefined) return undefined;
    const times = this.#lastEvidenceMs.get(id) ?? {};
    const lastEvidenceMs = current === undefined ? (times[reason] ?? nowMs) : nowMs;
    this.#lastEvidenceMs.set(id, { ...times, [reason]: lastEvidenceMs });
    return current ?? (nowMs - lastEvidenceMs < this.#settleMs ? recorded : undefined);
  }
}

function clockFault(verdict: ClockVerdict, recorded: HostFault | undefined): HostFault | undefined {
  if (verdict.type === "agrees") return undefined;
  if (verdict.type === "unknown") return recorded;
  const { fault } = verdict;
  // A majority has found this clock wrong. It does not become right because one of that majority has stopped.
  if (recorded?.reason === "clock" && fault.reason === "clock-unconfirmed") return recorded;
  const isSame =
    recorded?.reason === fault.reason && Math.abs(differenceOf(recorded) - differenceOf(fault)) < CLOCK_CHANGE_MIN_MS;
  return isSame ? recorded : fault;
}

function differenceOf(fault: HostFault): number {
  if (fault.reason === "clock") return fault.aheadMs;
  return fault.reason === "clock-unconfirmed" ? (fault.behind?.byMs ?? 0) : 0;
}
