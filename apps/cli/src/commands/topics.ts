/** `vitrine topics list|describe|create|delete|accept-loss`. */
import {
  type AcceptLossReply,
  type ConfigEntry,
  describeLostOffsets,
  describeSpans,
  type TopicDetail,
  type TopicSummary,
} from "@vitrine/api";
import { counted, objectOf } from "@vitrine/core";
import { type ClusterApi, topicPath } from "@vitrine/app-server/cluster-api";
import { table } from "@vitrine/app-server/terminal-text";
import { forEachName } from "./for-each-name.ts";
import { type CommonOptions, print } from "./run-command.ts";

export async function listTopics(api: ClusterApi, options: CommonOptions & { internal?: boolean }): Promise<void> {
  const topics = await api.list<TopicSummary>("/topics", { internal: options.internal });
  const rows = topics.map((row) => [row.name, row.partitions, row.replication, row.under_replicated, row.leaderless]);
  await print(options, topics, table([["NAME", "PARTITIONS", "REPLICAS", "UNDER-REPLICATED", "OFFLINE"], ...rows]));
}

export async function describeTopic(
  api: ClusterApi,
  name: string,
  options: CommonOptions & { allConfigs?: boolean },
): Promise<void> {
  const topic = await api.json<TopicDetail>("GET", topicPath(name));
  const all = options.allConfigs ? await api.list<ConfigEntry>(`${topicPath(name)}/config`) : null;
  const configs =
    all?.map((entry) => [entry.name, entry.value, entry.source]) ??
    Object.entries(topic.config).map((entry) => [...entry, "topic"]);
  const sections = [
    table([
      ["NAME", topic.name],
      ["ID", topic.topic_id],
      ["PARTITIONS", topic.partitions.length],
      ["REPLICAS", topic.replication],
    ]),
    ...(configs.length === 0 ? [] : [table([["CONFIG", "VALUE", "SOURCE"], ...configs])]),
    table([
      ["PARTITION", "LEADER", "EPOCH", "REPLICAS", "ISR", "LOG-START-OFFSET", "HIGH-WATERMARK"],
      ...topic.partitions.map((row) => [
        row.partition,
        row.leader < 0 ? null : row.leader,
        row.leader_epoch,
        row.replicas.join() + (row.adding ? ` (adding ${row.adding.join()})` : ""),
        row.isr.join(),
        row.log_start,
        row.high_watermark,
      ]),
    ]),
  ];
  const damage = topic.damage?.map((row) => [
    row.partition,
    row.broker,
    row.state,
    describeSpans(row.ranges, row.offsets),
  ]);
  if (damage) sections.push(table([["PARTITION", "BROKER", "STATE", "DAMAGE"], ...damage]));
  const discarded = topic.discarded?.map((row) => [
    row.partition,
    row.broker,
    describeSpans([row]),
    `${row.exact ? "" : "up to "}${row.acknowledged}`,
  ]);
  if (discarded) sections.push(table([["PARTITION", "FORMER-LEADER", "DISCARDED", "LOST-RECORDS"], ...discarded]));
  await print(options, all === null ? topic : { ...topic, all_configs: all }, sections.join("\n\n"));
}

export async function acceptLoss(
  api: ClusterApi,
  name: string,
  options: CommonOptions & { partition: number; force?: boolean },
): Promise<void> {
  const path = `${topicPath(name)}/partitions/${options.partition}/accept-loss`;
  const reply = await api.json<AcceptLossReply>("POST", path, { query: { force: options.force } });
  const label = `${reply.topic}-${reply.partition}`;
  if (reply.elected !== undefined) return print(options, reply, electionText(label, reply.elected, reply.losses));
  const text =
    reply.lost.length === 0
      ? `The leader of ${label} knows of no damaged offsets. Nothing was changed.`
      : `Gave up ${describeSpans(reply.lost)} of ${label}. Readers now skip the gap.`;
  await print(options, reply, text);
}

function electionText(label: string, leader: number, losses: AcceptLossReply["losses"] = []): string {
  return [
    leader < 0 ? `A leader was elected for ${label}.` : `Broker ${leader} now leads ${label}.`,
    ...losses.map((loss) => `${loss.state === "certain" ? "Lost" : "Possibly lost"}: ${describeLostOffsets(loss)}.`),
    losses.length === 0 ? "No loss was recorded." : "New records may reuse these offsets.",
  ].join(" ");
}

interface CreateOptions extends CommonOptions {
  readonly partitions?: number;
  readonly replication?: number;
  readonly config?: readonly (readonly [string, string])[];
}

export function createTopics(api: ClusterApi, names: readonly string[], options: CreateOptions): Promise<void> {
  const json = {
    partitions: options.partitions,
    replication: options.replication,
    config: objectOf(options.config ?? []),
  };
  return forEachName(names, options, async (name) => {
    const { partitions, replication } = await api.json<TopicDetail>("PUT", topicPath(name), { json });
    const shape = `${counted(partitions.length, "partition")}, replication factor ${replication}`;
    return api.status === 200
      ? { status: "exists", text: `Topic ${name} already exists (${shape}).` }
      : { status: "created", text: `Created topic ${name} (${shape}).` };
  });
}

export function deleteTopics(
  api: ClusterApi,
  names: readonly string[],
  options: CommonOptions & { ifExists?: boolean; force?: boolean },
): Promise<void> {
  return forEachName(names, options, async (name) => {
    if (options.ifExists && (await api.find(topicPath(name))) === null)
      return { status: "missing", text: `Topic ${name} does not exist.` };
    await api.text("DELETE", topicPath(name), { query: { missing_ok: options.ifExists, force: options.force } });
    return { status: "deleted", text: `Deleted topic ${name}.` };
  });
}
