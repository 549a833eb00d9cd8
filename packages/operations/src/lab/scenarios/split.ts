/**
 * A network partition isolates the leader with some of its clients. Two brokers act as the leader, but only one can
 * commit writes.
 */
import type { ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, finalCounts } from "../final-counts.ts";

const TOPIC = "lab-split";
const PHASE_MS = 1_200;

export const split: Script = {
  topics: [TOPIC],
  groups: [],
  async run(context) {
    const { victim, others } = context.roles;
    const target = { topic: TOPIC, partition: 0 };
    const plans: readonly ProducerPlan[] = [
      {
        ...target,
        name: "cut off, acks=1",
        about: `reaches only broker ${victim}`,
        acks: 1,
        only: victim,
        deliveryTimeoutMs: 1_000,
      },
      {
        ...target,
        name: "cut off, acks=all",
        about: `reaches only broker ${victim}`,
        acks: "all",
        only: victim,
        deliveryTimeoutMs: 1_000,
      },
      {
        ...target,
        name: "on the other side",
        about: "reaches all brokers, acks=all",
        acks: "all",
        deliveryTimeoutMs: 15_000,
      },
    ];
    await context.createTopic(TOPIC, { partitions: 1, replicas: [victim, ...others], minInsync: 2 });
    context.reportStep(`Broker ${victim} leads ${TOPIC}-0. Three producers write to it.`);
    const producers = context.produce(plans);
    context.reportCounts(producers);
    await context.pause(PHASE_MS);
    await context.controlBroker(
      "isolate",
      victim,
      `Broker ${victim} is isolated from the other brokers. Two of the producers can reach only this broker.`,
    );
    const cut = producers.map(({ ledger }) => ledger.count("acknowledged"));
    const partition = await context.untilPartition(
      TOPIC,
      0,
      ({ leader }) => leader >= 0 && leader !== victim,
      "a new leader",
    );
    context.reportStep(
      `Broker ${partition.leader} was elected leader in epoch ${partition.leaderEpoch}. Broker ${victim} is ` +
        "unaware of this and still accepts writes.",
    );
    // The third producer may still be waiting for the old leader, so wait for its next acknowledgement.
    const other = producers[2]!.ledger;
    const elected = other.count("acknowledged");
    await context.until(() => other.count("acknowledged") > elected);
    await context.pause(PHASE_MS);
    await Promise.all(producers.slice(0, 2).map((producer) => producer.stop()));
    const since = producers.map(({ ledger }, at) => ledger.count("acknowledged") - cut[at]!);
    await context.heal();
    context.reportStep(`Broker ${victim} has truncated the records that the new leader does not have.`);
    await context.stopProducers();
    const clients = finalCounts(producers, await context.readBack(TOPIC));
    const [one, all, third] = clients.map(({ counts }) => counts.lost ?? 0);
    return {
      clients,
      seen: [
        `While isolated, broker ${victim} acknowledged ${records(since[0]!)} with acks=1 and lost ${one} of them.`,
        `With acks=all, it acknowledged ${since[1]} while isolated and lost ${all === 0 ? "none" : all}: acks=all ` +
          "requires the followers to confirm each write.",
        `On the other side, the new leader acknowledged ${records(since[2]!)} during the network partition and ` +
          `lost ${third === 0 ? "none" : third}.`,
      ],
    };
  },
};
