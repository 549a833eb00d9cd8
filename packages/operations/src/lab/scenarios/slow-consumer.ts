/**
 * Two members share a topic. One exceeds max.poll.interval.ms while processing each poll, until max.poll.records is
 * lowered.
 */
import type { Script } from "../script.ts";
import { type MemberPlan, SlowMember } from "../slow-member.ts";

const TOPIC = "lab-slow-consumer";
const GROUP = "lab-slow-consumer";
const MAX_POLL_INTERVAL_MS = 2_000;
const WORK_MS = 60;
const [MANY, FEW] = [50, 10] as const;
const PHASE_MS = 2_500;

const COMMON = { group: GROUP, topic: TOPIC, maxPollIntervalMs: MAX_POLL_INTERVAL_MS } as const;
const QUICK: MemberPlan = {
  ...COMMON,
  name: "quick",
  about: "negligible processing time",
  maxPollRecords: MANY,
  workMsPerRecord: 0,
};
const slow = (maxPollRecords: number): MemberPlan => ({
  ...COMMON,
  name: `slow, ${maxPollRecords} at once`,
  about: `${WORK_MS} ms per record, max.poll.records=${maxPollRecords}`,
  maxPollRecords,
  workMsPerRecord: WORK_MS,
});

export const slowConsumer: Script = {
  topics: [TOPIC],
  groups: [GROUP],
  async run(context) {
    const { victim, others } = context.roles;
    await context.createTopic(TOPIC, { partitions: 2, replicas: [victim, ...others], minInsync: 1 });
    context.ownGroup(GROUP);
    context.produce(
      [0, 1].map((partition) => ({
        name: `writer ${partition}`,
        about: "",
        topic: TOPIC,
        partition,
        acks: "all",
        deliveryTimeoutMs: 10_000,
      })),
    );
    const processed = new Set<string>();
    const [quick, many, few] = [QUICK, slow(MANY), slow(FEW)].map(
      (plan) => new SlowMember(context.engine, plan, processed),
    ) as [SlowMember, SlowMember, SlowMember];
    for (const member of [quick, many, few]) context.atEnd(() => member.stop());
    context.reportCounts([quick, many]);
    context.reportStep(
      `Two members join the group ${GROUP}. Each must poll at least every ${MAX_POLL_INTERVAL_MS / 1_000} s ` +
        "(max.poll.interval.ms).",
    );
    quick.start();
    many.start();
    await context.until(() => many.hasPartitions);
    context.reportStep(
      `The slow member owns a partition and takes ${WORK_MS} ms per record, or ${(MANY * WORK_MS) / 1_000} s ` +
        `for a poll of ${MANY}.`,
    );
    await context.until(() => (many.client.counts.thrown_out ?? 0) > 0);
    context.reportStep("The slow member was evicted while processing. It cannot commit, and rejoins the group.");
    await context.pause(PHASE_MS);
    await many.stop();
    context.reportStep(
      `It restarts with max.poll.records=${FEW}, so each poll takes ${(FEW * WORK_MS) / 1_000} s to process.`,
    );
    context.reportCounts([quick, many, few]);
    few.start();
    await context.until(() => few.hasPartitions);
    await context.pause(PHASE_MS);
    await Promise.all([quick.stop(), few.stop()]);
    const clients = [quick, many, few].map(({ client }) => client);
    const [, before, after] = clients.map(({ counts }) => counts);
    const again = clients.reduce((sum, { counts }) => sum + (counts.read_again ?? 0), 0);
    return {
      clients,
      seen: [
        `With ${MANY} records per poll, the slow member was evicted ${times(before!.thrown_out ?? 0)}, and its ` +
          "offsets were not committed.",
        `${again} records were processed more than once.`,
        `With ${FEW} records per poll at the same speed, it ${after!.thrown_out === 0 ? "stayed in the group" : `was evicted ${times(after!.thrown_out ?? 0)}`}.`,
      ],
    };
  },
};

const times = (count: number) => (count === 1 ? "once" : `${count} times`);
