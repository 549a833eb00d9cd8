import type { Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import { root } from "../url/root.ts";
import { textLines } from "./text-lines.ts";

/** A stage that the record has reached; `ms` since the leader had the whole request. */
export interface TraceStage {
  readonly stage:
    | "received"
    | "appended"
    | "sent"
    | "stored"
    | "readable"
    | "answered"
    | "delivered"
    | "committed"
    | (string & {});
  readonly ms: number;
  readonly broker?: number;
  readonly group?: string;
  readonly client_id?: string | null;
  readonly remote?: string;
}

/** How the trace stands. */
export interface TraceState {
  readonly state: "waiting" | "done" | "nothing" | "moved";
  readonly offset: number;
}

/** Address of the trace, for curl. */
export function tracePath(topic: string, partition: number): string {
  return `/topics/${encodeURIComponent(topic)}/partitions/${partition}/trace`;
}

/** Follows the next record of a partition. Resolves when that is over; rejects with the problem where it was refused. */
export async function traceRecord(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  listener: { state(state: TraceState): void; stage(stage: TraceStage): void },
  signal: AbortSignal,
): Promise<void> {
  const response = await sessionFetch(`${root}/v1${tracePath(topic, partition)}?wait=60s`, { signal });
  if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
  for await (const lines of textLines(response.body)) {
    for (const line of lines) {
      const said = JSON.parse(line) as { readonly trace: TraceState } | TraceStage;
      if ("trace" in said) listener.state(said.trace);
      else listener.stage(said);
    }
  }
}
