/**
 * A rolling restart of two groups on the same topic, one per protocol. Measures how often partitions are revoked and
 * how long they have no owner.
 */
import { joinClassic, joinConsumer, type Member, type MemberPlace } from "../group-members.ts";
import { Ownership } from "../ownership.ts";
import type { Script } from "../script.ts";
import type { Stage } from "../stage.ts";

const TOPIC = "lab-rebalance-storm";
const PARTITIONS = 12;
const MEMBERS = 3;
const FINISH_MS = 700;
const AWAY_MS = 1_400;
const BETWEEN_MS = 1_600;

/** One group and how its members join. */
class Group {
  readonly ownership = new Ownership(PARTITIONS);
  readonly #members: Member[] = [];
  readonly #place: MemberPlace;
  readonly #join: (place: MemberPlace) => Member;
  readonly #name: string;
  readonly #about: string;

  constructor(
    stage: Stage,
    plan: { group: string; name: string; about: string; join: (place: MemberPlace) => Member },
  ) {
    const { ownership } = this;
    const group = stage.ownGroup(plan.group);
    this.#place = { engine: stage.engine, group, topic: TOPIC, ownership, finishMs: FINISH_MS };
    this.#join = plan.join;
    this.#name = plan.name;
    this.#about = plan.about;
    stage.atEnd(async () => void (await Promise.all(this.#members.map((member) => member.leave()))));
  }

  get client() {
    return { name: this.#name, about: this.#about, counts: this.ownership.counts(performance.now()) };
  }

  join(): void {
    this.#members.push(this.#join(this.#place));
  }

  async loseOldest(): Promise<void> {
    await this.#members.shift()?.leave();
  }
}

export const rebalanceStorm: Script = {
  topics: [TOPIC],
  groups: ["lab-rebalance-storm-classic", "lab-rebalance-storm-consumer"],
  async play(stage) {
    const { victim, others } = stage.cast;
    await stage.createTopic(TOPIC, { partitions: PARTITIONS, replicas: [victim, ...others], minInsync: 1 });
    const groups = [
      new Group(stage, {
        group: "lab-rebalance-storm-classic",
        name: "classic protocol",
        about: "range assignor",
        join: joinClassic,
      }),
      new Group(stage, {
        group: "lab-rebalance-storm-consumer",
        name: "consumer protocol",
        about: "KIP-848",
        join: joinConsumer,
      }),
    ];
    stage.say(
      `Two groups of ${MEMBERS} members, one per protocol, consume the ${PARTITIONS} partitions of ${TOPIC}. ` +
        `A member needs ${FINISH_MS / 1_000} s to finish its work before releasing a partition.`,
    );
    for (const group of groups) for (let n = 0; n < MEMBERS; n++) group.join();
    const isShared = () => groups.every(({ ownership }) => ownership.isComplete);
    await stage.until(isShared);
    await stage.pause(BETWEEN_MS);
    for (const { ownership } of groups) ownership.begin();
    stage.show(groups);
    for (let n = 1; n <= MEMBERS; n++) {
      stage.say(`Member ${n} of each group is restarted.`);
      await Promise.all(groups.map((group) => group.loseOldest()));
      await stage.pause(AWAY_MS);
      for (const group of groups) group.join();
      await stage.pause(BETWEEN_MS);
    }
    await stage.until(isShared);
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
