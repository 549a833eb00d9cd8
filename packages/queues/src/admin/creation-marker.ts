/**
 * A group config that outlives its queue, so that a worker's next receive does not create a deleted queue again and
 * rerun its jobs (QW2). It names the topic's id, because a topic that was created again has no finished jobs.
 */
import { KafkaError } from "@vitrine/kafka-client";
import type { QueueStore } from "./store.ts";

const MARKER = "vitrine.share.created.topic.id";

export async function wasCreated({ admin, hasCreationMarkers }: QueueStore, queue: string): Promise<boolean> {
  if (hasCreationMarkers !== true) return false;
  const configs = await admin.describeConfigs({ type: "group", name: queue }, { names: [MARKER] });
  return configs.some(({ name, value }) => name === MARKER && value === admin.engine.topic(queue)?.topicId);
}

/** Call it only while the queue exists, so that a receive can still complete an interrupted creation. */
export async function markCreated(store: QueueStore, queue: string): Promise<void> {
  if (store.hasCreationMarkers !== true) return;
  const { admin } = store;
  await admin.engine.loadTopics([queue]);
  const topic = admin.engine.topic(queue);
  try {
    if (topic === undefined || (await wasCreated(store, queue))) return;
    await store.writeConfigs(queue, [[MARKER, topic.topicId]], []);
  } catch (error) {
    // Deleting a group needs no ALTER_CONFIGS.
    if (!(error instanceof KafkaError) || error.failure.error !== "GROUP_AUTHORIZATION_FAILED") throw error;
  }
}
