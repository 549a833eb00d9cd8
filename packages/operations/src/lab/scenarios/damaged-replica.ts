/** Flips a bit of a stored batch on the leader, and follows the repair (LB8). */
import { describeEvent, describeSpans, LAB_DAMAGED_TOPIC as TOPIC, type RepairEvent } from "@vitrine/api";
import { Admin } from "@vitrine/kafka-client";
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, finalCounts } from "../final-counts.ts";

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
  async run(context) {
    const { victim, others } = context.roles;
    await context.createTopic(TOPIC, { partitions: 1, replicas: [victim, ...others], minInsync: 2 });
    context.reportStep(`Broker ${victim} leads the partition, and brokers ${others.join(" and ")} have copies.`);
    const producers = context.produce([PLAN]);
    context.reportCounts(producers);
    await context.pause(PHASE_MS);

    const events = new Map<RepairEvent["change"], RepairEvent>();
    context.onEvent((event) => {
      if (event.type === "repair" && event.topic === TOPIC) events.set(event.change, event);
      if ("p" in event && event.topic === TOPIC) context.reportStep(`${describeEvent(event)}.`);
    });
    context.reportStep(
      `One bit of a record is flipped in the data file of broker ${victim}, which then verifies that batch.`,
    );
    let flipAtMs = 0;
    await context.until(() => {
      if (events.size === 0 && context.atMs >= flipAtMs) {
        flipAtMs = context.atMs + FLIP_RETRY_MS;
        context.damageLabReplica(victim);
      }
      return events.has("repaired");
    });
    const repaired = events.get("repaired");
    if (repaired === undefined) throw new Error(`broker ${victim} reported no repair; see its log`);
    await context.pause(PHASE_MS);
    const { leader } = await context.untilPartition(
      TOPIC,
      0,
      ({ isr }) => isr.includes(victim),
      `broker ${victim} to rejoin the ISR`,
    );
    await context.stopProducers();

    context.reportStep(`Broker ${victim} is elected again, so that the topic is read from the repaired replica.`);
    await new Admin(context.engine).electPreferredLeaders([context.engine.topic(TOPIC)!]);
    await context.untilPartition(TOPIC, 0, (partition) => partition.leader === victim, `broker ${victim} to lead`);
    const clients = finalCounts(producers, await context.readBack(TOPIC));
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
