import type { LabClient } from "@vitrine/api";
import type { ScenarioContext } from "./scenario-context.ts";

/** A scenario, with the topics and groups that it creates. */
export interface Script {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  /** Runs the scenario. Returns the clients' counts and a summary of the findings. */
  readonly run: (
    context: ScenarioContext,
  ) => Promise<{ readonly clients: readonly LabClient[]; readonly seen: readonly string[] }>;
}
