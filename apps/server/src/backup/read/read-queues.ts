/** The settings and progress of a backup's share groups, as their coordinators would load them. */
import { StoredSharePartition } from "@vitrine/broker";
import { CONSUMER_OFFSETS_TOPIC } from "@vitrine/core";
import { configOf, DEAD_LETTER_PRINCIPAL, type MetadataImage } from "@vitrine/metadata";
import type { BackupQueue } from "@vitrine/operations/move";
import { decodeGroupRecord } from "@vitrine/protocol";
import type { BackupLogs } from "./backup-logs.ts";

export async function readQueues(image: MetadataImage, logs: BackupLogs): Promise<Map<string, BackupQueue>> {
  const stored = new Map<string, StoredSharePartition>();
  for await (const { key, value } of logs.replay(CONSUMER_OFFSETS_TOPIC)) {
    const record = decodeGroupRecord(key, value);
    if (record?.type !== "ShareStatePage") continue;
    const { groupId, topicId, partition } = record.key;
    const create = () => new StoredSharePartition(groupId, topicId, partition);
    stored.getOrInsertComputed(`${topicId} ${partition} ${groupId}`, create).apply(record);
  }
  const begun = stored
    .values()
    .filter((one) => one.exists && one.header.startOffset >= 0 && image.topicsById.has(one.topicId));
  const queues = new Map<string, BackupQueue>();
  for (const [group, states] of Map.groupBy(begun, ({ groupId }) => groupId)) {
    // The target records its own principal for the dead-letter topic.
    const settings = new Map([...configOf(image, "group", group)].filter(([name]) => name !== DEAD_LETTER_PRINCIPAL));
    const partitions = states.map(({ topicId, partition, state: { startOffset, ranges } }) => {
      const complete = ranges.filter(({ state }) => state === "complete");
      const finished = complete.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset + 1] as const);
      return { topic: image.topicsById.get(topicId)!.name, partition, start: startOffset, finished, isUsed: null };
    });
    queues.set(group, { settings, partitions });
  }
  return queues;
}
