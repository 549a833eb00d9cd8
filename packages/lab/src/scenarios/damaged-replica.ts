/** Flips a bit of a stored batch on the leader, and follows the repair (LB8). */
import { describeEvent, describeSpans, LAB_DAMAGED_TOPIC as TOPIC, type RepairEvent } from "@vitrine/api";
import { Admin } from "@vitrine/kafka-client";
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, settled } from "../settled.ts";

const PHASE_MS = 1_500;
/** A broker has nothing to flip until its newest data file holds a committed batch of the topic. */
const FLIP_RETRY_MS = 5_000;

const PLAN: ProducerPlan = {
  name: "producer",
  about: "acks=all, idempotent",
  topic: TOPIC,
  partition: 0,
  acks: "all",
  isIdempotent: true,
  deliveryTimeoutMs: 15_000,
};

export const damagedReplica: Script = {
  topics: [TOPIC],
  groups: [],
  async play(stage) {
    const { victim, others } = stage.cast;
    await stage.createTopic(TOPIC, { partitions: 1, replicas: [victim, ...others], minInsync: 2 });
    stage.say(`Broker ${victim} leads the partition, and brokers ${others.join(" and ")} have copies.`);
    const producers = stage.produce([PLAN]);
    stage.show(producers);
    await stage.pause(PHASE_MS);

    const events = new Map<RepairEvent["change"], RepairEvent>();
    stage.onEvent((event) => {
      if (event.type === "repair" && event.topic === TOPIC) events.set(event.change, event);
      if ("p" in event && event.topic === TOPIC) stage.say(`${describeEvent(event)}.`);
    });
    stage.say(`One bit of a record is flipped in the data file of broker ${victim}, which then verifies that batch.`);
    let flipAtMs = 0;
    await stage.until(() => {
      if (events.size === 0 && stage.atMs >= flipAtMs) {
        flipAtMs = stage.atMs + FLIP_RETRY_MS;
        stage.damageLabReplica(victim);
      }
      return events.has("repaired");
    });
    const repaired = events.get("repaired");
    if (repaired === undefined) throw new Error(`broker ${victim} reported no repair; see its log`);
    await stage.pause(PHASE_MS);
    const { leader } = await stage.untilPartition(
      TOPIC,
      0,
      ({ isr }) => isr.includes(victim),
      `broker ${victim} to rejoin the ISR`,
    );
    await stage.stopProducers();

    stage.say(`Broker ${victim} is elected again, so that the topic is read from the repaired replica.`);
    await new Admin(stage.engine).electPreferredLeaders([stage.engine.topic(TOPIC)!]);
    await stage.untilPartition(TOPIC, 0, (partition) => partition.leader === victim, `broker ${victim} to lead`);
    const clients = settled(producers, await stage.readBack(TOPIC));
    const { found = 0, lost = 0 } = clients[0]!.counts;
    return {
      clients,
      seen: [
        `A wrong checksum revealed the damage at ${describeSpans(repaired.ranges)} on broker ${victim}.`,
        ...(leader === victim ? [] : [`Broker ${victim} left the ISR, and broker ${leader} took over as the leader.`]),
        `After the repair, broker ${victim} served ${records(found)}. The producer lost ${lost === 0 ? "nothing" : records(lost)}.`,
      ],
    };
  },
};
