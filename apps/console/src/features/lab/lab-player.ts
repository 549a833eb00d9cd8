/**
 * State of the running lab scenario. It lives outside React, so the scenario continues while the user opens other
 * pages. The gateway streams its progress as NDJSON. Closing the tab ends the stream, and the gateway then stops the
 * scenario and restores the cluster.
 */
import type { LabClient, LabLine, LabScenarioName, Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { sessionFetch } from "../../access/session.ts";
import { explain } from "../../rest/problem-error.ts";
import { http } from "../../rest/http.ts";
import { textLines } from "../../rest/text-lines.ts";
import { root } from "../../url/root.ts";

export interface LabStep {
  readonly atMs: number;
  readonly text: string;
}

export interface LabMoment {
  readonly atMs: number;
  readonly clients: readonly LabClient[];
}

export interface LabPlay {
  readonly scenario: LabScenarioName;
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  readonly steps: readonly LabStep[];
  /** Client counts, sampled four times a second. */
  readonly moments: readonly LabMoment[];
  /** Null while the scenario runs. */
  readonly end: (LabLine & { lab: "ends" }) | null;
  /** Why the scenario failed to start or was interrupted. */
  readonly fault: { readonly title: string; readonly text: string } | null;
  readonly stopping: boolean;
}

/** A scenario has a few hundred samples. Beyond this limit, the oldest are dropped. */
const momentsMax = 1_000;

export const labStore = createStore<{ readonly play: LabPlay | null }>(() => ({ play: null }));

export function isPlaying(play: LabPlay | null): boolean {
  return play !== null && play.end === null && play.fault === null;
}

/** Resolves when the scenario has finished or failed. */
export async function playScenario(
  scenario: LabScenarioName,
  { disturb }: { readonly disturb: boolean },
): Promise<void> {
  if (isPlaying(labStore.getState().play)) return;
  labStore.setState({
    play: { scenario, topics: [], groups: [], steps: [], moments: [], end: null, fault: null, stopping: false },
  });
  try {
    const response = await sessionFetch(`${root}/v1/lab/${scenario}${disturb ? "?disturb=1" : ""}`, { method: "POST" });
    if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
    for await (const lines of textLines(response.body))
      for (const line of lines) change((play) => withLine(play, JSON.parse(line) as LabLine));
    change((play) => (play.end === null ? { ...play, fault: brokenOff } : play));
  } catch (error) {
    change((play) => ({ ...play, fault: explain(error) }));
  }
}

/** Stops the scenario early. Its stream continues until the cluster has recovered. */
export async function stopScenario(): Promise<void> {
  change((play) => ({ ...play, stopping: true }));
  await http.text("DELETE", "/lab");
}

const brokenOff = {
  title: "Connection to the gateway lost",
  text: "The stream ended before the scenario finished. The supervisor restores the brokers that the scenario affected.",
};

function change(next: (play: LabPlay) => LabPlay): void {
  labStore.setState(({ play }) => ({ play: play === null ? null : next(play) }));
}

export function withLine(play: LabPlay, line: LabLine): LabPlay {
  switch (line.lab) {
    case "begins":
      return { ...play, topics: line.topics, groups: line.groups };
    case "step":
      return { ...play, steps: [...play.steps, { atMs: line.at_ms, text: line.text }] };
    case "counts":
      return {
        ...play,
        moments: [...play.moments, { atMs: line.at_ms, clients: line.clients }].slice(-momentsMax),
      };
    case "ends":
      return { ...play, end: line };
  }
}
