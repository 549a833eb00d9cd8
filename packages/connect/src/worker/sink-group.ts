/**
 * Removes a deleted sink's consumer group, which would otherwise look like a consumer that has stopped. Its offsets
 * wait in the offsets topic for the next connector of that name, as Kafka's tools expect (CN19).
 */
import { Admin, KafkaError, pollUntil, storableTopicId } from "@vitrine/kafka-client";
import { partitionId } from "@vitrine/kafka-client/group-member";
import { defaultSinkGroup } from "../config/task-config.ts";
import type { ConnectWorker } from "./connect-worker.ts";

type Worker = Pick<ConnectWorker, "engine" | "state" | "log">;

/** Marks the entries in the offsets topic that hold a deleted sink's offsets. */
const KEPT = "of_deleted_sink";
/** Longer than the session of a task whose worker has died. */
const MEMBERS_LEAVE_MS = 15_000;

export async function removeSinkGroup(worker: Worker, connector: string): Promise<void> {
  const { engine, state, log } = worker;
  const [admin, group] = [new Admin(engine), defaultSinkGroup(connector)];
  try {
    const committed = await admin.fetchOffsets(group);
    await engine.loadTopics(committed.map(({ topic }) => topic));
    await state.writeOffsets(
      connector,
      committed.map(({ topic, partition, offset, metadata }) => [
        { kafka_topic: topic, kafka_partition: partition, [KEPT]: true },
        { kafka_offset: offset, metadata, topic_id: storableTopicId(engine.topic(topic)) },
      ]),
    );
    await pollUntil(() => admin.deleteGroup(group).catch(nullIfNotEmpty), { timeoutMs: MEMBERS_LEAVE_MS });
  } catch (error) {
    if (!(error instanceof KafkaError) || error.failure.error !== "GROUP_AUTHORIZATION_FAILED") throw error;
    log("warn", `the group ${group} of the deleted connector remains: ${error.message}`);
  }
}

/** Call it before a connector is created. */
export async function restoreSinkGroup({ engine, state }: Worker, connector: string, isUsed: boolean): Promise<void> {
  const kept = state.offsets.of(connector).filter(({ partition }) => partition[KEPT] === true);
  if (kept.length === 0) return;
  if (isUsed) {
    const [admin, group] = [new Admin(engine), defaultSinkGroup(connector)];
    const commits = kept.map(({ partition, offset }) => ({
      topic: partition["kafka_topic"] as string,
      partition: partition["kafka_partition"] as number,
      offset: offset["kafka_offset"] as number,
      metadata: offset["metadata"] as string,
      leaderEpoch: -1,
      topicId: offset["topic_id"],
    }));
    await engine.loadTopics(commits.map(({ topic }) => topic));
    // An operator may have set offsets meanwhile. The offsets of a topic that was deleted meanwhile are void.
    const present = new Set((await admin.fetchOffsets(group)).map(partitionId));
    const valid = commits.filter((commit) => {
      const topic = engine.topic(commit.topic);
      return topic !== undefined && storableTopicId(topic) === commit.topicId && !present.has(partitionId(commit));
    });
    if (valid.length > 0) await admin.alterOffsets(group, valid);
  }
  await state.writeOffsets(
    connector,
    kept.map(({ partition }) => [partition, null]),
  );
}

function nullIfNotEmpty(error: unknown): null {
  if (error instanceof KafkaError && error.failure.error === "NON_EMPTY_GROUP") return null;
  throw error;
}
