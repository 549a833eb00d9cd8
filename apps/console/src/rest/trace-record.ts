import type { Problem } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { sessionFetch } from "../access/session.ts";
import { root } from "../url/root.ts";
import { textLines } from "./text-lines.ts";

/** A stage that the record has reached, `ms` after the leader received the request. */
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

export interface TraceState {
  readonly state: "waiting" | "done" | "nothing" | "moved";
  readonly offset: number;
}

export function tracePath(topic: string, partition: number): string {
  return `/topics/${encodeURIComponent(topic)}/partitions/${partition}/trace`;
}

/** Traces a partition's next record until the trace ends. Throws a `ProblemError` if the server rejects the request. */
export async function traceRecord(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  listener: { state(state: TraceState): void; stage(stage: TraceStage): void },
  signal: AbortSignal,
): Promise<void> {
  const response = await sessionFetch(`${root}/v1${tracePath(topic, partition)}?wait=60s`, { signal });
  if (!response.ok || response.body === null) throw new ProblemError((await response.json()) as Problem);
  for await (const lines of textLines(response.body)) {
    for (const line of lines) {
      const message = JSON.parse(line) as { readonly trace: TraceState } | TraceStage;
      if ("trace" in message) listener.state(message.trace);
      else listener.stage(message);
    }
  }
}
