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

const looks: Record<NodeState, { tone: Tone; icon: LucideIcon; label: string; means: string }> = {
  online: { tone: "good", icon: CircleCheck, label: "online", means: "The node is serving requests." },
  fenced: {
    tone: "warn",
    icon: ShieldAlert,
    label: "fenced",
    means:
      "The process is running, but the broker cannot lead partitions until the controller receives its heartbeats.",
  },
  starting: {
    tone: "accent",
    icon: LoaderCircle,
    label: "starting",
    means: "The process is running but has not registered yet.",
  },
  stopping: {
    tone: "warn",
    icon: CircleDashed,
    label: "stopping",
    means: "Controlled shutdown: the broker is transferring partition leadership.",
  },
  stopped: {
    tone: "quiet",
    icon: CirclePower,
    label: "stopped",
    means: "The process shut down cleanly. Use Restart to start it.",
  },
  down: { tone: "bad", icon: CircleX, label: "down", means: "The process is not running. Use Restart to start it." },
  frozen: {
    tone: "note",
    icon: Snowflake,
    label: "frozen",
    means: "The process is suspended (SIGSTOP). Use Unfreeze to resume it.",
  },
  isolated: {
    tone: "note",
    icon: Unplug,
    label: "isolated",
    means: "Disconnected from the other nodes; clients can still reach it. Use Rejoin to reconnect it.",
  },
};

export function NodeStateBadge({ state, testId, soft = true }: { state: NodeState; testId?: string; soft?: boolean }) {
  const { tone, icon, label, means } = looks[state];
  return (
    <span title={means} className="inline-flex min-w-0">
      <Status tone={tone} icon={icon} soft={soft} testId={testId}>
        {label}
      </Status>
    </span>
  );
}
