/** The events that `vitrine up --json` prints, for programs that start a cluster. */
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { finished } from "node:stream/promises";
import { readLock } from "../data-directory/cluster-lock.ts";
import { type Outcome, failure } from "../outcome.ts";
import type { ReadyReport } from "./ready-file.ts";
import type { Summary } from "./summary.ts";

export type ReadyEvent = ReadyReport &
  Omit<Summary, "ready" | "ticket"> & { readonly event: "ready"; readonly console: string };

export type UpEvent =
  | { readonly event: "progress"; readonly text: string }
  | { readonly event: "process"; readonly name: string; readonly what: string }
  | { readonly event: "warning"; readonly sentence: string }
  | { readonly event: "refused"; readonly sentence: string }
  | ReadyEvent;

/** null for a line that is not an event, such as Node's own crash output. */
export function parseUpEvent(line: string): UpEvent | null {
  try {
    const parsed: unknown = JSON.parse(line);
    return typeof parsed === "object" && parsed !== null && "event" in parsed ? (parsed as UpEvent) : null;
  } catch {
    return null;
  }
}

/** Adds the password, the ticket and the token, which a secured cluster's event omits, from the lock file. */
export function withSecrets(event: ReadyEvent): ReadyEvent {
  return event.security ? { ...event, ...readLock(event.dataDir)?.ready } : event;
}

/**
 * Reads the output of `vitrine up --json` until the cluster is ready or fails. Keeps reading afterwards, because a full
 * pipe would block the cluster.
 */
export function untilReady(cluster: ChildProcess, warn: (message: string) => void): Promise<Outcome<ReadyEvent>> {
  return new Promise((resolve) => {
    let output = "";
    cluster.stderr!.on("data", (chunk: Buffer) => (output = (output + chunk.toString()).slice(-4000)));
    createInterface({ input: cluster.stdout! }).on("line", (line) => {
      const event = parseUpEvent(line);
      if (event?.event === "warning") warn(event.sentence);
      if (event?.event === "refused") resolve(failure(event.sentence));
      if (event?.event === "ready") resolve({ ok: true, value: withSecrets(event) });
    });
    cluster.once("error", (error) => resolve(failure(`The cluster cannot be started: ${error.message}`)));
    // Node emits no "close" event if this process has closed the IPC channel.
    cluster.once("exit", async () => {
      await Promise.allSettled([finished(cluster.stdout!), finished(cluster.stderr!)]);
      resolve(failure(`The cluster exited during start-up.${output === "" ? "" : `\n${output.trimEnd()}`}`));
    });
  });
}
