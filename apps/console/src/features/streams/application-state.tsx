import type { StreamsSummary } from "@vitrine/api";
import { ReportedStatus } from "../../ui/reported.tsx";
import type { Tone } from "../../ui/status.tsx";

const states: Record<StreamsSummary["state"], readonly [Tone, string]> = {
  running: ["good", "Running"],
  rebalancing: ["accent", "Rebalancing"],
  failed: ["bad", "Failed"],
  stopped: ["note", "Stopped"],
  silent: ["warn", "Silent"],
  unknown: ["quiet", "No reports"],
};

export function ApplicationState({ state }: Pick<StreamsSummary, "state">) {
  const [tone, label] = states[state];
  return <ReportedStatus tone={tone}>{label}</ReportedStatus>;
}
