/** `vitrine topics compact`. */
import type { CompactProgress, CompactReply, Problem } from "@vitrine/api";
import { counted } from "@vitrine/core";
import { megabytes } from "@vitrine/app-server/byte-progress";
import { ApiError, type ClusterApi, topicPath } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, interruption, print, warn } from "./run-command.ts";

/** Progress is shown at most this often, so a short compaction prints only its result. */
const PROGRESS_MS = 2_000;

export async function compactTopic(
  api: ClusterApi,
  name: string,
  options: CommonOptions & { partition?: number },
): Promise<void> {
  const query = options.partition === undefined ? "" : `?partition=${options.partition}`;
  let shownAtMs = performance.now();
  for await (const { type, data } of api.events(`${topicPath(name)}/compact${query}`, {}, interruption())) {
    if (type === "result") return printResult(JSON.parse(data) as CompactReply, options);
    if (type === "error") throw new ApiError(JSON.parse(data) as Problem);
    if (type !== "progress" || performance.now() - shownAtMs < PROGRESS_MS) continue;
    shownAtMs = performance.now();
    const { replicas_finished, replicas, bytes_read } = JSON.parse(data) as CompactProgress;
    warn(`compacting ${name}: ${replicas_finished} of ${counted(replicas, "replica")}, ${megabytes(bytes_read)} read`);
  }
  throw new CommandError(
    `The connection to ${api.location.url} was lost before the compaction of ${name} ended. Run the command again.`,
    EXIT.unreachable,
  );
}

async function printResult(reply: CompactReply, options: CommonOptions): Promise<void> {
  const { topic, complete, records_removed, bytes_removed, notes } = reply;
  const removed = `removed ${counted(records_removed, "record")} and freed ${counted(bytes_removed, "byte")}`;
  const summary = `${complete ? "Compacted" : "Partly compacted"} ${topic}: ${removed}.`;
  if (!complete) process.exitCode = EXIT.failed;
  await print(options, reply, [summary, ...notes].map((line) => escapeText(line)).join("\n"));
}
