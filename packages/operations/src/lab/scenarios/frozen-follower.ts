/** A follower stops responding, and acks=all writes block until the controller removes it from the ISR. */
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, finalCounts } from "../final-counts.ts";

const TOPIC = "lab-frozen-follower";
const PHASE_MS = 1_200;

const PLANS: readonly ProducerPlan[] = [
  {
    name: "acks=all",
    about: "waits for all in-sync replicas",
    topic: TOPIC,
    partition: 0,
    acks: "all",
    deliveryTimeoutMs: 15_000,
  },
  { name: "acks=1", about: "waits for the leader", topic: TOPIC, partition: 1, acks: 1, deliveryTimeoutMs: 15_000 },
];

export const frozenFollower: Script = {
  topics: [TOPIC],
  groups: [],
  async run(context) {
    const { victim, others } = context.roles;
    const [leader = -1, follower = -1] = others;
    await context.createTopic(TOPIC, { partitions: 2, replicas: [leader, follower, victim], minInsync: 2 });
    context.reportStep(`Broker ${leader} leads two partitions; brokers ${follower} and ${victim} are followers.`);
    const producers = context.produce(PLANS);
    context.reportCounts(producers);
    const acknowledged = () => producers[0]!.ledger.count("acknowledged");
    await context.pause(PHASE_MS);
    await context.controlBroker(
      "freeze",
      victim,
      `Broker ${victim} is frozen: its process exists but does not respond.`,
    );
    const [frozenMs, before] = [context.atMs, acknowledged()];
    await context.untilPartition(
      TOPIC,
      0,
      ({ isr }) => !isr.includes(victim),
      "the controller to remove the follower from the ISR",
    );
    const silentMs = context.atMs - frozenMs;
    const meanwhile = acknowledged() - before;
    context.reportStep(
      `After ${seconds(silentMs)}, broker ${victim} is removed from the ISR and the high watermark advances again.`,
    );
    await context.pause(PHASE_MS);
    const after = acknowledged() - before - meanwhile;
    await context.heal();
    await context.pause(PHASE_MS / 2);
    await context.stopProducers();
    const clients = finalCounts(producers, await context.readBack(TOPIC));
    const [all, one] = producers.map(({ longestWaitMs }) => Math.round(longestWaitMs));
    return {
      clients: clients.map((client, at) => ({
        ...client,
        counts: { ...client.counts, longest_wait_ms: [all, one][at] ?? 0 },
      })),
      seen: [
        `The controller waited ${seconds(silentMs)} for the follower (broker.session.timeout.ms) before shrinking ` +
          "the ISR.",
        `acks=all had ${records(meanwhile)} acknowledged during that time, and ${after} in the next ` +
          `${seconds(PHASE_MS)}.`,
        `acks=1 did not wait for the follower: its slowest write took ${seconds(one ?? 0)}, compared with ` +
          `${seconds(all ?? 0)} for acks=all.`,
      ],
    };
  },
};

const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;
