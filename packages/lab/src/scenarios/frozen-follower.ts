/** A follower stops responding, and acks=all writes block until the controller removes it from the ISR. */
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, settled } from "../settled.ts";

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
  async play(stage) {
    const { victim, others } = stage.cast;
    const [leader = -1, follower = -1] = others;
    await stage.createTopic(TOPIC, { partitions: 2, replicas: [leader, follower, victim], minInsync: 2 });
    stage.say(`Broker ${leader} leads two partitions; brokers ${follower} and ${victim} are followers.`);
    const producers = stage.produce(PLANS);
    stage.show(producers);
    const acknowledged = () => producers[0]!.ledger.count("acknowledged");
    await stage.pause(PHASE_MS);
    await stage.act("freeze", victim, `Broker ${victim} is frozen: its process exists but does not respond.`);
    const [frozenMs, before] = [stage.atMs, acknowledged()];
    await stage.untilPartition(
      TOPIC,
      0,
      ({ isr }) => !isr.includes(victim),
      "the controller to remove the follower from the ISR",
    );
    const silentMs = stage.atMs - frozenMs;
    const meanwhile = acknowledged() - before;
    stage.say(
      `After ${seconds(silentMs)}, broker ${victim} is removed from the ISR and the high watermark advances again.`,
    );
    await stage.pause(PHASE_MS);
    const after = acknowledged() - before - meanwhile;
    await stage.heal();
    await stage.pause(PHASE_MS / 2);
    await stage.stopProducers();
    const clients = settled(producers, await stage.readBack(TOPIC));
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
