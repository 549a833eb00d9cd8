import { nodeColumns, type NodeFields, type ProcessAction } from "@vitrine/api";
import { lazy, Suspense, useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useClusterInfo, useRow } from "../../live/selectors.ts";
import { processKind } from "../../rest/processes.ts";
import { ActionButton } from "../../ui/button.tsx";
import { classNames } from "../../ui/class-names.ts";
import type { ProcessRequest } from "./process-dialog.tsx";
import {
  actionButtons,
  primaryActions,
  actionsShown,
  actionDisabledReason,
  recoveryAction,
} from "./process-actions.ts";

// Problems are part of the first page load, and the dialog is not.
const ProcessDialog = lazy(async () => ({ default: (await import("./process-dialog.tsx")).ProcessDialog }));

/** Process control buttons. Each opens the preflight dialog. Test ids are `NAME-ACTION`. */
export function NodeControls({
  node,
  name,
  onAction,
  className,
  isCompact = false,
  actions = isCompact ? primaryActions(node.state) : actionsShown(node.state),
}: {
  node: NodeFields;
  name: string;
  onAction: (request: ProcessRequest) => void;
  className?: string;
  /** Shows only the primary actions, as icons. */
  isCompact?: boolean;
  actions?: readonly ProcessAction[];
}) {
  const processControl = useClusterInfo()?.process_control ?? false;
  const noun = processKind(node);
  return (
    <div className={classNames("flex flex-wrap", isCompact ? "gap-1" : "gap-1.5", className)}>
      {actions.map((action, position) => {
        const { label, icon: Icon } = actionButtons[action];
        return (
          <ActionButton
            // Freeze keeps the focus when it becomes Unfreeze.
            key={position}
            requires={ADMINISTRATOR}
            data-testid={`${name}-${action}`}
            aria-label={`${label} ${noun} ${node.id}`}
            title={isCompact ? label : undefined}
            icon={<Icon aria-hidden size={13} />}
            // The way to break a healthy node must not look like an alert, or like the thing to do next.
            tone={action === recoveryAction(node.state) ? "default" : "ghost"}
            disabledReason={actionDisabledReason(action, { state: node.state, processControl })}
            onClick={() => onAction({ node, action })}
          >
            {isCompact ? undefined : label}
          </ActionButton>
        );
      })}
    </div>
  );
}

/** The button that brings an unavailable node back, if this gateway controls its process. */
export function RecoverButton({ node: id }: { node: string }) {
  const row = useRow("cluster", id);
  const hasControls = useClusterInfo()?.process_control === true;
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  if (row === undefined || !hasControls) return null;
  const node = nodeColumns.fields(row);
  const action = recoveryAction(node.state);
  return (
    <>
      {action !== null && <NodeControls node={node} name="problem" actions={[action]} onAction={setRequest} />}
      <Suspense>{request !== null && <ProcessDialog request={request} onClose={() => setRequest(null)} />}</Suspense>
    </>
  );
}
