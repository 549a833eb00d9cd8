import { labCell, labColumns } from "@vitrine/api";
import type { LabClient } from "@vitrine/api";
import { formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { Panel } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { ActivityChart } from "./activity-chart.tsx";
import { isRunActive } from "./lab-runner.ts";
import type { LabRun } from "./lab-runner.ts";
import { LiveGroup } from "./live-group.tsx";
import { LiveTopic } from "./live-topic.tsx";
import { OutputStrips } from "./output-strips.tsx";

/** A scenario's progress and results. */
export function RunProgress({ run }: { run: LabRun }) {
  const { steps, samples, topics, groups, end, error } = run;
  const isActive = isRunActive(run);
  if (error !== null)
    return (
      <div role="alert" className="rounded-md bg-bad-soft px-3 py-2.5" data-testid="lab-fault">
        <p className="font-medium text-bad">{error.title}</p>
        <p className="mt-0.5">{error.text}</p>
      </div>
    );
  return (
    <>
      {end !== null && <Results end={end} atMs={run.startedAtMs + end.at_ms} />}
      <Panel title="Progress" testId="lab-story" aside={isActive ? <Status tone="accent">running</Status> : undefined}>
        <div className="flex flex-col gap-5">
          <ActivityChart samples={samples} steps={steps} isFinished={!isActive} />
          {isActive && groups.length > 0 && (
            <div className="grid grid-cols-1 gap-4 xl:grid-cols-2">
              {groups.map((group) => (
                <LiveGroup key={group} group={group} />
              ))}
            </div>
          )}
          <ol aria-live="polite" className="flex flex-col gap-1.5" data-testid="lab-steps">
            {steps.map(({ atMs, text }) => (
              <li key={`${atMs} ${text}`} className="grid grid-cols-[3.5rem_minmax(0,1fr)] gap-2">
                <span className="text-right text-ink-3 num">{(atMs / 1_000).toFixed(1)} s</span>
                <span>{text}</span>
              </li>
            ))}
          </ol>
          {isActive && groups.length === 0 && topics.map((topic) => <LiveTopic key={topic} topic={topic} />)}
        </div>
      </Panel>
    </>
  );
}

function Results({ end, atMs }: { end: NonNullable<LabRun["end"]>; atMs: number }) {
  const { clients, seen, healthy, outcome, problem } = end;
  const zone = usePreference("zone");
  return (
    <Panel
      title={`Results at ${formatSecond(atMs, zone)}`}
      testId="lab-result"
      aside={
        <Status tone={healthy ? "good" : "bad"} testId="lab-healthy">
          {healthy ? "Cluster recovered" : "Cluster not recovered yet"}
        </Status>
      }
    >
      <div className="flex flex-col gap-4">
        {outcome === "stopped" && <p className="text-ink-2">The scenario was stopped early.</p>}
        {problem !== undefined && (
          <p role="alert" className="font-medium text-bad">
            {problem.detail}
          </p>
        )}
        <OutputStrips clients={clients} />
        {seen.length > 0 && (
          <ul className="list-disc space-y-1.5 pl-5 text-base">
            {seen.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        )}
        {clients.length > 0 && <CountTable clients={clients} />}
      </div>
    </Panel>
  );
}

/** These counts are highlighted unless they are zero. */
const badCounts: ReadonlySet<string> = new Set(["lost", "doubled", "read_again", "thrown_out"]);

function CountTable({ clients }: { clients: readonly LabClient[] }) {
  const columns = labColumns(clients);
  return (
    // Focusable, because it scrolls in a narrow window.
    <div className="overflow-x-auto" tabIndex={0} role="region" aria-label="Counts per client">
      <table className="w-full text-sm" data-testid="lab-counts">
        <thead>
          <tr className="border-b border-line text-xs text-ink-3">
            <th scope="col" className="py-1.5 pr-3 text-left font-medium">
              Client
            </th>
            {columns.map(({ count, words: label }) => (
              <th key={count} scope="col" className="px-3 py-1.5 text-right font-medium">
                {label}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {clients.map((client) => (
            <tr key={client.name} className="border-b border-line last:border-0">
              <th scope="row" className="py-1.5 pr-3 text-left font-medium">
                {client.name}
                <span className="block text-xs font-normal text-ink-3">{client.about}</span>
              </th>
              {columns.map(({ count }) => (
                <td
                  key={count}
                  data-testid={`lab-count-${client.name.replaceAll(/\W+/g, "-")}-${count}`}
                  className={`px-3 py-1.5 text-right num ${badCounts.has(count) && (client.counts[count] ?? 0) > 0 ? "font-semibold text-bad" : ""}`}
                >
                  {labCell(client, count)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
