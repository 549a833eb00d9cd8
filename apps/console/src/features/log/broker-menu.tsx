import { nodeColumns, type ProcessAction } from "@vitrine/api";
import { Zap } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { memo, useRef, useState } from "react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useClusterInfo, useRow } from "../../live/selectors.ts";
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
  const button = useRef<HTMLSpanElement>(null);
  if (row === undefined || !processControl) return null;
  const node = nodeColumns.fields(row);
  const recovery = recoveryAction(node.state);
  const label = recovery === null ? "Break" : actionButtons[recovery].label;
  const faults = FAULTS.filter(([action]) => actionDisabledReason(action, { ...node, processControl }) === null);
  const choose = (action: ProcessAction) => {
    // The dialog returns the focus to the element that had it, and the menu's item will be gone by then.
    button.current?.querySelector("button")?.focus();
    setRequest({ node, action });
  };
  return (
    <span ref={button} className="flex">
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
        <DropdownMenu.Portal>
          <DropdownMenu.Content
            align="start"
            sideOffset={4}
            collisionPadding={8}
            onCloseAutoFocus={(event) => request !== null && event.preventDefault()}
            className="z-40 w-72 rounded-lg border border-line bg-surface p-1 shadow-[var(--shadow-lg)]"
          >
            {faults.map(([action, effect]) => {
              const { label: name, icon: Icon } = actionButtons[action];
              return (
                <DropdownMenu.Item
                  key={action}
                  onSelect={() => choose(action)}
                  data-testid={`log-break-${action}`}
                  className="flex cursor-pointer gap-2 rounded-md px-2 py-1.5 outline-none data-highlighted:bg-hover"
                >
                  <Icon aria-hidden size={14} className="mt-0.5 shrink-0 text-ink-2" />
                  <span>
                    <span className="block font-medium">
                      {name} broker {broker}
                    </span>
                    <span className="block text-xs text-ink-2">{effect}</span>
                  </span>
                </DropdownMenu.Item>
              );
            })}
          </DropdownMenu.Content>
        </DropdownMenu.Portal>
      </DropdownMenu.Root>
      {request !== null && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </span>
  );
});
