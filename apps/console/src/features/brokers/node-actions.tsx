import type { NodeFields, ProcessAction } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { Settings2, Shuffle } from "lucide-react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { processKind } from "../../rest/processes.ts";
import { ActionMenu, MenuItem, MenuSeparator } from "../../ui/action-menu.tsx";
import { NodeControls } from "./node-controls.tsx";
import { actionButtons, actionDisabledReason, actionsShown, recoveryAction } from "./process-actions.ts";
import type { ProcessRequest } from "./process-dialog.tsx";

interface NodeActionsProps {
  node: NodeFields;
  onAction: (request: ProcessRequest) => void;
}

/** One button, which kills a running node or brings a broken one back, and a menu of the other actions. */
export function NodeActions({ node, onAction }: NodeActionsProps) {
  const navigate = useNavigate({ from: "/c/$id" });
  const processControl = useClusterInfo()?.process_control ?? false;
  // In a historical view, the controls stay in their places and say why they are disabled.
  const hasControls = usePointInTime() !== null || processControl;
  const kind = processKind(node);
  const name = `${kind}-${node.id}`;
  const broker = String(node.id);
  const main: ProcessAction = recoveryAction(node.state) ?? "kill";
  const others = hasControls ? actionsShown(node.state).filter((action) => action !== main) : [];
  const isBroker = node.roles.includes("broker");
  if (!hasControls && !isBroker) return null;
  return (
    <div className="flex shrink-0 gap-1.5">
      {hasControls && <NodeControls node={node} name={name} actions={[main]} onAction={onAction} />}
      <ActionMenu label={`More actions for ${kind} ${node.id}`} testId={`${name}-menu`}>
        {others.map((action) => (
          <MenuItem
            key={action}
            mutates
            icon={actionButtons[action].icon}
            requires={ADMINISTRATOR}
            disabledReason={actionDisabledReason(action, { state: node.state, processControl })}
            onSelect={() => onAction({ node, action })}
            testId={`${name}-${action}`}
          >
            {actionButtons[action].label}
          </MenuItem>
        ))}
        {isBroker && hasControls && <MenuSeparator />}
        {isBroker && (
          <MenuItem
            icon={Settings2}
            onSelect={() =>
              void navigate({ to: "/c/$id/brokers/$broker", params: { broker }, search: { tab: "config" } })
            }
            testId={`${name}-config`}
          >
            Configuration
          </MenuItem>
        )}
        {isBroker && node.replicas > 0 && (
          <MenuItem
            icon={Shuffle}
            onSelect={() => void navigate({ to: "/c/$id/reassignments", search: { goal: "empty", broker } })}
            testId={`${name}-empty`}
          >
            Drain broker
          </MenuItem>
        )}
      </ActionMenu>
    </div>
  );
}
