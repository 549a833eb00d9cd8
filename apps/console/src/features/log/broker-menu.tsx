import { nodeColumns, type ProcessAction } from "@vitrine/api";
import { Zap } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { memo, useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useClusterInfo, useRow } from "../../live/selectors.ts";
import { MenuContent, MenuItem } from "../../ui/action-menu.tsx";
import { ActionButton } from "../../ui/button.tsx";
import { useDenial } from "../../access/use-access.ts";
import { actionButtons, actionDisabledReason, recoveryAction } from "../brokers/process-actions.ts";
import { ProcessDialog, type ProcessRequest } from "../brokers/process-dialog.tsx";

const FAULTS: readonly (readonly [action: ProcessAction, effect: string])[] = [
  ["kill", "It crashes at once."],
  ["freeze", "It hangs, and stops copying records."],
  [
    "isolate",
    "It loses the other brokers, but still takes writes. To lose some, first start a flow with acks=1, and then isolate a leader.",
  ],
];

/** Breaks a replica's broker, or restores it if it is broken. Each action is confirmed in the preflight dialog. */
export const BrokerMenu = memo(function BrokerMenu({ broker }: { broker: number }) {
  const row = useRow("cluster", String(broker));
  const processControl = useClusterInfo()?.process_control === true;
  const isDenied = useDenial(ADMINISTRATOR) !== null;
  const [isOpen, setOpen] = useState(false);
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  if (row === undefined || !processControl) return null;
  const node = nodeColumns.fields(row);
  const recovery = recoveryAction(node.state);
  const label = recovery === null ? "Break" : actionButtons[recovery].label;
  const faults = FAULTS.filter(([action]) => actionDisabledReason(action, { ...node, processControl }) === null);
  const choose = (action: ProcessAction) => setRequest({ node, action });
  return (
    <span className="flex">
      {/* One button serves both purposes, so that it keeps the focus when the broker's state changes. */}
      <DropdownMenu.Root
        modal={false}
        open={isOpen && recovery === null}
        onOpenChange={(next) => setOpen(next && recovery === null && !isDenied)}
      >
        <DropdownMenu.Trigger asChild>
          <ActionButton
            requires={ADMINISTRATOR}
            tone={recovery === null ? "ghost" : "primary"}
            icon={recovery === null ? <Zap aria-hidden size={12} /> : undefined}
            aria-label={`${label} broker ${broker}`}
            className="gap-1! px-1.5!"
            data-testid={recovery === null ? "log-break" : "log-restore"}
            {...(recovery !== null && {
              "aria-haspopup": "dialog",
              onClick: () => choose(recovery),
              onKeyDown: (event) => {
                if (event.key !== "Enter" && event.key !== " ") return;
                // Otherwise the menu's trigger takes the key.
                event.preventDefault();
                event.currentTarget.click();
              },
            })}
          >
            {label}
          </ActionButton>
        </DropdownMenu.Trigger>
        <MenuContent align="start">
          {faults.map(([action, effect]) => (
            <MenuItem
              key={action}
              icon={actionButtons[action].icon}
              description={effect}
              onSelect={() => choose(action)}
              testId={`log-break-${action}`}
            >
              {actionButtons[action].label} broker {broker}
            </MenuItem>
          ))}
        </MenuContent>
      </DropdownMenu.Root>
      {request !== null && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </span>
  );
});
