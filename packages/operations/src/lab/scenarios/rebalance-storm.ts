/**
 * A rolling restart of two groups on the same topic, one per protocol. Measures how often partitions are revoked and
 * how long they have no owner.
 */
import { joinClassic, joinConsumer, type Member, type MemberOptions } from "../group-members.ts";
import { Ownership } from "../ownership.ts";
import type { Script } from "../script.ts";
import type { ScenarioContext } from "../scenario-context.ts";

const TOPIC = "lab-rebalance-storm";
const PARTITIONS = 12;
const MEMBERS = 3;
const FINISH_MS = 700;
const DOWNTIME_MS = 1_400;
const BETWEEN_MS = 1_600;

/** One group and how its members join. */
class Group {
  readonly ownership = new Ownership(PARTITIONS);
  readonly #members: Member[] = [];
  readonly #options: MemberOptions;
  readonly #join: (target: MemberOptions) => Member;
  readonly #name: string;
  readonly #about: string;

  constructor(
    context: ScenarioContext,
    plan: { group: string; name: string; about: string; join: (target: MemberOptions) => Member },
  ) {
    const { ownership } = this;
    const group = context.ownGroup(plan.group);
    this.#options = { engine: context.engine, group, topic: TOPIC, ownership, finishMs: FINISH_MS };
    this.#join = plan.join;
    this.#name = plan.name;
    this.#about = plan.about;
    context.atEnd(async () => {
      await Promise.all(this.#members.map((member) => member.leave()));
    });
  }

  get client() {
    return { name: this.#name, about: this.#about, counts: this.ownership.counts(performance.now()) };
  }

  join(): void {
    this.#members.push(this.#join(this.#options));
  }

  async stopOldest(): Promise<void> {
    await this.#members.shift()?.leave();
  }
}

export const rebalanceStorm: Script = {
  topics: [TOPIC],
  groups: ["lab-rebalance-storm-classic", "lab-rebalance-storm-consumer"],
  async run(context) {
    const { victim, others } = context.roles;
    await context.createTopic(TOPIC, { partitions: PARTITIONS, replicas: [victim, ...others], minInsync: 1 });
    const groups = [
      new Group(context, {
        group: "lab-rebalance-storm-classic",
        name: "classic protocol",
        about: "range assignor",
        join: joinClassic,
      }),
      new Group(context, {
        group: "lab-rebalance-storm-consumer",
        name: "consumer protocol",
        about: "KIP-848",
        join: joinConsumer,
      }),
    ];
    context.reportStep(
      `Two groups of ${MEMBERS} members, one per protocol, consume the ${PARTITIONS} partitions of ${TOPIC}. ` +
        `A member needs ${FINISH_MS / 1_000} s to finish its work before releasing a partition.`,
    );
    for (const group of groups) for (let n = 0; n < MEMBERS; n++) group.join();
    const isAssigned = () => groups.every(({ ownership }) => ownership.isComplete);
    await context.until(isAssigned);
    await context.pause(BETWEEN_MS);
    for (const { ownership } of groups) ownership.begin();
    context.reportCounts(groups);
    for (let n = 1; n <= MEMBERS; n++) {
      context.reportStep(`Member ${n} of each group is restarted.`);
      await Promise.all(groups.map((group) => group.stopOldest()));
      await context.pause(DOWNTIME_MS);
      for (const group of groups) group.join();
      await context.pause(BETWEEN_MS);
    }
    await context.until(isAssigned);
    const clients = groups.map(({ client }) => client);
    return {
      clients,
      seen: clients.map(({ name, counts }) => {
        const each = (counts.standstill_ms ?? 0) / PARTITIONS / 1_000;
        return (
          `The ${name} revoked a partition ${counts.taken_away ?? 0} times in ${counts.rebalances ?? 0} rebalances. ` +
          `On average, each partition had no consumer for ${each.toFixed(1)} s.`
        );
      }),
    };
  },
};
