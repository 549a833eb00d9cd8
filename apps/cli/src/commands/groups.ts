/** `vitrine groups list|describe|reset|delete`. */
import {
  type GroupDetail,
  type GroupLagReply,
  type GroupSummary,
  isProblem,
  type ResetOffsetsBody,
  type ResetOffsetsReply,
} from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import { ApiError, type ClusterApi, groupPath, hasStatus, pathSegment } from "@vitrine/app-server/cluster-api";
import { CommandError, EXIT } from "@vitrine/app-server/command-error";
import { parseIsoTime } from "@vitrine/app-server/iso-time";
import { table } from "@vitrine/app-server/terminal-text";
import { describeQueue } from "./describe-queue.ts";
import { forEachName } from "./for-each-name.ts";
import { type CommonOptions, print, warn } from "./run-command.ts";

export async function listGroups(api: ClusterApi, options: CommonOptions): Promise<void> {
  // The known groups are printed during an outage too. A 0.6.0 server rejects the parameter.
  const groups = await api.list<GroupSummary>("/groups").catch((error: unknown) => {
    if (!(error instanceof ApiError) || !isProblem(error.problem, "list-incomplete")) throw error;
    return api.list<GroupSummary>("/groups", { partial: 1 });
  });
  const rows = groups.map((row) => [row.group, row.state, row.type, row.members, row.coordinator]);
  await print(options, groups, table([["GROUP", "STATE", "TYPE", "MEMBERS", "COORDINATOR"], ...rows]));
  if (api.unavailable !== null)
    throw new CommandError(`The list may be incomplete, because some brokers did not respond (${api.unavailable}).`);
}

export async function describeGroup(api: ClusterApi, name: string, options: CommonOptions): Promise<void> {
  const group = await api.json<GroupDetail>("GET", groupPath(name));
  if (group.type === "share") return describeQueue(api, group, options);
  const { lag, lag_seconds, partitions } = await api.json<GroupLagReply>("GET", `${groupPath(name)}/lag`);
  const offsets = partitions.map((row) => [
    row.topic,
    row.partition,
    row.committed,
    row.end,
    row.lag,
    row.lag_seconds === null ? null : `${Math.round(row.behind_seconds ?? row.lag_seconds)}s`,
    row.member_id,
  ]);
  const members = group.members.map((row) => [
    row.member_id,
    row.client_id,
    row.host,
    Object.entries(row.assigned)
      .map(([topic, numbers]) => `${topic}:${numbers.join()}`)
      .join(" "),
  ]);
  const sections = [
    [
      ["GROUP", group.group],
      ["STATE", group.state],
      ["TYPE", group.type],
      ["ASSIGNOR", group.protocol],
      ["COORDINATOR", group.coordinator],
      ["MEMBERS", members.length],
      ["TOTAL-LAG", lag],
    ],
    [["TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "TIME-LAG", "CONSUMER-ID"], ...offsets],
    [["CONSUMER-ID", "CLIENT-ID", "HOST", "ASSIGNMENT"], ...members],
  ];
  const text = sections.filter((rows) => rows.length > 1).map(table);
  await print(options, { ...group, lag, lag_seconds, partitions }, text.join("\n\n"));
}

export function deleteGroups(
  api: ClusterApi,
  names: readonly string[],
  options: CommonOptions & { ifExists?: boolean },
): Promise<void> {
  return forEachName(names, options, async (name) => {
    try {
      // The route of a queue also removes its settings.
      const isQueue = (await api.find<GroupDetail>(groupPath(name)))?.type === "share";
      await api.text("DELETE", isQueue ? `/queues/${pathSegment(name, "group")}` : groupPath(name));
      return { status: "deleted", text: `Deleted ${isQueue ? "queue" : "group"} ${name}.` };
    } catch (error) {
      if (!options.ifExists || !hasStatus(error, 404) || error.exitCode !== EXIT.notFound) throw error;
      return { status: "missing", text: `Group ${name} does not exist.` };
    }
  });
}

interface ResetOptions extends CommonOptions {
  readonly to?: string;
  readonly shiftBy?: number;
  /** `orders` or `orders:0,2`. */
  readonly topic?: readonly string[];
  readonly dryRun?: boolean;
}

export async function resetGroup(api: ClusterApi, name: string, options: ResetOptions): Promise<void> {
  const { to, shiftBy, topic = [], dryRun } = options;
  if (to === undefined && shiftBy === undefined)
    throw new CommandError("Specify the new position with --to or --shift-by.");
  const reply = await api.json<ResetOffsetsReply>("POST", `${groupPath(name)}/offsets/reset`, {
    json: { to: to && withZone(to), shift: shiftBy, ...resetScope(topic) },
    query: { dry_run: dryRun },
  });
  if (reply.partitions.length === 0)
    throw new CommandError(`Group ${name} has no committed offsets. Select topics with --topic.`, EXIT.notFound);
  const rows = reply.partitions.map((row) => [row.topic, row.partition, row.before, row.after]);
  await print(options, reply, table([["TOPIC", "PARTITION", "OLD-OFFSET", "NEW-OFFSET"], ...rows]));
  if (reply.partitions.some(({ clamped }) => clamped))
    warn("Offsets outside a partition's log were limited to its start or end.");
  if (dryRun && !options.json) warn("Dry run: no offsets were changed.");
}

/** The server would read a time without a zone in its own zone, which may not be the user's. */
function withZone(to: string): string {
  if (!/^\d{4}-/.test(to)) return to;
  const timeMs = parseIsoTime(to);
  if (timeMs === null) throw new CommandError(`--to ${to} is not a valid time, such as 2026-11-20T09:00:00Z.`);
  return new Date(timeMs).toISOString();
}

function resetScope(specs: readonly string[]): Pick<ResetOffsetsBody, "topics" | "partitions"> {
  if (specs.length === 0) return {};
  const topics = specs.filter((spec) => !spec.includes(":"));
  const partitions = new Map<string, number[]>();
  for (const spec of specs.filter((one) => one.includes(":"))) {
    const [, name, numbers] = /^([^:]+):(\d{1,9}(?:,\d{1,9})*)$/.exec(spec) ?? [];
    if (name === undefined || numbers === undefined)
      throw new CommandError(`--topic must be a name, or a name with partitions such as orders:0,2, not ${spec}.`);
    if (!topics.includes(name))
      partitions.set(name, [...(partitions.get(name) ?? []), ...numbers.split(",").map(Number)]);
  }
  return { topics, partitions: objectOf(partitions) };
}
