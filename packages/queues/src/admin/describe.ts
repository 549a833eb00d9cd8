/** Describes queues. A count that cannot be read is null, so one unavailable broker fails no request (QU18). */
import type { QueueDetail, QueuePartition, QueueSettings, QueueSummary } from "@vitrine/api";
import { type Admin, type ListedGroup, waitAtMost } from "@vitrine/kafka-client";
import type { QueueBackend, QueueTarget } from "../backend.ts";
import { countDeadJobs } from "../dead-letters/count.ts";
import { readTarget, targetOf } from "../targets.ts";
import { requireQueue } from "./create.ts";
import { settingsOf } from "./settings.ts";
import type { QueueStore } from "./store.ts";

const DEAD_COUNT_MS = 3_000;

/** The share groups that the caller may describe. Those of the brokers in `unavailable` are missing. */
export async function listQueues(admin: Admin) {
  const { groups, unavailable } = await admin.listGroups();
  // With DESCRIBE on the cluster, the brokers list every group.
  const isVisible = (group: string) => admin.engine.visibility?.canSee("group", group) !== false;
  const visible = groups.filter(({ type, group }) => type === "share" && isVisible(group));
  // Two brokers can list a group while its coordinator moves.
  return { groups: [...new Map(visible.map((row) => [row.group, row])).values()], unavailable };
}

export async function summarizeQueues(
  store: QueueStore,
  backend: QueueBackend,
  groups: readonly ListedGroup[],
): Promise<QueueSummary[]> {
  const { admin } = store;
  const names = groups.map(({ group }) => group);
  const [offsets, configs] = await Promise.all([
    admin.listShareOffsets(groups, { skipLag: true }),
    store.listConfigs(names),
  ]);
  const summaries = names.map(async (queue) => {
    const target = targetOf(queue, offsets.get(queue) ?? []);
    const settings = configs.has(queue) ? settingsOf(configs.get(queue)!) : null;
    const [partitions, dead] = await Promise.all([
      offsets.has(queue) && !mayBeHidden(admin, target) ? backend.partitions(target) : null,
      settings && deadCount(admin, target, settings),
    ]);
    return summaryOf(target, settings, partitions, dead);
  });
  return Promise.all(summaries);
}

export async function describeQueue(store: QueueStore, backend: QueueBackend, queue: string): Promise<QueueDetail> {
  const { admin } = store;
  const [group, target, configs] = await Promise.all([
    requireQueue(admin, queue),
    readTarget(admin, queue),
    store.readConfigs(queue),
  ]);
  const settings = settingsOf(configs);
  const [partitions, dead] = await Promise.all([backend.partitions(target), deadCount(admin, target, settings)]);
  return {
    ...summaryOf(target, settings, mayBeHidden(admin, target) ? null : partitions, dead),
    settings,
    partitions: [...partitions],
    members: group.members.map(({ memberId, clientId, host }) => ({ member_id: memberId, client_id: clientId, host })),
  };
}

/** The brokers omit the topics that a caller may not describe, and an attached cluster's ACLs are unknown here. */
function mayBeHidden({ engine }: Admin, { topics }: QueueTarget): boolean {
  return topics.length === 0 && (engine.visibility !== undefined || engine.cache !== null);
}

async function deadCount({ engine }: Admin, target: QueueTarget, settings: QueueSettings): Promise<number | null> {
  const deadLetterTopic = settings.dead_letter_topic;
  if (deadLetterTopic === null) return 0;
  if (engine.visibility?.canSee("topic", deadLetterTopic) === false) return null;
  return waitAtMost(DEAD_COUNT_MS, countDeadJobs(engine, { ...target, deadLetterTopic }));
}

type Count = Exclude<keyof QueuePartition, "topic" | "partition" | "start_offset" | "last_error">;

/** Null if any partition's count is unknown. */
export function totalOf(
  partitions: readonly QueuePartition[] | null,
  count: Count,
  combine = (a: number, b: number) => a + b,
): number | null {
  if (partitions === null) return null;
  let total = 0;
  for (const { [count]: value = null } of partitions) {
    if (value === null) return null;
    total = combine(total, value);
  }
  return total;
}

function summaryOf(
  { queue, topics }: QueueTarget,
  settings: QueueSettings | null,
  partitions: readonly QueuePartition[] | null,
  dead: number | null,
): QueueSummary {
  const [lastError] = (partitions ?? []).flatMap((row) => row.last_error ?? []).sort((a, b) => b.time_ms - a.time_ms);
  return {
    queue,
    topics: topics.map(({ name }) => name),
    paused: settings?.paused ?? null,
    lag: totalOf(partitions, "lag"),
    waiting: totalOf(partitions, "waiting"),
    in_flight: totalOf(partitions, "in_flight"),
    delayed: totalOf(partitions, "delayed"),
    accepted: totalOf(partitions, "accepted"),
    failed: totalOf(partitions, "failed"),
    lost: totalOf(partitions, "lost"),
    oldest_age_ms: totalOf(partitions, "oldest_age_ms", Math.max),
    failed_attempts: totalOf(partitions, "failed_attempts"),
    ...(lastError && { last_error: lastError }),
    dead,
  };
}
