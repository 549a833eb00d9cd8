import type { NodeFields } from "@vitrine/api";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useMayControl } from "../../access/use-access.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { processKind } from "../../rest/processes.ts";
import { Button } from "../../ui/button.tsx";
import { classNames } from "../../ui/class-names.ts";
import type { ProcessRequest } from "./process-dialog.tsx";
import { actionButtons, primaryActions, actionsShown, actionDisabledReason } from "./process-actions.ts";

/** Process control buttons. Each opens the preflight dialog. Test ids are `NAME-ACTION`. */
export function NodeControls({
  node,
  name,
  onAction,
  className,
  isCompact = false,
}: {
  node: NodeFields;
  name: string;
  onAction: (request: ProcessRequest) => void;
  className?: string;
  /** Shows only the primary actions, as icons. */
  isCompact?: boolean;
}) {
  const processControl = useClusterInfo()?.process_control ?? false;
  const mayControl = useMayControl();
  const noun = processKind(node);
  return (
    <div className={classNames("flex flex-wrap", isCompact ? "gap-1" : "gap-1.5", className)}>
      {(isCompact ? primaryActions(node.state) : actionsShown(node.state)).map((action) => {
        const { label, icon: Icon } = actionButtons[action];
        return (
          <Button
            key={action}
            size="small"
            mutates
            requires={ADMINISTRATOR}
            data-testid={`${name}-${action}`}
            aria-label={`${label} ${noun} ${node.id}`}
            title={isCompact ? label : undefined}
            icon={<Icon aria-hidden size={13} className={action === "kill" ? "text-bad" : ""} />}
            disabledReason={actionDisabledReason(action, { state: node.state, processControl, mayControl })}
            onClick={() => onAction({ node, action })}
          >
            {isCompact ? undefined : label}
          </Button>
        );
      })}
    </div>
  );
}
