/**
 * Simulates a full disk on the leader. No space is used, but the broker rejects the same requests as with a full disk.
 */
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, finalCounts } from "../final-counts.ts";

const TOPIC = "lab-full-disk";
const PHASE_MS = 1_500;
/** The broker ends the simulation after this time if the scenario does not. */
const FULL_MS_MAX = 30_000;

const PLANS: readonly ProducerPlan[] = [
  { name: "tries once", about: "delivery.timeout.ms=0", topic: TOPIC, partition: 0, acks: "all", deliveryTimeoutMs: 0 },
  {
    name: "tries again",
    about: "retries until the write succeeds",
    topic: TOPIC,
    partition: 1,
    acks: "all",
    deliveryTimeoutMs: 15_000,
  },
];

export const fullDisk: Script = {
  topics: [TOPIC],
  groups: [],
  async run(context) {
    const { victim, others } = context.roles;
    await context.createTopic(TOPIC, { partitions: 2, replicas: [victim, ...others], minInsync: 1 });
    context.reportStep(`Broker ${victim} leads two partitions.`);
    const producers = context.produce(PLANS);
    context.reportCounts(producers);
    await context.pause(PHASE_MS);
    context.playFullDisk(
      victim,
      FULL_MS_MAX,
      `The disk of broker ${victim} is full. (This is simulated: the broker rejects writes as if it were.)`,
    );
    await context.pause(PHASE_MS);
    const readable = (await context.readNow(TOPIC)).get(PLANS[0]!.name)?.size ?? 0;
    context.reportStep(`Reads continue: consumers can read ${records(readable)} from the first producer.`);
    const leaderOf = () => context.engine.topic(TOPIC)?.partitions[0]?.leader ?? victim;
    const hasMoved = others.length > 0 && (await context.until(() => leaderOf() !== victim));
    const leadership = hasMoved
      ? `Broker ${leaderOf()} had free space and took over as the leader.`
      : `No replica with free space could take over, so broker ${victim} remained the leader.`;
    context.reportStep(leadership);
    context.playFullDisk(victim, 0, `Broker ${victim} has free disk space again.`);
    await context.pause(PHASE_MS);
    await context.until(() => context.engine.broker(victim)?.diskFault === undefined);
    await context.stopProducers();
    const clients = finalCounts(producers, await context.readBack(TOPIC));
    const [once, again] = clients.map(({ counts }) => counts);
    const errors = [...producers[0]!.errors].join(", ");
    return {
      clients,
      seen: [
        `The producer without retries had ${records(once?.refused ?? 0)} rejected${errors === "" ? "" : ` with ${errors}`}. None of them were written.`,
        `The producer with retries waited ${(producers[1]!.longestWaitMs / 1_000).toFixed(1)} s and lost ` +
          `${again?.lost === 0 ? "nothing" : records(again?.lost ?? 0)}.`,
        leadership,
        "Reads were not interrupted.",
      ],
    };
  },
};
