import type { LabOutlook, LabScenario } from "@vitrine/api";
import { useQuery } from "@tanstack/react-query";
import { Play, Square } from "lucide-react";
import { useState } from "react";
import { toast } from "sonner";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial, useMayControl } from "../../access/use-access.ts";
import { formatInteger } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { http } from "../../rest/http.ts";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { isPlaying, labStore, playScenario, stopScenario } from "./lab-player.ts";
import { whyNotNow } from "./why-not-now.ts";

/** The dry run is repeated, because brokers may recover and producers may stop. */
const lookAgainMs = 4_000;

/** A scenario's description, expected results, impact and Run button. */
export function ScenarioPanel({ scenario }: { scenario: LabScenario }) {
  const { name, title, question, expect, seconds } = scenario;
  const play = useStore(labStore, (state) => state.play);
  const playing = isPlaying(play);
  const mayControl = useMayControl();
  const denial = useDenial(ADMINISTRATOR);
  const [disturb, setDisturb] = useState(false);
  const outlook = useQuery({
    queryKey: ["lab", name],
    queryFn: ({ signal }) => http.json<LabOutlook>("POST", `/lab/${name}`, { query: { dry_run: 1 }, signal }),
    refetchInterval: playing ? false : lookAgainMs,
    enabled: !playing && denial === null,
    staleTime: 0,
  });
  const underLoad = outlook.data?.under_load ?? [];
  const reason =
    denial ??
    whyNotNow({
      mayControl,
      fault: outlook.isError ? explain(outlook.error).text : null,
      hindrance: outlook.data === undefined ? "Checking the cluster." : outlook.data.hindrance,
      needsWord: underLoad.length > 0 && !disturb,
    });
  const stop = () =>
    void stopScenario().catch((error: unknown) =>
      toast.error("Cannot stop the scenario", { description: explain(error).text }),
    );
  return (
    <Panel title={title} aside={`about ${seconds} s`} testId="lab-scenario">
      <div className="flex flex-col gap-4">
        <p className="text-base font-medium">{question}</p>
        <div>
          <h3 className="text-xs font-medium text-ink-3">What to expect</h3>
          <ul className="mt-1 list-disc space-y-1 pl-5 text-ink-2">
            {expect.map((sentence) => (
              <li key={sentence}>{sentence}</li>
            ))}
          </ul>
        </div>
        {!playing && outlook.data !== undefined && <Acts outlook={outlook.data} />}
        {!playing && underLoad.length > 0 && (
          <div className="rounded-md bg-warn-soft px-3 py-2.5" data-testid="lab-under-load">
            <p className="font-medium">
              This scenario would disrupt active producers on{" "}
              {underLoad
                .slice(0, 4)
                .map(({ topic, records_per_second: rate }) => `${topic} (${formatInteger(rate)} records/s)`)
                .join(", ")}
              {underLoad.length > 4 && ` and ${underLoad.length - 4} more topics`}.
            </p>
            <label className="mt-1.5 flex items-center gap-2">
              <input
                type="checkbox"
                checked={disturb}
                onChange={(event) => setDisturb(event.target.checked)}
                data-testid="lab-disturb"
              />
              Run anyway
            </label>
          </div>
        )}
        <div className="flex flex-wrap items-center gap-3">
          {playing ? (
            <Button
              icon={<Square aria-hidden size={13} />}
              disabledReason={play?.stopping === true ? "The scenario stops once the cluster has recovered." : null}
              onClick={stop}
              data-testid="lab-stop"
            >
              {play?.stopping === true ? "Stopping" : "Stop"}
            </Button>
          ) : (
            <Button
              act
              tone="primary"
              icon={<Play aria-hidden size={14} />}
              disabledReason={reason}
              onClick={() => void playScenario(name, { disturb })}
              data-testid="lab-play"
            >
              Run
            </Button>
          )}
          {!playing && reason !== null && (
            <p className="min-w-0 flex-1 text-ink-2" data-testid="lab-reason">
              {reason}
            </p>
          )}
        </div>
        <CommandLine command={`npx vitrine lab ${name}`} />
      </div>
    </Panel>
  );
}

function Acts({ outlook: { acts } }: { outlook: LabOutlook }) {
  if (acts.length === 0)
    return <Status tone="good">This scenario stops no processes and uses its own topics and groups.</Status>;
  return (
    <div data-testid="lab-acts">
      <h3 className="text-xs font-medium text-ink-3">Impact on the cluster</h3>
      <ul className="mt-1 space-y-1">
        {acts.map(({ verb, broker, verdict }) => (
          <li key={verb} className="text-ink-2">
            <span className="font-medium text-ink">
              {verb} broker {broker}:
            </span>{" "}
            {verdict}
          </li>
        ))}
      </ul>
    </div>
  );
}
