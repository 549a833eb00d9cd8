import { ownValue } from "@vitrine/core";
import { ReportedStatus } from "../../ui/reported.tsx";
import type { UnitState } from "./connect-http.ts";
import { stateLabels } from "./connector-row.ts";

export function ConnectorState({ state, soft = false, testId }: { state: UnitState; soft?: boolean; testId?: string }) {
  const [word, tone] = ownValue(stateLabels, state) ?? [state, "quiet"];
  return (
    <ReportedStatus tone={tone} soft={soft} testId={testId}>
      {word}
    </ReportedStatus>
  );
}
