import { LAB_SCENARIO_NAMES, LAB_SCENARIOS, labScenario } from "@vitrine/api";
import type { LabScenario } from "@vitrine/api";
import { useLayoutEffect } from "react";
import { useStore } from "zustand";
import { useClusterId } from "../../shell/cluster-id.ts";
import { Page } from "../../shell/page.tsx";
import { classNames } from "../../ui/class-names.ts";
import { Status } from "../../ui/status.tsx";
import { oneOf } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { OutageButton } from "../faults/outage-buttons.tsx";
import { isRunActive, labStore, restoreRun } from "./lab-runner.ts";
import { ScenarioPanel } from "./scenario-panel.tsx";
import { RunProgress } from "./run-progress.tsx";

/** The Lab page: failure scenarios with their expected and measured results. */
export function LabPage() {
  const [search, change] = useViewState();
  const clusterId = useClusterId();
  useLayoutEffect(() => restoreRun(clusterId), [clusterId]);
  const run = useStore(labStore, (state) => state.run);
  const chosen = oneOf(search["scenario"] ?? run?.scenario, LAB_SCENARIO_NAMES);
  const running = isRunActive(run) ? run?.scenario : undefined;
  return (
    <Page
      title="Lab"
      actions={<OutageButton />}
      meta="Inject failures into this cluster to see what Kafka's settings do. The cluster recovers automatically."
    >
      <div className="grid grid-cols-1 items-start gap-4 lg:grid-cols-[17rem_minmax(0,1fr)]">
        <ul aria-label="Scenarios" className="panel flex flex-col gap-px p-1.5">
          {LAB_SCENARIOS.map((scenario) => (
            <li key={scenario.name}>
              <ScenarioButton
                scenario={scenario}
                isChosen={scenario.name === chosen}
                isRunning={scenario.name === running}
                onChoose={() => change({ scenario: scenario.name }, { push: true })}
              />
            </li>
          ))}
        </ul>
        <div className="flex min-w-0 flex-col gap-4">
          <ScenarioPanel key={chosen} scenario={labScenario(chosen)} />
          {run?.scenario === chosen && <RunProgress run={run} />}
        </div>
      </div>
    </Page>
  );
}

function ScenarioButton({
  scenario: { name, title },
  isChosen,
  isRunning,
  onChoose,
}: {
  scenario: LabScenario;
  isChosen: boolean;
  isRunning: boolean;
  onChoose: () => void;
}) {
  return (
    <button
      type="button"
      aria-current={isChosen ? "true" : undefined}
      onClick={onChoose}
      data-testid={`lab-${name}`}
      className={classNames(
        "flex min-h-8 w-full items-center gap-2 rounded-md px-2.5 py-1.5 text-left text-sm",
        isChosen ? "bg-selected font-medium text-accent" : "text-ink-2 hover:bg-hover hover:text-ink",
      )}
    >
      <span className="min-w-0 flex-1">{title}</span>
      {isRunning && <Status tone="accent">running</Status>}
    </button>
  );
}
