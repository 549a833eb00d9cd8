/** Restores topics from a backup: a move whose source is the backup, into topics that it creates itself. */
import { hash } from "node:crypto";
import { type Backup, backupSource, type BackupTopic } from "./backup-source.ts";
import { Checkpoints } from "./checkpoints.ts";
import { type Cluster, firstRecords, type Topic } from "./cluster.ts";
import { moveAll, type MoveOptions, type MoveResult } from "./move-all.ts";
import { omittedDeadLetters } from "./move-queues.ts";
import { RelaxedSettings } from "./relaxed-settings.ts";
import type { Report } from "./report.ts";
import { checkSchemas, SCHEMAS_TOPIC } from "./required-schemas.ts";
import { BY_ARRIVAL, isExpired, portableOverrides } from "./topic-settings.ts";

/** A record that expires within this time, or within half of a shorter retention, is of little use after a restore. */
const EXPIRY_MARGIN_MS = 86_400_000;
const LISTED_TOPICS_MAX = 20;

export interface RestoreOptions extends MoveOptions {
  /** The name of the only topic at the target; null keeps the names. */
  readonly newName: string | null;
  /** The command that restores a topic under another name. */
  readonly renameCommand: (topic: string, newName: string) => string;
}

type Target = Cluster & { deleteGroup(group: string): Promise<unknown> };

export async function restoreTopics(backup: Backup, target: Target, options: RestoreOptions): Promise<MoveResult> {
  const { newName, replication, report } = options;
  const chosen = new Map(chooseTopics(backup, options).map((topic) => [newName ?? topic.name, topic]));
  const prepared = new Map<string, Topic>();
  const source = backupSource(backup, { id: restoreIdOf(backup, chosen), chosen, prepared });
  const checkpoints = await Checkpoints.read(source, target);
  const firstPartitionOf = ({ name, id }: Topic) => ({ topic: name, topicId: id, partition: 0 });
  for (const [name, topic] of chosen) {
    const existing = await target.topic(name);
    // Only an unfinished run of this very restore has left a checkpoint.
    if (existing === null || checkpoints.get("copy", firstPartitionOf(existing)) !== null) continue;
    const command = options.renameCommand(topic.name, await freeName(target, topic.name));
    throw new Error(
      `topic ${name} exists at the target, and a restore never changes an existing topic, so nothing was restored; ` +
        `restore it under another name with \`${command}\`, or delete it first`,
    );
  }
  const omitted = await omittedDeadLetters({ source, target }, [...chosen.keys()]);
  if (omitted.length > 0) throw new Error(`nothing was restored, because ${omitted.join(", and ")}`);
  if (chosen.get(SCHEMAS_TOPIC)?.name !== SCHEMAS_TOPIC) await checkSchemas(backup, [...chosen.values()], target);
  for (const [name, topic] of chosen) {
    let copy = await target.topic(name);
    if (copy === null || checkpoints.get("copy", firstPartitionOf(copy)) === null) {
      const replicas = replication ?? Math.min(topic.replication, await target.brokerCount());
      copy = await target.createTopic({ ...topic, name, replication: replicas, overrides: portableOverrides(topic) });
      const to = firstPartitionOf(copy);
      await checkpoints.write("copy", [{ from: { ...to, topicId: topic.id }, to, text: "", offset: 0 }]);
    }
    await RelaxedSettings.restoreLeftovers(target, checkpoints, copy);
    const byArrival = topic.overrides.get(BY_ARRIVAL);
    if (byArrival !== undefined && copy.effective.has(BY_ARRIVAL) && !copy.overrides.has(BY_ARRIVAL))
      await target.alterSettings(name, [[BY_ARRIVAL, byArrival]]);
    await protectOldRecords(source, target, (await target.topic(name)) ?? copy, report);
    prepared.set(name, (await target.topic(name)) ?? copy);
  }
  const result = await moveAll(source, target, { ...options, topics: [...chosen.keys()] });
  // Without checkpoints, a later run takes the topics for the user's own. Those that remain expire like any offsets.
  if (result.differences.length === 0)
    for (const group of checkpoints.groups()) await target.deleteGroup(group).catch(() => {});
  return result;
}

function chooseTopics({ topics: stored }: Backup, { topics, newName }: RestoreOptions): BackupTopic[] {
  const names = stored.map(({ name }) => name).toSorted();
  const more = names.length > LISTED_TOPICS_MAX ? ` and ${names.length - LISTED_TOPICS_MAX} more` : "";
  const list = `${names.slice(0, LISTED_TOPICS_MAX).join(", ") || "none"}${more}`;
  if (topics.length === 0) throw new Error(`name the topic to restore with --topic; the backup has: ${list}`);
  const missing = topics.filter((name) => !names.includes(name));
  if (missing.length > 0) throw new Error(`the backup has no topic ${missing.join(", ")}; it has: ${list}`);
  const chosen = stored.filter(({ name }) => topics.includes(name));
  if (newName !== null && chosen.length > 1) throw new Error("--as names one topic; restore each in a separate run");
  return chosen;
}

/** Names the checkpoints, so that a run continues only one with the same records and topic names. */
function restoreIdOf(backup: Backup, chosen: ReadonlyMap<string, BackupTopic>): string {
  const contents = Array.from(chosen, ([newName, { name, id, partitions }]) => {
    return [newName, id, Array.from({ length: partitions }, (_, partition) => backup.bounds(name, partition))];
  });
  return `backup-${hash("sha256", JSON.stringify(contents)).slice(0, 16)}`;
}

async function freeName(target: Cluster, topic: string): Promise<string> {
  const taken = new Set(await target.topicNames());
  let name = `${topic}-restored`;
  for (let count = 2; taken.has(name); count++) name = `${topic}-restored-${count}`;
  return name;
}

/** Records keep their timestamps, so Apache Kafka would delete those of an old backup at its next check. */
async function protectOldRecords(source: Cluster, target: Cluster, copy: Topic, report: Report): Promise<void> {
  const { name: topic, id: topicId, effective } = copy;
  if (effective.get(BY_ARRIVAL) === "true" || (await target.retainsImports?.())) return;
  const retentionMs = Number(effective.get("retention.ms"));
  const soonMs = Date.now() + Math.min(EXPIRY_MARGIN_MS, retentionMs / 2);
  let expires = false;
  // Retention deletes from the start of a partition.
  for (let partition = 0; partition < copy.partitions && !expires; partition++) {
    const [first] = await firstRecords({ cluster: source, topic, topicId, partition }, 0, Infinity, 1);
    expires = first !== undefined && isExpired(first, effective, soonMs);
  }
  if (!expires) return;
  await target.alterSettings(topic, [["retention.ms", "-1"]]);
  const text =
    `  ${topic}: the oldest records are past retention.ms (${retentionMs}), or nearly, so retention.ms=-1 was set to ` +
    `keep them. To let them expire, set retention.ms=${retentionMs}`;
  report("retention", text, { topic, setting: "retention.ms", value: "-1", previous: `${retentionMs}` });
}
