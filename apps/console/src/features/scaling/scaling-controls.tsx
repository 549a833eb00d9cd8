import type { BrokerDrain, NodeFields } from "@vitrine/api";
import { countedWithInternal } from "@vitrine/core";
import { Plus } from "lucide-react";
import { useState } from "react";
import { toast } from "sonner";
import { ADMINISTRATOR, DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { usePolled } from "../../rest/use-polled.ts";
import { ActionButton } from "../../ui/button.tsx";
import { offerForce } from "../reassign/offer-force.ts";
import { remainingLabel, useReassignments } from "../reassign/reassignment-progress.tsx";
import { MoveDialog } from "./move-dialog.tsx";

/** Starts another broker, if this gateway controls the processes. */
export function AddBrokerButton() {
  const add = useAction({
    id: "broker.add",
    request: (http) => http.json<{ id: number }>("POST", "/brokers"),
    done: ({ id }) => `Broker ${id} has joined. "Balance replicas" gives it its share.`,
  });
  const noQuorum = useQuorumReason();
  if (useClusterInfo()?.process_control !== true) return null;
  return (
    <ActionButton
      requires={ADMINISTRATOR}
      icon={<Plus aria-hidden size={13} />}
      disabledReason={noQuorum ?? add.blockedReason}
      onClick={() => add.run()}
    >
      Add broker
    </ActionButton>
  );
}

/** For a broker that is not a voter: the buttons that fill and remove it, and the progress of its drain. */
export function ScalingControls({ node }: { node: NodeFields }) {
  const isDenied = useDenial(DESCRIBE_CLUSTER) !== null;
  const isHidden = usePointInTime() !== null || isDenied || node.roles.includes("controller") || node.epoch < 0;
  return useIsAttached() || isHidden ? null : <Controls node={node} />;
}

function Controls({ node: { id, replicas, state } }: { node: NodeFields }) {
  const [dialog, setDialog] = useState<{ removes: boolean } | null>(null);
  const path = `/brokers/${id}/drain`;
  const isMoving = (useReassignments().data?.partitions ?? 0) > 0;
  const read = (signal: AbortSignal) => http.json<BrokerDrain>("GET", path, { signal });
  const drain = usePolled(["reassignments", path], read, (last) => last.state === "none" && !isMoving).last?.data;
  const cancel = useAction({
    refresh: ["reassignments"],
    id: "broker.cancel-drain",
    request: (http, _, isForced: boolean) => http.json("DELETE", path, isForced ? { query: { force: 1 } } : {}),
    remedy: offerForce,
    done: () => `Broker ${id} accepts replicas again. "Balance replicas" restores its share.`,
  });
  const noQuorum = useQuorumReason();
  if (drain === undefined || drain.voter) return null;
  const button = (label: string, onClick: () => void, tone: "default" | "primary" = "default") => (
    <ActionButton
      requires={ADMINISTRATOR}
      disabledReason={noQuorum}
      tone={tone}
      className="min-w-0"
      aria-label={`${label}: broker ${id}`}
      onClick={onClick}
    >
      <span className="truncate">{label}</span>
    </ActionButton>
  );
  const open = (removes: boolean) => {
    // The toast of the previous step would cover the dialog's buttons.
    toast.dismiss();
    setDialog({ removes });
  };
  const acceptsReplicas = drain.state === "none" && state === "online";
  return (
    <div className="flex flex-wrap items-center gap-1.5">
      {acceptsReplicas && button("Balance replicas", () => open(false), replicas === 0 ? "primary" : "default")}
      {button("Remove", () => open(true))}
      {drain.state !== "none" && (
        <>
          {button("Keep", () => cancel.run(false))}
          <p className="text-xs tabular-nums" data-testid={`broker-${id}-drain`}>
            {drainText(drain)}
          </p>
        </>
      )}
      {dialog !== null && <MoveDialog drain={drain} {...dialog} onClose={() => setDialog(null)} />}
    </div>
  );
}

function drainText(drain: BrokerDrain): string {
  if (drain.state === "drained") return "Drained, but still registered. Remove finishes the removal.";
  const left = `Draining: ${countedWithInternal(drain.replicas, drain.internal_replicas ?? 0, "replica")} left.`;
  if (drain.waiting_for.length > 0) return `${left} Waiting for broker ${drain.waiting_for.join(", ")}.`;
  return `${left} ${drain.state === "stalled" ? "None is moving; Remove continues." : remainingLabel(drain)}`;
}
