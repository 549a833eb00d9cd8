/**
 * State of the running lab scenario. It lives outside React, so the scenario continues while the user opens other
 * pages. The gateway streams its progress as NDJSON. Closing the tab ends the stream, and the gateway then stops the
 * scenario and restores the cluster.
 */
import type { LabClient, LabLine, LabScenarioName, Problem } from "@vitrine/api";
import { type HttpClient, ProblemError } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { sessionFetch } from "../../access/session.ts";
import { serverNow } from "../../live/clock.ts";
import { explain } from "../../rest/problem-error.ts";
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
  /** Why the scenario was interrupted. */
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

interface RunRequest {
  readonly scenario: LabScenarioName;
  readonly disturb: boolean;
  /** Of the dry run that the user saw. */
  readonly etag: string;
  readonly clusterId: string;
}

/** Resolves once the scenario has started. Its progress and any later failure are in `labStore`. */
export async function startScenario({ scenario, disturb, etag, clusterId }: RunRequest): Promise<void> {
  const url = `${root}/v1/lab/${scenario}${disturb ? "?disturb=1" : ""}`;
  const response = await sessionFetch(url, { method: "POST", headers: { "if-match": etag } });
  if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
  const nothingYet = { topics: [], groups: [], steps: [], samples: [], end: null, error: null, stopping: false };
  labStore.setState({ run: { scenario, startedAtMs: serverNow(), ...nothingYet } });
  storeRun(clusterId);
  void follow(response.body).then(() => storeRun(clusterId));
}

async function follow(body: NonNullable<Response["body"]>): Promise<void> {
  try {
    for await (const lines of textLines(body))
      for (const line of lines) change((run) => withLine(run, JSON.parse(line) as LabLine));
    change((run) => (run.end === null ? { ...run, error: connectionLost } : run));
  } catch (error) {
    change((run) => ({ ...run, error: explain(error) }));
  }
}

/** Stops the scenario early. Its stream continues until the cluster has recovered. */
export async function stopScenario(http: HttpClient): Promise<void> {
  await http.text("DELETE", "/lab");
  change((run) => ({ ...run, stopping: true }));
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
