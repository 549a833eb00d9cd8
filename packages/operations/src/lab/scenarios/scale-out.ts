/** A broker joins, takes over partitions and leaves again, while producers write. */
import { Admin } from "@vitrine/kafka-client";
import { finalCounts, records } from "../final-counts.ts";
import type { Script } from "../script.ts";

const TOPIC = "lab-scale-out";
const PHASE_MS = 1_500;
const PRODUCER = { topic: TOPIC, acks: "all", isIdempotent: true, deliveryTimeoutMs: 15_000 } as const;

export const scaleOut: Script = {
  topics: [TOPIC],
  groups: [],
  async run(context) {
    const replicas = [context.roles.victim, ...context.roles.others];
    await context.createTopic(TOPIC, { partitions: 3, replicas, minInsync: 2 });
    context.reportStep(`Brokers ${replicas.join(", ")} have three partitions. Another broker starts.`);
    const producers = context.produce([
      { ...PRODUCER, partition: 0, name: "partition 0", about: "its leader moves" },
      { ...PRODUCER, partition: 1, name: "partition 1", about: "a follower moves" },
      { ...PRODUCER, partition: 2, name: "partition 2", about: "nothing moves" },
    ]);
    context.reportCounts(producers);
    const id = await context.addBroker();
    context.reportStep(`Broker ${id} has joined. It has no replicas, so it takes no load yet.`);
    await context.pause(PHASE_MS);
    const moves = [0, 1].map((partition) => ({ topic: TOPIC, partition, replicas: replicas.with(partition, id) }));
    await new Admin(context.engine).alterReassignments(moves);
    for (const { partition } of moves)
      await context.untilPartition(TOPIC, partition, (now) => !now.replicas.includes(replicas[partition]!), "a move");
    context.reportStep(`After a reassignment, broker ${id} leads partition 0 and follows partition 1.`);
    await context.pause(2 * PHASE_MS);
    await context.removeAddedBroker();
    context.reportStep(`Broker ${id} is drained, unregistered and stopped.`);
    await context.pause(PHASE_MS);
    await context.stopProducers();
    const clients = finalCounts(producers, await context.readBack(TOPIC));
    const total = (count: "lost" | "doubled") => clients.reduce((sum, { counts }) => sum + (counts[count] ?? 0), 0);
    const [moved, , unmoved] = producers.map(({ longestWaitMs }) => Math.round(longestWaitMs));
    const seen = [
      `Two replicas moved to broker ${id} and back: ${records(total("lost"))} lost, ${total("doubled")} duplicated.`,
      `The slowest write took ${moved} ms where the leader moved, and ${unmoved} ms where nothing moved.`,
    ];
    return { clients, seen };
  },
};
