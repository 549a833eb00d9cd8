import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readEmbeddedSubscription } from "../../src/group/embedded-protocol.ts";
import { ClassicConsumer } from "./classic-consumer.ts";
import { ConsumerTest, type Consumer } from "./consumers.ts";

/**
 * Members of both protocols join, send heartbeats, change subscriptions, leave and fail. Topics are grown, deleted and
 * recreated, writes stall or fail, and the coordinator changes. After each step, the test group checks that a replay
 * yields the live state.
 */
type Step =
  | { readonly do: "sendNext" | "leave" | "goAway"; readonly who: number }
  | { readonly do: "read"; readonly who: number; readonly topics: readonly string[] }
  | { readonly do: "size"; readonly topic: string; readonly partitions: number }
  | { readonly do: "pass"; readonly ms: number }
  | { readonly do: "rejectWrites"; readonly rejects: boolean }
  | { readonly do: "failOver" | "settle" };

const topic = fc.constantFrom("t", "u", "v");
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: fc.record({ do: fc.constant("sendNext" as const), who: fc.nat(6) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom("leave" as const, "goAway" as const), who: fc.nat(6) }) },
  {
    weight: 1,
    arbitrary: fc.record({ do: fc.constant("read" as const), who: fc.nat(6), topics: fc.uniqueArray(topic) }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("size" as const), topic, partitions: fc.nat(7) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("pass" as const), ms: fc.constantFrom(10, 3_000, 20_000) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("rejectWrites" as const), rejects: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom("failOver" as const, "settle" as const) }) },
);

test("GC89 no partition has two owners, all have one in a stable group, and epochs never decrease", async () => {
  const seen = { both: 0, shared: 0 };
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 60 }), fc.nat(3), (steps, classicCount) => {
      const run = new Run(classicCount);
      run.step({ do: "settle" });
      for (const each of steps) run.step(each);
      run.step({ do: "settle" });
      seen.both += run.sawBoth ? 1 : 0;
      seen.shared += run.settled;
    }),
    { numRuns: 25 },
  );
  // Otherwise the test would cover too little.
  expect(seen.both).toBeGreaterThan(8);
  expect(seen.shared).toBeGreaterThan(40);
});

class Run {
  readonly group = new ConsumerTest({ t: 5, u: 3 }, { initialRebalanceDelayMs: 0 });
  readonly consumers: Consumer[];
  readonly classics: ClassicConsumer[];
  sawBoth = false;
  settled = 0;
  #epoch = 0;
  readonly #memberEpochs = new Map<string, number>();

  constructor(classicCount: number) {
    const topics = [["t"], ["t", "u"], ["u", "v"], ["t"]];
    this.consumers = topics.map((subscribedTopicNames, at) =>
      this.group.consumer(`m${at}`, at === 3 ? { subscribedTopicNames, instanceId: "i" } : { subscribedTopicNames }),
    );
    this.classics = Array.from(
      { length: classicCount },
      (_, at) => new ClassicConsumer(this.group, topics[at]!, at % 2 === 1),
    );
  }

  step(each: Step): void {
    const { group } = this;
    switch (each.do) {
      case "sendNext":
        this.#actor(each.who)?.();
        break;
      case "leave":
      case "goAway":
        this.#leave(each.who, each.do === "goAway");
        break;
      case "read": {
        const consumer = this.consumers[each.who];
        if (consumer && consumer.epoch > 0 && group.writeError === null)
          consumer.take(
            group.beat({
              memberId: consumer.memberId,
              memberEpoch: consumer.epoch,
              instanceId: consumer.fields.instanceId ?? null,
              subscribedTopicNames: [...each.topics],
            }),
          );
        break;
      }
      case "size":
        group.topics.set(each.topic, each.partitions);
        break;
      case "pass":
        group.pass(each.ms);
        break;
      case "rejectWrites":
        group.writeError = each.rejects ? "NOT_ENOUGH_REPLICAS" : null;
        break;
      case "failOver":
        group.failOver();
        break;
      case "settle":
        this.#settle();
        break;
    }
    for (const classic of this.classics) classic.take();
    this.#check();
  }

  #actor(who: number): (() => void) | undefined {
    const consumer = this.consumers[who];
    if (consumer) return () => void consumer.beat();
    const classic = this.classics[who - this.consumers.length];
    return classic && (() => classic.sendNext());
  }

  #leave(who: number, isTemporary: boolean): void {
    const consumer = this.consumers[who];
    if (!consumer) this.classics[who - this.consumers.length]?.leave();
    else if (consumer.epoch > 0) consumer.leave(isTemporary && consumer.fields.instanceId ? -2 : -1);
  }

  /** Removes all faults, and runs the members until they are reconciled and nothing more is written. */
  #settle(): void {
    const { group } = this;
    group.writeError = null;
    for (let round = 0; ; round++) {
      const written = group.log.length;
      for (const consumer of this.consumers) consumer.beat();
      for (const classic of this.classics) classic.sendNext();
      this.#check();
      const all = [...this.consumers, ...this.classics].flatMap((member) => member.has).toSorted();
      if (round < 30 && (written < group.log.length || all.join() !== this.#expected().join())) group.pass(1_000);
      else {
        expect(all).toEqual(this.#expected());
        break;
      }
    }
    this.settled += 1;
  }

  /** Every partition of every topic that a member reads. */
  #expected(): string[] {
    const read = new Set(
      this.group.group.members.flatMap((member) => readEmbeddedSubscription(member.subscription)!.topics),
    );
    return ["t", "u", "v"].flatMap((name) => {
      const count = read.has(name) ? (this.group.topics.topic(name)?.partitionCount ?? 0) : 0;
      return Array.from({ length: count }, (_, partition) => `${name}:${partition}`);
    });
  }

  #check(): void {
    const described = this.group.describeConsumers();
    if (described.errorCode !== 0) return;
    if (new Set(described.members.map((member) => member.memberType)).size === 2) this.sawBoth = true;
    expect(described.groupEpoch).toBeGreaterThanOrEqual(this.#epoch);
    expect(described.assignmentEpoch).toBeLessThanOrEqual(described.groupEpoch);
    this.#epoch = described.groupEpoch;
    const owners = new Map<string, string>();
    for (const { memberId, memberEpoch, assignment } of described.members) {
      if (memberEpoch > 0) {
        expect(memberEpoch).toBeGreaterThanOrEqual(this.#memberEpochs.get(memberId) ?? 0);
        this.#memberEpochs.set(memberId, memberEpoch);
      }
      for (const { topicName, partitions } of assignment.topicPartitions)
        for (const partition of partitions) {
          expect(owners.get(`${topicName}:${partition}`), `${topicName}:${partition} of ${memberId}`).toBeUndefined();
          owners.set(`${topicName}:${partition}`, memberId);
        }
    }
  }
}
