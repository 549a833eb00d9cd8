/** `vitrine consume`: prints the records of a topic. */
import { type Cursor, parseCursor, type ReadReply } from "@vitrine/api";
import { type ClusterApi, topicPath } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { parseIsoTime } from "@vitrine/app-server/iso-time";
import { type CommonOptions, interruption, warn } from "../run-command.ts";
import { readAsMember } from "./read-as-member.ts";
import { readPartitions } from "./read-partitions.ts";
import { type PrintOptions, RecordPrinter } from "./record-printer.ts";

interface ConsumeOptions extends CommonOptions, PrintOptions {
  readonly fromBeginning?: boolean;
  readonly offset?: string;
  readonly since?: string;
  readonly partition?: readonly number[];
  readonly group?: string;
  readonly exitAtEnd?: boolean;
}

export async function consume(api: ClusterApi, topic: string, options: ConsumeOptions): Promise<void> {
  const { group, since, exitAtEnd = false } = options;
  const from = options.fromBeginning || exitAtEnd ? "earliest" : "latest";
  const start = since === undefined ? { offset: options.offset ?? from } : startAt(since);
  const partitions = options.partition?.join();
  const signal = interruption();
  const printer = new RecordPrinter(api, topic, options, signal);
  // Fails at once on a wrong address or topic; later failures are retried.
  if (!exitAtEnd) await api.json("GET", topicPath(topic), { signal });
  const ends = exitAtEnd ? await endOffsets(api, topic, partitions, signal) : null;
  if (process.stdout.isTTY && group === undefined && "offset" in start && start.offset === "latest" && !exitAtEnd)
    warn(`Waiting for new records in ${topic}. Use --from-beginning to include existing ones.`);
  // A page that was requested ahead would keep the process alive.
  using stack = new DisposableStack();
  const ended = stack.adopt(new AbortController(), (controller) => controller.abort()).signal;
  const plan = { api, topic, printer, ends, signal: AbortSignal.any([signal, ended]) };
  await (group === undefined ? readPartitions(plan, start, partitions) : readAsMember(plan, group, from));
}

function startAt(since: string): { readonly since: string } | { readonly timestamp: string } {
  if (/^\d+(?:ms|s|m|h|d)$/.test(since)) return { since };
  const timeMs = parseIsoTime(since);
  if (timeMs !== null) return { timestamp: String(timeMs) };
  throw new CommandError(
    `--since must be a duration such as 15m or a time such as 2026-11-20T09:00:00Z, not ${since}.`,
  );
}

/** The last stable offsets: a read stops at the first open transaction. */
async function endOffsets(
  api: ClusterApi,
  topic: string,
  partitions: string | undefined,
  signal: AbortSignal,
): Promise<Cursor> {
  const query = { offset: "latest", limit: 1, partitions };
  const { next } = await api.json<ReadReply>("GET", `${topicPath(topic)}/records`, { query, signal });
  return parseCursor(next)!;
}
