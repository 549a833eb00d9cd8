/** Moves a partition's leadership as Kafka's tools do: reorders its replicas, then elects the first. */
import { rejectRequest, withSideEffects } from "@vitrine/api";
import type { NodeId, TopicPartition } from "@vitrine/core";
import { type Admin, findTopicWith } from "@vitrine/kafka-client";

/** Without `to`, the next in-sync replica takes over. */
export async function moveLeader(admin: Admin, { topic, partition }: TopicPartition, to?: NodeId) {
  const { engine } = admin;
  const reject: (reason: string) => never = (reason) => {
    const detail = `the leader of ${topic}-${partition} cannot move: ${reason}`;
    return rejectRequest("leader-not-movable", detail);
  };
  // A new replica order would replace the reassignment's target.
  if ((await admin.listReassignments()).some((one) => one.topic === topic && one.partition === partition))
    reject("the partition is being reassigned; wait for the reassignment, or cancel it");
  await admin.reloadMetadata([topic]);
  const { leader, replicas, isr } = (await findTopicWith(engine, topic, partition)).partitions[partition]!;
  const target =
    to ??
    replicas.find((id) => id !== leader && isr.includes(id)) ??
    reject("it has no other in-sync replica; use several running brokers and a replication factor above 1");
  if (!isr.includes(target)) reject(`broker ${target} is not an in-sync replica; choose from [${isr.join(", ")}]`);
  // A rotation, so that repeated moves visit every replica.
  const index = replicas.indexOf(target);
  await admin.alterReassignments([
    { topic, partition, replicas: [...replicas.slice(index), ...replicas.slice(0, index)] },
  ]);
  const reordered = await findTopicWith(engine, topic, partition);
  await withSideEffects("applied", admin.electPreferredLeaders([reordered], { partition }));
  // The caller's next request must find that the old leader has resigned.
  await Promise.all(isr.map(async (id) => engine.membership?.awaitBroker(id)));
  return { leader: target, previous_leader: leader };
}
