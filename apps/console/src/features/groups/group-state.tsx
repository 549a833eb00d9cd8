import type { GroupFields, GroupState, GroupStatus } from "@vitrine/api";
import { CircleCheck, CircleDashed, CircleOff, LoaderCircle, RefreshCw } from "lucide-react";
import type { LucideIcon } from "lucide-react";
import { Status } from "../../ui/status.tsx";
import type { Tone } from "../../ui/status.tsx";

export const stateStyles: Record<
  GroupState,
  { readonly tone: Tone; readonly icon: LucideIcon; readonly label: string; readonly description: string }
> = {
  Stable: {
    tone: "good",
    icon: CircleCheck,
    label: "Stable",
    description: "Every member has its assignment and is consuming.",
  },
  PreparingRebalance: {
    tone: "note",
    icon: RefreshCw,
    label: "Preparing rebalance",
    description: "The coordinator is waiting for the members to rejoin.",
  },
  CompletingRebalance: {
    tone: "note",
    icon: LoaderCircle,
    label: "Completing rebalance",
    description: "All members have joined; the coordinator is waiting for the group leader's assignment.",
  },
  Assigning: {
    tone: "note",
    icon: RefreshCw,
    label: "Assigning",
    description: "The members or topics changed; the coordinator will compute a new assignment.",
  },
  Reconciling: {
    tone: "note",
    icon: LoaderCircle,
    label: "Reconciling",
    description: "Members revoke and acquire partitions independently; unaffected members keep consuming.",
  },
  Empty: {
    tone: "quiet",
    icon: CircleDashed,
    label: "Empty",
    description: "The group has no members. Its committed offsets are retained.",
  },
  Dead: { tone: "bad", icon: CircleOff, label: "Dead", description: "The group is being removed." },
};

export function GroupStateBadge({ state, testId }: { state: GroupState; testId?: string }) {
  const { tone, icon, label, description } = stateStyles[state];
  return (
    <span title={description} className="inline-flex max-w-full min-w-0 align-middle">
      <Status tone={tone} icon={icon} testId={testId}>
        {label}
      </Status>
    </span>
  );
}

/** Short health labels for table cells. */
export const healthLabels: Record<GroupStatus, string> = {
  caught_up: "keeping up",
  idle: "idle",
  draining: "draining",
  behind: "behind",
  growing: "falling behind",
  rebalancing: "rebalancing",
  rewound: "rewound",
  stalled: "stalled",
  stopped: "stopped",
  unknown: "unknown",
};

/** A group's health in a word or two. Its `verdict` alone does not show why it makes no progress. */
export function healthLabel({ verdict, verdict_text: text, blocked_by: cause }: GroupFields): string {
  if (cause) return "waits for cluster";
  return text.startsWith("Busy") ? "busy" : healthLabels[verdict];
}

/** Only a stall is always a problem. Otherwise the group's level says whether its lag is one. */
export const healthTones: Record<GroupStatus, Tone> = {
  caught_up: "good",
  idle: "quiet",
  draining: "accent",
  behind: "note",
  growing: "note",
  rebalancing: "note",
  rewound: "note",
  stalled: "warn",
  stopped: "note",
  unknown: "quiet",
};
