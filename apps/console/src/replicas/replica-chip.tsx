import { Check, Crown, X } from "lucide-react";
import { formatInteger } from "../format/numbers.ts";
import { classNames } from "../ui/class-names.ts";
import { replicaState } from "./replica-state.ts";
import type { ReplicaState } from "./replica-state.ts";

export interface ReplicaStatus {
  readonly node: number;
  readonly isLeader: boolean;
  readonly inIsr: boolean;
  /** The broker is down, frozen or unknown. */
  readonly offline: boolean;
  readonly lag: number | null;
}

const stateLabels: Record<ReplicaState, string> = {
  leader: "leader",
  "in-sync": "in sync",
  "catching-up": "out of sync, catching up",
  offline: "offline",
};

const styles: Record<ReplicaState, string> = {
  leader: "border-transparent bg-accent text-accent-ink",
  "in-sync": "border-g-green text-ink",
  "catching-up": "border-dashed border-g-orange text-warn",
  offline: "border-dashed border-g-red text-bad hatched",
};

/** The role that an offline replica still has in the metadata. */
function offlineSuffix({ isLeader, inIsr }: ReplicaStatus): string {
  return isLeader ? ", no new leader elected yet" : inIsr ? ", still in the ISR" : "";
}

/** A replica badge. Crown: leader. Check mark: in the ISR. Dashed, with its lag: catching up. Hatched: offline. */
export function ReplicaChip({ replica, testId }: { replica: ReplicaStatus; testId?: string }) {
  const state = replicaState(replica);
  const lag =
    state === "catching-up" && replica.lag !== null && replica.lag > 0 ? `(\u2212${formatInteger(replica.lag)})` : null;
  return (
    <span
      data-testid={testId}
      data-state={state}
      data-in-isr={replica.inIsr}
      title={`Broker ${replica.node}: ${stateLabels[state]}${state === "offline" ? offlineSuffix(replica) : ""}`}
      className={classNames(
        "inline-flex h-5 items-center gap-1 rounded-full border px-1.5 text-2xs font-semibold num",
        styles[state],
      )}
    >
      {replica.node}
      {state === "leader" && <Crown aria-hidden size={11} />}
      {state === "in-sync" && <Check aria-hidden size={11} strokeWidth={3} className="text-good" />}
      {state === "offline" && <X aria-hidden size={11} strokeWidth={3} />}
      {lag}
      <span className="sr-only">{stateLabels[state]}</span>
    </span>
  );
}
