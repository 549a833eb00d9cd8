import type { LabDryRun, LabScenario } from "@vitrine/api";
import { Play, Square } from "lucide-react";
import { useState } from "react";
import { useStore } from "zustand";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial, useMayControl } from "../../access/use-access.ts";
import { formatInteger, plural } from "../../format/numbers.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { ActionNotices } from "../../ui/action-notices.tsx";
import { Checkbox } from "../../ui/field.tsx";
import { Button } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { useUserTopics } from "../topics/hidden-topics.ts";
import { isRunActive, labStore, startScenario, stopScenario } from "./lab-runner.ts";
import { runDisabledReason } from "./run-disabled-reason.ts";

/** The dry run is repeated, because brokers may recover and producers may stop. */
const PREVIEW_INTERVAL_MS = 4_000;

/** A scenario's description, expected results, impact and Run button. */
export function ScenarioPanel({ scenario }: { scenario: LabScenario }) {
  const { name, title, question, expect, seconds } = scenario;
  const run = useStore(labStore, (state) => state.run);
  const isActive = isRunActive(run);
  const clusterId = useClusterId();
  const mayControl = useMayControl();
  const denial = useDenial(ADMINISTRATOR);
  const [disturb, setDisturb] = useState(false);
  const start = useAction({
    id: "lab.run",
    preview: {
      key: isActive || denial !== null ? null : [name],
      read: (signal) => http.json<LabDryRun>("POST", `/lab/${name}`, { query: { dry_run: 1 }, signal }),
      intervalMs: PREVIEW_INTERVAL_MS,
    },
    request: (_http, { etag }) => startScenario({ scenario: name, disturb, etag, clusterId }),
    done: () => null,
    showsErrorInline: true,
  });
  const stop = useAction({ id: "lab.stop", request: stopScenario, done: () => null });
  const { preview } = start;
  const underLoad = preview?.under_load ?? [];
  const reason =
    denial ??
    runDisabledReason({
      mayControl,
      error: start.blockedReason,
      hindrance: preview?.hindrance ?? null,
      needsConsent: underLoad.length > 0 && !disturb,
    });
  return (
    <Panel title={title} aside={`about ${seconds} s`} testId="lab-scenario">
      <div className="flex flex-col gap-4">
        <p className="text-base font-medium">{question}</p>
        <div>
          <h3 className="text-xs font-medium text-ink-3">What to expect</h3>
          <ul className="mt-1 list-disc space-y-1 pl-5 text-ink-2">
            {expect.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </div>
        {!isActive && preview !== undefined && <Impact scenario={scenario} preview={preview} />}
        {!isActive && underLoad.length > 0 && (
          <div className="rounded-md bg-warn-soft px-3 py-2.5" data-testid="lab-under-load">
            <p className="font-medium">
              This scenario would disrupt active producers on{" "}
              {underLoad
                .slice(0, 4)
                .map(({ topic, records_per_second: rate }) => `${topic} (${formatInteger(rate)} records/s)`)
                .join(", ")}
              {underLoad.length > 4 && ` and ${plural(underLoad.length - 4, "more topic")}`}.
            </p>
            <Checkbox label="Run anyway" value={disturb} onChange={setDisturb} testId="lab-disturb" />
          </div>
        )}
        <ActionNotices action={start} />
        <div className="flex flex-wrap items-center gap-3">
          {isActive ? (
            <Button
              icon={<Square aria-hidden size={13} />}
              disabledReason={
                run?.stopping === true ? "The scenario stops once the cluster has recovered." : stop.blockedReason
              }
              onClick={() => stop.run()}
              data-testid="lab-stop"
            >
              {run?.stopping === true ? "Stopping" : "Stop"}
            </Button>
          ) : (
            <Button
              mutates
              tone="primary"
              icon={<Play aria-hidden size={14} />}
              disabledReason={reason}
              onClick={() => start.run()}
              data-testid="lab-play"
            >
              Run
            </Button>
          )}
          {!isActive && reason !== null && (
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

const TOPICS_NAMED = 4;

function Impact({ scenario, preview: { acts } }: { scenario: LabScenario; preview: LabDryRun }) {
  const topics = useUserTopics();
  // A full disk stops no process, but the broker rejects every write, whatever its topic.
  if (acts.length === 0 && scenario.disturbs)
    return (
      <Notice tone="warn" testId="lab-shared">
        For a few seconds, one broker rejects the writes to every partition that it leads, over HTTP with status 507.
        {topics.length > 0 && ` This can affect your topics: ${topics.slice(0, TOPICS_NAMED).join(", ")}`}
        {topics.length > TOPICS_NAMED && ` and ${formatInteger(topics.length - TOPICS_NAMED)} more`}
        {topics.length > 0 && "."}
      </Notice>
    );
  if (acts.length === 0)
    return <Status tone="good">This scenario stops no processes of yours and uses its own topics and groups.</Status>;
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
