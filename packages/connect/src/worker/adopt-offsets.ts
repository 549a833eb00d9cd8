/** Moves a sink's offsets that an earlier release stored in `connect-NAME` to `consumer.override.group.id`, once. */
import type { TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { Admin, byTopic, type Consumer, fail, failureOf, KafkaError } from "@vitrine/kafka-client";
import { defaultSinkGroup } from "../config/task-config.ts";

export async function adoptOffsets(
  { engine, connector, groupId }: { readonly engine: Engine; readonly connector: string; readonly groupId: string },
  consumer: Consumer,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const earlierGroup = defaultSinkGroup(connector);
  if (groupId === earlierGroup) return;
  // Commits of this release have metadata, so changing the group today starts afresh, as in Kafka.
  const earlier = (await new Admin(engine).fetchOffsets(earlierGroup, byTopic(partitions))).filter(
    (at) => !at.metadata,
  );
  if (earlier.length === 0) return;
  const own = new Set((await new Admin(engine).fetchOffsets(groupId, byTopic(partitions))).map(partitionId));
  await consumer.commit(earlier.filter((at) => !own.has(partitionId(at)))).catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    const message = `offsets could not be moved from ${earlierGroup} to ${groupId}`;
    fail(failureOf(error.failure.error, message, { retriable: true }));
  });
  await new Admin(engine).deleteOffsets(earlierGroup, byTopic(earlier));
}
