/** A leader is isolated from its followers and then killed while four producers with different settings write to it. */
import type { LabClient } from "@vitrine/api";
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, finalCounts } from "../final-counts.ts";

const TOPIC = "lab-acks";
const DELIVERY_MS = 15_000;
const WARM_UP_MS = 1_500;
/** How long the isolated leader accepts unreplicated writes. */
const ISOLATED_MS = 500;

const SETTINGS: readonly Pick<ProducerPlan, "name" | "about" | "acks" | "isIdempotent">[] = [
  { name: "acks=0", about: "waits for no acknowledgement", acks: 0 },
  { name: "acks=1", about: "waits for the leader", acks: 1 },
  { name: "acks=all", about: "waits for all in-sync replicas", acks: "all" },
  { name: "acks=all, idempotent", about: "the same with enable.idempotence", acks: "all", isIdempotent: true },
];
const PLANS: readonly ProducerPlan[] = SETTINGS.map((settings, partition) => ({
  ...settings,
  topic: TOPIC,
  partition,
  deliveryTimeoutMs: DELIVERY_MS,
}));

export const acks: Script = {
  topics: [TOPIC],
  groups: [],
  async run(context) {
    const { victim, others } = context.roles;
    await context.createTopic(TOPIC, { partitions: PLANS.length, replicas: [victim, ...others], minInsync: 2 });
    context.reportStep(
      `Broker ${victim} leads the ${PLANS.length} partitions of ${TOPIC}. One producer writes to each.`,
    );
    const producers = context.produce(PLANS);
    context.reportCounts(producers);
    await context.pause(WARM_UP_MS);
    context.reportStep("Each producer loses the response to one write, as if its connection had dropped.");
    for (const producer of producers) producer.dropNextResponse();
    await context.pause(WARM_UP_MS / 2);
    await context.controlBroker(
      "isolate",
      victim,
      `Broker ${victim} is isolated from the other brokers. It still accepts writes, but they are not replicated.`,
    );
    await context.pause(ISOLATED_MS);
    await context.controlBroker("kill", victim, `Broker ${victim} is killed, and its unreplicated records are lost.`);
    const partition = await context.untilPartition(
      TOPIC,
      0,
      ({ leader }) => leader >= 0 && leader !== victim,
      "a new leader",
    );
    context.reportStep(
      `Broker ${partition.leader} is the new leader in epoch ${partition.leaderEpoch}, and the producers switch to it.`,
    );
    await context.pause(WARM_UP_MS);
    await context.stopProducers();
    await context.heal();
    context.reportStep("The topic's contents are compared with the responses that the producers received.");
    const clients = finalCounts(producers, await context.readBack(TOPIC));
    return { clients, seen: clients.map(summaryOf) };
  },
};

function summaryOf({ name, counts }: LabClient): string {
  const { sent = 0, acknowledged, lost = 0, doubled = 0 } = counts;
  const gone =
    lost === 0
      ? "lost nothing"
      : acknowledged === undefined
        ? `lost ${lost} of ${records(sent)} without any error`
        : `lost ${lost} of ${records(acknowledged)} that were acknowledged`;
  const twice =
    doubled === 0 ? "no duplicates" : `${doubled} ${doubled === 1 ? "was" : "were"} duplicated by producer retries`;
  return `${name} ${gone}; ${twice}.`;
}
