/**
 * State of the running lab scenario. It lives outside React, so the scenario continues while the user opens other
 * pages. The gateway streams its progress as NDJSON. Closing the tab ends the stream, and the gateway then stops the
 * scenario and restores the cluster.
 */
import type { LabClient, LabLine, LabScenarioName, Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { sessionFetch } from "../../access/session.ts";
import { serverNow } from "../../live/clock.ts";
import { explain } from "../../rest/problem-error.ts";
import { http } from "../../rest/http.ts";
import { textLines } from "../../rest/text-lines.ts";
import { root } from "../../url/root.ts";

export interface LabStep {
  readonly atMs: number;
  readonly text: string;
}

export interface LabSample {
  readonly atMs: number;
  readonly clients: readonly LabClient[];
}

export interface LabRun {
  readonly scenario: LabScenarioName;
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  readonly steps: readonly LabStep[];
  /** Client counts, sampled four times a second. */
  readonly samples: readonly LabSample[];
  /** Null while the scenario runs. */
  readonly end: (LabLine & { lab: "ends" }) | null;
  readonly startedAtMs: number;
  /** Why the scenario failed to start or was interrupted. */
  readonly error: { readonly title: string; readonly text: string } | null;
  readonly stopping: boolean;
}

/** A scenario has a few hundred samples. Beyond this limit, the oldest are dropped. */
const samplesMax = 1_000;

export const labStore = createStore<{ readonly run: LabRun | null }>(() => ({ run: null }));

const storageKey = (clusterId: string) => `vitrine.lab:${clusterId}`;

/** Brings back the run that this tab finished last, after a reload. */
export function restoreRun(clusterId: string): void {
  try {
    const stored = sessionStorage.getItem(storageKey(clusterId));
    if (stored !== null && labStore.getState().run === null) labStore.setState({ run: JSON.parse(stored) as LabRun });
  } catch {
    // Without storage, a result lasts only until the next reload.
  }
}

function storeRun(clusterId: string): void {
  const { run } = labStore.getState();
  try {
    if (run?.end) sessionStorage.setItem(storageKey(clusterId), JSON.stringify(run));
    else sessionStorage.removeItem(storageKey(clusterId));
  } catch {
    // As above.
  }
}

export function isRunActive(run: LabRun | null): boolean {
  return run !== null && run.end === null && run.error === null;
}

/** Resolves when the scenario has finished or failed. */
export async function runScenario(
  scenario: LabScenarioName,
  { disturb, clusterId }: { readonly disturb: boolean; readonly clusterId: string },
): Promise<void> {
  if (isRunActive(labStore.getState().run)) return;
  labStore.setState({
    run: {
      scenario,
      topics: [],
      groups: [],
      steps: [],
      samples: [],
      end: null,
      error: null,
      stopping: false,
      startedAtMs: serverNow(),
    },
  });
  storeRun(clusterId);
  try {
    const response = await sessionFetch(`${root}/v1/lab/${scenario}${disturb ? "?disturb=1" : ""}`, { method: "POST" });
    if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
    for await (const lines of textLines(response.body))
      for (const line of lines) change((run) => withLine(run, JSON.parse(line) as LabLine));
    change((run) => (run.end === null ? { ...run, error: connectionLost } : run));
  } catch (error) {
    change((run) => ({ ...run, error: explain(error) }));
  }
  storeRun(clusterId);
}

/** Stops the scenario early. Its stream continues until the cluster has recovered. */
export async function stopScenario(): Promise<void> {
  change((run) => ({ ...run, stopping: true }));
  await http.text("DELETE", "/lab");
}

const connectionLost = {
  title: "Connection to the gateway lost",
  text: "The stream ended before the scenario finished. The supervisor restores the brokers that the scenario affected.",
};

function change(next: (run: LabRun) => LabRun): void {
  labStore.setState(({ run }) => ({ run: run === null ? null : next(run) }));
}

export function withLine(run: LabRun, line: LabLine): LabRun {
  switch (line.lab) {
    case "begins":
      return { ...run, topics: line.topics, groups: line.groups };
    case "step":
      return { ...run, steps: [...run.steps, { atMs: line.at_ms, text: line.text }] };
    case "counts":
      return {
        ...run,
        samples: [...run.samples, { atMs: line.at_ms, clients: line.clients }].slice(-samplesMax),
      };
    case "ends":
      return { ...run, end: line };
  }
}
