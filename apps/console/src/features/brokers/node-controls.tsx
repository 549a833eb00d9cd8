import type { NodeFields } from "@vitrine/api";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useMayControl } from "../../access/use-access.ts";
import { useClusterInfo } from "../../live/selectors.ts";
import { processKind } from "../../rest/processes.ts";
import { Button } from "../../ui/button.tsx";
import { classNames } from "../../ui/class-names.ts";
import type { ProcessAct } from "./process-dialog.tsx";
import { actionButtons, primaryActions, actionsShown, whyNot } from "./process-actions.ts";

/** Process control buttons. Each opens the preflight dialog. Test ids are `NAME-ACTION`. */
export function NodeControls({
  node,
  name,
  onAct,
  className,
  isCompact = false,
}: {
  node: NodeFields;
  name: string;
  onAct: (act: ProcessAct) => void;
  className?: string;
  /** Shows only the primary actions, as icons. */
  isCompact?: boolean;
}) {
  const processControl = useClusterInfo()?.process_control ?? false;
  const mayControl = useMayControl();
  const noun = processKind(node);
  return (
    <div className={classNames("flex flex-wrap", isCompact ? "gap-1" : "gap-1.5", className)}>
      {(isCompact ? primaryActions(node.state) : actionsShown(node.state)).map((verb) => {
        const { label, icon: Icon } = actionButtons[verb];
        return (
          <Button
            key={verb}
            size="small"
            act
            requires={ADMINISTRATOR}
            data-testid={`${name}-${verb}`}
            aria-label={`${label} ${noun} ${node.id}`}
            title={isCompact ? label : undefined}
            icon={<Icon aria-hidden size={13} className={verb === "kill" ? "text-bad" : ""} />}
            disabledReason={whyNot(verb, { state: node.state, processControl, mayControl })}
            onClick={() => onAct({ node, verb })}
          >
            {isCompact ? undefined : label}
          </Button>
        );
      })}
    </div>
  );
}
