import { ProblemError } from "@vitrine/live-client";
import { CloudOff, Info } from "lucide-react";
import { NotPermitted } from "../../access/permitted.tsx";
import { explain } from "../../rest/problem-error.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Panel } from "../../ui/panel.tsx";

/** Replaces content whose request failed. `what` is a plural noun, such as "API tokens". */
export function RequestFailure({ what, error }: { what: string; error: unknown }) {
  const status = error instanceof ProblemError ? error.problem.status : 0;
  const { text } = explain(error);
  if (status === 403) return <NotPermitted what={what} reason={text} />;
  if (status === 501) return <NotSupported what={what} reason={text} />;
  return (
    <Panel>
      <EmptyState icon={CloudOff} title={`Cannot load ${what}`} testId="load-failed">
        {text}
      </EmptyState>
    </Panel>
  );
}

export function NotSupported({ what, reason }: { what: string; reason: string }) {
  return (
    <Panel>
      <EmptyState icon={Info} title={`This cluster does not support ${what}`} testId="not-supported">
        {reason}
      </EmptyState>
    </Panel>
  );
}
