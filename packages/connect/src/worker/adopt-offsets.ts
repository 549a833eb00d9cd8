/** Earlier releases ignored `consumer.override.group.id` and committed in `connect-NAME`. Those offsets move once. */
import type { Engine } from "@vitrine/engine";
import { partitionId, type TopicPartition } from "@vitrine/group-member";
import { Admin, byTopic, committedOffsets, fail, failureOf, type MemberDriver } from "@vitrine/kafka-client";

export async function adoptOffsets(
  { engine, connector, groupId }: { readonly engine: Engine; readonly connector: string; readonly groupId: string },
  member: MemberDriver,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const earlierGroup = `connect-${connector}`;
  if (groupId === earlierGroup) return;
  // Commits of this release have metadata, so changing the group today starts afresh, as in Kafka.
  const earlier = (await committedOffsets(engine, earlierGroup, byTopic(partitions))).filter((at) => !at.metadata);
  if (earlier.length === 0) return;
  const own = new Set((await committedOffsets(engine, groupId, byTopic(partitions))).map(partitionId));
  const result = await member.commit(earlier.filter((at) => !own.has(partitionId(at))));
  if (!result.ok)
    fail(failureOf(result.error, `offsets could not be moved from ${earlierGroup} to ${groupId}`, { retriable: true }));
  await new Admin(engine).deleteOffsets(earlierGroup, byTopic(earlier));
}
