/** Purges and deletes queues. Neither deletes a record or a topic. */
import { problemOf, throwProblem, withSideEffects } from "@vitrine/api";
import { findTopic, KafkaError } from "@vitrine/kafka-client";
import type { QueueTarget } from "../backend.ts";
import { discardAllDeadJobs } from "../dead-letters/discard-all.ts";
import { notAQueue } from "../problems.ts";
import { readTarget } from "../targets.ts";
import { logOffsets } from "./create.ts";
import { markCreated } from "./creation-marker.ts";
import { removals, settingsOf } from "./settings.ts";
import type { QueueStore } from "./store.ts";

/**
 * Moves the start offsets to the end of the logs, which invalidates all receipts. `count` may reject the purge. It runs
 * after the ends are fixed, so it sees every job that is skipped, also while jobs arrive.
 */
export async function purgeQueue<Count>(
  store: QueueStore,
  { queue, topics }: QueueTarget,
  count: () => Promise<Count>,
): Promise<Count> {
  if (topics.length === 0) return count();
  const { admin } = store;
  const ends = topics.map(async ({ name }) => logOffsets(admin, await findTopic(admin.engine, name), "latest"));
  const offsets = (await Promise.all(ends)).flat();
  const counted = await count();
  await store.whileEmpty(queue, () => admin.alterShareOffsets(queue, offsets)).catch(explainMembers(queue, "purged"));
  return counted;
}

/** Returns whether the queue existed. Its configs are removed either way, so a repeat completes a partial deletion. */
export async function deleteQueue(store: QueueStore, queue: string): Promise<boolean> {
  const { admin } = store;
  const group = await admin.findShareGroup(queue);
  const other = group === null ? await admin.findGroup(queue) : null;
  if (other !== null) throwProblem(notAQueue(queue, other.type));
  // A queue that a Kafka client created, or that an earlier release stored, has no marker yet.
  if (group !== null) await markCreated(store, queue);
  const deleteGroup = () => store.whileEmpty(queue, () => admin.deleteGroup(queue));
  const isDeleted = group !== null && (await deleteGroup().catch(explainMembers(queue, "deleted")));
  if (isDeleted)
    admin.engine.noteAction("delete-groups", [
      { of: "group", name: queue, field: "group", before: "queue", after: null },
    ]);
  await withSideEffects(isDeleted ? "applied" : "none", removeConfigs(store, queue));
  return isDeleted;
}

async function removeConfigs(store: QueueStore, queue: string): Promise<void> {
  const configs = await store.readConfigs(queue);
  // First, because the configs name the topic, and let the queue's users store this progress.
  const deadLetterTopic = settingsOf(configs).dead_letter_topic;
  if (deadLetterTopic !== null) await discardAllDeadJobs(store.admin.engine, queue, deadLetterTopic);
  const changes = removals(configs);
  if (changes.length === 0) return;
  await store.writeConfigs(queue, changes, []);
  // Another request may have created the queue again, with the configs that were just removed (QU5).
  if ((await store.admin.findShareGroup(queue)) === null) return;
  const values = new Map(configs.map(({ name, value }) => [name, value]));
  const current = new Set(removals(await store.readConfigs(queue)).map(([name]) => name));
  const restored = changes.filter(([name]) => !current.has(name)).map(([name]) => [name, values.get(name)!] as const);
  const topics = (await readTarget(store.admin, queue)).topics.map(({ name }) => name);
  await store.writeConfigs(queue, restored, topics);
}

function explainMembers(queue: string, action: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof KafkaError) || error.failure.error !== "NON_EMPTY_GROUP") throw error;
    return throwProblem({
      ...problemOf(error.failure),
      detail: `queue ${queue} cannot be ${action} while Kafka share consumers or other gateways are members of its group`,
      hint: `stop them first; GET /queues/${encodeURIComponent(queue)} lists them`,
    });
  };
}
