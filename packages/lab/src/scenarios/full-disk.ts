/**
 * Simulates a full disk on the leader. No space is used, but the broker rejects the same requests as with a full disk.
 */
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, settled } from "../settled.ts";

const TOPIC = "lab-full-disk";
const PHASE_MS = 1_500;
/** Should nobody end it before, the broker does. */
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
  async play(stage) {
    const { victim, others } = stage.cast;
    await stage.createTopic(TOPIC, { partitions: 2, replicas: [victim, ...others], minInsync: 1 });
    stage.say(`Broker ${victim} leads two partitions.`);
    const producers = stage.produce(PLANS);
    stage.show(producers);
    await stage.pause(PHASE_MS);
    stage.playFullDisk(
      victim,
      FULL_MS_MAX,
      `The disk of broker ${victim} is full. (This is simulated: the broker rejects writes as if it were.)`,
    );
    await stage.pause(PHASE_MS);
    const readable = (await stage.readBack(TOPIC)).get(PLANS[0]!.name)?.size ?? 0;
    stage.say(`Reads continue: consumers can read ${records(readable)} from the first producer.`);
    const leaderOf = () => stage.engine.topic(TOPIC)?.partitions[0]?.leader ?? victim;
    const hasMoved = others.length > 0 && (await stage.until(() => leaderOf() !== victim));
    const leadership = hasMoved
      ? `Broker ${leaderOf()} had free space and took over as the leader.`
      : `No replica with free space could take over, so broker ${victim} remained the leader.`;
    stage.say(leadership);
    stage.playFullDisk(victim, 0, `Broker ${victim} has free disk space again.`);
    await stage.pause(PHASE_MS);
    await stage.until(() => stage.engine.broker(victim)?.diskFault === undefined);
    await stage.stopProducers();
    const clients = settled(producers, await stage.readBack(TOPIC));
    const [once, again] = clients.map(({ counts }) => counts);
    const why = [...producers[0]!.errors].join(", ");
    return {
      clients,
      seen: [
        `The producer without retries had ${records(once?.refused ?? 0)} rejected${why === "" ? "" : ` with ${why}`}. None of them were written.`,
        `The producer with retries waited ${(producers[1]!.longestWaitMs / 1_000).toFixed(1)} s and lost ` +
          `${again?.lost === 0 ? "nothing" : records(again?.lost ?? 0)}.`,
        leadership,
        "Reads were not interrupted.",
      ],
    };
  },
};
