import type { NodeState, ProcessAction } from "@vitrine/api";
import type { LucideIcon } from "lucide-react";
import { CirclePower, Link2, Play, RotateCcw, Skull, Snowflake, Unplug } from "lucide-react";

export interface ActionButton {
  readonly action: ProcessAction;
  readonly label: string;
  readonly icon: LucideIcon;
  /** The effect on the process, shown in the dialog. */
  readonly description: string;
  /** The result, shown in the toast. */
  readonly done: string;
  readonly danger?: boolean;
}

export const actionButtons: Record<ProcessAction, ActionButton> = {
  stop: {
    action: "stop",
    label: "Stop",
    icon: CirclePower,
    description: "SIGTERM: controlled shutdown. The node transfers partition leadership, then exits.",
    done: "is stopping",
  },
  kill: {
    action: "kill",
    label: "Kill",
    icon: Skull,
    description: "SIGKILL: the process exits immediately, as in a crash.",
    done: "was killed",
    danger: true,
  },
  restart: {
    action: "restart",
    label: "Restart",
    icon: RotateCcw,
    description: "Starts the process again. A running process gets a controlled shutdown first.",
    done: "is restarting",
  },
  freeze: {
    action: "freeze",
    label: "Freeze",
    icon: Snowflake,
    description: "SIGSTOP: the process is suspended and stops responding. Its connections stay open.",
    done: "is frozen",
  },
  unfreeze: {
    action: "unfreeze",
    label: "Unfreeze",
    icon: Play,
    description: "SIGCONT: the suspended process resumes.",
    done: "has resumed",
  },
  isolate: {
    action: "isolate",
    label: "Isolate",
    icon: Unplug,
    description: "Network partition: the node is disconnected from the other nodes. Clients can still reach it.",
    done: "is isolated from the other nodes",
  },
  rejoin: {
    action: "rejoin",
    label: "Rejoin",
    icon: Link2,
    description:
      "Ends the network partition: the node reconnects to the other nodes. " +
      "It discards any records that it took as leader and that the new leaders do not have.",
    done: "has rejoined the cluster",
  },
};

/** A node's buttons. Freeze and unfreeze share a position, as do isolate and rejoin. */
export function actionsShown(state: NodeState): readonly ProcessAction[] {
  return [
    "kill",
    "stop",
    state === "frozen" ? "unfreeze" : "freeze",
    state === "isolated" ? "rejoin" : "isolate",
    "restart",
  ];
}

/** The subset of actions that fits a column header of the live map. */
export function primaryActions(state: NodeState): readonly ProcessAction[] {
  return actionsShown(state).filter((action) => action !== "stop" && action !== "isolate");
}

/** The action that brings a node back from this state; null if it needs none or recovers automatically. */
export function recoveryAction(state: NodeState): ProcessAction | null {
  if (state === "down" || state === "stopped") return "restart";
  return state === "frozen" ? "unfreeze" : state === "isolated" ? "rejoin" : null;
}

/** Why the action is disabled; null if it is available. */
export function actionDisabledReason(
  action: ProcessAction,
  { state, processControl }: { state: NodeState; processControl: boolean },
): string | null {
  if (!processControl) return "Process control is unavailable: this gateway does not manage the cluster's processes.";
  const gone = state === "down" || state === "stopped";
  if (gone) return action === "restart" ? null : "The process is not running. Use Restart to start it.";
  if (state === "stopping" && action !== "kill") return "The process is shutting down. Wait, or kill it.";
  if (state === "frozen" && (action === "stop" || action === "isolate"))
    return "The process is frozen. Unfreeze it first, or kill it.";
  if (state === "isolated" && action === "freeze") return "The node is isolated. Use Rejoin first.";
  return null;
}
