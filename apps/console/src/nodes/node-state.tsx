import type { NodeState } from "@vitrine/api";
import {
  CircleCheck,
  CircleDashed,
  CirclePower,
  CircleX,
  LoaderCircle,
  ShieldAlert,
  Snowflake,
  Unplug,
} from "lucide-react";
import type { LucideIcon } from "lucide-react";
import { Status } from "../ui/status.tsx";
import type { Tone } from "../ui/status.tsx";

const styles: Record<NodeState, { tone: Tone; icon: LucideIcon; label: string; description: string }> = {
  online: { tone: "good", icon: CircleCheck, label: "online", description: "The node is serving requests." },
  fenced: {
    tone: "warn",
    icon: ShieldAlert,
    label: "fenced",
    description:
      "The process is running, but the broker cannot lead partitions until the controller receives its heartbeats.",
  },
  starting: {
    tone: "accent",
    icon: LoaderCircle,
    label: "starting",
    description: "The process is running but has not registered yet.",
  },
  stopping: {
    tone: "warn",
    icon: CircleDashed,
    label: "stopping",
    description: "Controlled shutdown: the broker is transferring partition leadership.",
  },
  stopped: {
    tone: "quiet",
    icon: CirclePower,
    label: "stopped",
    description: "The process shut down cleanly. Use Restart to start it.",
  },
  down: {
    tone: "bad",
    icon: CircleX,
    label: "down",
    description: "The process is not running. Use Restart to start it.",
  },
  frozen: {
    tone: "note",
    icon: Snowflake,
    label: "frozen",
    description: "The process is suspended (SIGSTOP). Use Unfreeze to resume it.",
  },
  isolated: {
    tone: "note",
    icon: Unplug,
    label: "isolated",
    description: "Disconnected from the other nodes; clients can still reach it. Use Rejoin to reconnect it.",
  },
};

export function NodeStateBadge({ state, testId, soft = true }: { state: NodeState; testId?: string; soft?: boolean }) {
  const { tone, icon, label, description } = styles[state];
  return (
    <span title={description} className="inline-flex min-w-0">
      <Status tone={tone} icon={icon} soft={soft} testId={testId}>
        {label}
      </Status>
    </span>
  );
}
