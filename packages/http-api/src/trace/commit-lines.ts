/**
 * Only a group's coordinator sees its commits, so every other broker is asked to report commits past the traced offset.
 */
import type { BrokerInfo, Engine } from "@vitrine/engine";
import { HOP } from "../groups/member-forward.ts";
import type { RecordMark } from "./record-follower.ts";

export interface TraceCaller {
  readonly engine: Engine;
  /** Headers by which the other brokers authenticate the caller. */
  readonly credentials: Readonly<Record<string, string>>;
}

export interface CommitLine {
  readonly stage: "committed";
  readonly group: string;
  readonly client_id: string | null;
}

/** Tells what the others say, with the time at which it was heard here: one clock for the whole trace. Who cannot be asked is left out. */
export function followCommits(
  { engine, credentials }: TraceCaller,
  at: { readonly topic: string; readonly partition: number; readonly offset: number },
  tell: (mark: RecordMark) => void,
  signal: AbortSignal,
): void {
  for (const broker of engine.brokers())
    if (broker.id !== engine.selfId && broker.httpPort > 0 && !broker.fenced)
      void readLines(broker, credentials, at, tell, signal).catch(() => {});
}

async function readLines(
  { host, httpHost = host, httpPort }: BrokerInfo,
  credentials: TraceCaller["credentials"],
  { topic, partition, offset }: { readonly topic: string; readonly partition: number; readonly offset: number },
  tell: (mark: RecordMark) => void,
  signal: AbortSignal,
): Promise<void> {
  const name = httpHost.includes(":") ? `[${httpHost}]` : httpHost;
  const url = `http://${name}:${httpPort}/v1/topics/${topic}/partitions/${partition}/trace?behind=${offset}`;
  const response = await fetch(url, { headers: { ...credentials, [HOP]: "1" }, signal });
  if (!response.ok || response.body === null) return;
  let rest = "";
  for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
    const atMs = performance.now();
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const { stage, group, client_id: clientId } = JSON.parse(line) as CommitLine;
      tell({ stage, atMs, group, clientId });
    }
  }
}
