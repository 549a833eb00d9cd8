import { Lock } from "lucide-react";
import type { ReactNode } from "react";
import { EmptyState } from "../ui/empty-state.tsx";
import { Panel } from "../ui/panel.tsx";
import type { Requirement } from "./permission.ts";
import { useDenial } from "./use-access.ts";

interface PermittedProps {
  requires: Requirement | undefined;
  /** Completes "You do not have access to". */
  what: string;
  children: ReactNode;
}

/** Mounts its children only while the user has the permission, so they send no request that would be denied. */
export function Permitted({ requires, what, children }: PermittedProps) {
  const reason = useDenial(requires);
  return reason === null ? children : <NotPermitted what={what} reason={reason} />;
}

export function NotPermitted({ what, reason }: { what: string; reason: string }) {
  return (
    <Panel>
      <EmptyState icon={Lock} title={`You do not have access to ${what}`} testId="not-permitted">
        <span className="wrap-anywhere">{reason}</span> Ask an administrator for access.
      </EmptyState>
    </Panel>
  );
}
