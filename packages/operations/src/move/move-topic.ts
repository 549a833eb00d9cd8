/** Brings the copy of one topic up to date. A topic with records from another producer is left unchanged. */
import { counted } from "@vitrine/core";
import { boundsOf, type Cluster, type Log, type Topic } from "./cluster.ts";
import { copyRecords, type PartitionCopy } from "./copy-partition.ts";
import type { Checkpoints } from "./checkpoints.ts";
import { isExpiredAt, reconcileKeys, reconcileStart } from "./reconcile.ts";
import { RelaxedSettings } from "./relaxed-settings.ts";
import { type Report, TopicProgress } from "./report.ts";
import { resume, RECOPY_HINT } from "./resume.ts";
import { isCompacted, mayDeleteRecords, portableOverrides, settingsToSync } from "./topic-settings.ts";

const PARTITIONS_AT_ONCE = 4;

export interface MoveContext {
  readonly source: Cluster;
  readonly target: Cluster;
  readonly checkpoints: Checkpoints;
  readonly report: Report;
}

export interface CopiedPartition extends PartitionCopy {
  readonly sourceStart: number;
  /** The source starts with records that are past `retention.ms`, and the target would not retain them either. */
  readonly hasExpiredRecords: boolean;
}

interface TopicOptions {
  /** null: as at the source, limited to the number of brokers. */
  readonly replication: number | null;
  /** Whether a consumer has committed an offset for any partition of this topic at the target. */
  readonly isInUse: (to: Log) => Promise<boolean>;
}

export async function moveTopic(
  context: MoveContext,
  topic: Topic,
  { replication, isInUse }: TopicOptions,
): Promise<readonly CopiedPartition[]> {
  const { source, target, checkpoints, report } = context;
  const { name } = topic;
  const found = await findOrCreateCopy(context, topic, replication);
  const logsOf = (partition: number) => ({
    from: { cluster: source, topic: name, topicId: topic.id, partition },
    to: { cluster: target, topic: name, topicId: found.id, partition },
  });
  const resumeAll = (first: number, end: number) =>
    mapConcurrently(
      Array.from({ length: end - first }, (_, at) => logsOf(first + at)),
      async ({ from, to }) => {
        return { from, to, map: await resume(from, to, checkpoints) };
      },
    );
  const resumed = await resumeAll(0, found.partitions);
  const copiedEarlier = sum(resumed.map(({ map }) => map.end.copy));
  if (copiedEarlier > 0 && isCompacted(found.effective) && !isCompacted(topic.effective))
    throw new Error(`${name} is compacted at the target but not at the source, so records may differ; ${RECOPY_HINT}`);
  const copy = await syncSettings(context, topic, found, () => isInUse(logsOf(0).to));
  if (found.partitions < topic.partitions) await target.addPartitions(name, topic.partitions);
  resumed.push(...(await resumeAll(found.partitions, topic.partitions)));

  const relaxed = new RelaxedSettings(target, checkpoints, copy);
  const partitions = await mapConcurrently(resumed, async (partition) => {
    return { ...partition, settings: copy.effective, checkpoints, relaxed, bounds: await boundsOf(partition.from) };
  });
  const total = sum(partitions.map(({ bounds, map }) => bounds.end - Math.max(bounds.start, map.end.source)));
  const progress = new TopicProgress(name, total, report);
  let [deleted, tombstones] = [0, 0];
  const digests: string[] = [];
  let copied: CopiedPartition[];
  try {
    copied = await mapConcurrently(partitions, async (partition) => {
      const { to, bounds } = partition;
      digests[to.partition] = await copyRecords(partition, bounds.end, (count) => progress.add(count));
      const offsets = await reconcileStart(partition, () => isInUse(to));
      const keys = await reconcileKeys(partition, () => isInUse(to));
      deleted += offsets;
      tombstones += keys;
      const hasExpiredRecords = !(await target.retainsImports?.()) && (await isExpiredAt(partition, bounds.start));
      return { ...partition, sourceStart: bounds.start, hasExpiredRecords };
    });
  } finally {
    await relaxed.restore().catch((error: unknown) => {
      const text = `  ${name}: temporary settings are still in effect at the target; the next run restores them`;
      report("relaxed", text, { topic: name });
      throw error;
    });
  }

  const summary = [`${counted(progress.copied, "record")} copied and verified`];
  if (copiedEarlier > 0) summary.push(`${copiedEarlier} copied earlier`);
  if (deleted > 0) summary.push(`${deleted} deleted as at the source`);
  if (tombstones > 0) summary.push(`${counted(tombstones, "tombstone")} written for keys that the source has deleted`);
  const fields = { topic: name, copied: progress.copied, there: copiedEarlier, deleted, tombstones, digests };
  report("topic", `${name}: ${summary.join(", ")}`, fields);
  if (copied.some(({ hasExpiredRecords }) => hasExpiredRecords)) {
    const retention = `retention.ms (${copy.effective.get("retention.ms")})`;
    const text = `  ${name}: the oldest records are past ${retention}; either cluster may delete them at any time`;
    report("expired", text, { topic: name });
  }
  return copied;
}

async function findOrCreateCopy(context: MoveContext, topic: Topic, replication: number | null): Promise<Topic> {
  const { target, checkpoints, report } = context;
  const { name, partitions } = topic;
  let copy = await target.topic(name);
  if (copy !== null && (await RelaxedSettings.restoreLeftovers(target, checkpoints, copy))) {
    report("restored", `  ${name}: restored the settings that an interrupted run had changed`, { topic: name });
    copy = await target.topic(name);
  }
  copy ??= await target.createTopic({
    name,
    partitions,
    replication: replication ?? Math.min(topic.replication, await target.brokerCount()),
    overrides: portableOverrides(topic),
  });
  if (copy.partitions > partitions)
    throw new Error(
      `${name} has ${copy.partitions} partitions at the target and ${partitions} at the source; ${RECOPY_HINT}`,
    );
  if (replication !== null && copy.replication !== replication)
    throw new Error(
      `${name} has replication factor ${copy.replication} at the target, not ${replication}; omit --replication, or ` +
        "reassign its partitions",
    );
  return copy;
}

async function syncSettings(
  { target, report }: MoveContext,
  topic: Topic,
  copy: Topic,
  isInUse: () => Promise<boolean>,
): Promise<Topic> {
  const changes = settingsToSync(topic, copy);
  if (changes.length === 0) return copy;
  const destructive = changes.filter(([name, value]) => mayDeleteRecords(name, value, copy.effective));
  if (destructive.length > 0 && (await isInUse())) {
    const atSource = destructive.map(([name, value]) => `${name}=${value}`).join(", ");
    const atTarget = destructive.map(([name]) => `${name}=${copy.effective.get(name)}`).join(", ");
    throw new Error(
      `${copy.name} has ${atSource} at the source, but the target keeps ${atTarget} because consumers may already ` +
        "use the topic there; set the same values on both sides and run again, or stop moving this topic",
    );
  }
  await target.alterSettings(copy.name, changes);
  for (const [setting, value] of changes) {
    const previous = copy.effective.get(setting) ?? null;
    if (previous === value) continue;
    const text = `  ${copy.name}: set ${setting}=${value} as at the source (was ${previous})`;
    report("setting", text, { topic: copy.name, setting, value, previous });
  }
  const [overrides, effective] = [new Map([...copy.overrides, ...changes]), new Map([...copy.effective, ...changes])];
  return { ...copy, overrides, effective };
}

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

/** After a failure it starts no further items, and waits for those in progress before it throws. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const errors: unknown[] = [];
  let next = 0;
  const worker = async () => {
    for (let at = next++; at < items.length && errors.length === 0; at = next++)
      await work(items[at]!).then(
        (result) => (results[at] = result),
        (error: unknown) => errors.push(error),
      );
  };
  await Promise.all(Array.from({ length: PARTITIONS_AT_ONCE }, worker));
  if (errors.length > 0) throw errors[0];
  return results;
}
