/** One of three brokers is killed. min.insync.replicas and acks determine which producers can still write. */
import type { Producer, ProducerPlan } from "../producer.ts";
import type { Script } from "../script.ts";
import { records, finalCounts } from "../final-counts.ts";

const [TWO, THREE] = ["lab-min-insync-2", "lab-min-insync-3"] as const;
const PHASE_MS = 1_200;

const PLANS: readonly ProducerPlan[] = [
  {
    name: "2 needed, acks=all",
    about: "min.insync.replicas=2",
    topic: TWO,
    partition: 0,
    acks: "all",
    deliveryTimeoutMs: 5_000,
  },
  {
    name: "3 needed, acks=all",
    about: "min.insync.replicas=3, no retries",
    topic: THREE,
    partition: 0,
    acks: "all",
    deliveryTimeoutMs: 0,
  },
  {
    name: "3 needed, acks=1",
    about: "min.insync.replicas=3",
    topic: THREE,
    partition: 1,
    acks: 1,
    deliveryTimeoutMs: 5_000,
  },
];

export const minInsync: Script = {
  topics: [TWO, THREE],
  groups: [],
  async run(context) {
    const { victim, others } = context.roles;
    const [leader = -1, follower = -1] = others;
    const replicas = [leader, follower, victim];
    await context.createTopic(TWO, { partitions: 1, replicas, minInsync: 2 });
    await context.createTopic(THREE, { partitions: 2, replicas, minInsync: 3 });
    context.reportStep(
      `Three producers write to partitions led by broker ${leader}. Brokers ${follower} and ${victim} are followers.`,
    );
    const producers = context.produce(PLANS);
    context.reportCounts(producers);
    await context.pause(PHASE_MS);
    await context.controlBroker("kill", victim, `Broker ${victim} is killed.`);
    await context.untilPartition(THREE, 1, ({ isr }) => isr.length === 2, "the ISR to shrink to two replicas");
    context.reportStep("Two of three replicas are in sync.");
    await context.pause(PHASE_MS);
    const [, rejected, unreadable] = producers as [Producer, Producer, Producer];
    const acknowledged = unreadable.ledger.count("acknowledged");
    const readable = (await context.readNow(THREE)).get(unreadable.plan.name)?.size ?? 0;
    context.reportStep(
      `Consumers see ${readable} of the ${records(acknowledged)} acknowledged with acks=1, because the high ` +
        "watermark cannot advance.",
    );
    await context.heal();
    await context.pause(PHASE_MS / 2);
    await context.stopProducers();
    const [two, three] = [await context.readBack(TWO), await context.readBack(THREE)];
    const clients = finalCounts(producers, new Map([...two, ...three]));
    const errors = [...rejected.errors].join(", ");
    return {
      clients,
      seen: [
        `With min.insync.replicas=2, writes continued; the slowest took ${seconds(producers[0]!.longestWaitMs)}.`,
        `With min.insync.replicas=3, acks=all had ${clients[1]!.counts.refused ?? 0} records ` +
          `rejected${errors === "" ? "" : ` with ${errors}`}, and none of them were written.`,
        "With min.insync.replicas=3, acks=1 writes were acknowledged throughout, but " +
          `${records(acknowledged - readable)} could not be read until broker ${victim} returned.`,
      ],
    };
  },
};

const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;
