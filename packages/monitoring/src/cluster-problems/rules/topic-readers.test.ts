import { expect, test } from "vitest";
import { CLIENTS } from "./clients.ts";
import type { GroupFacts, Position, Readers } from "./group-facts.ts";
import { GroupRules } from "./group-rules.ts";
import { ProblemTracker } from "./problem-tracker.ts";

/** The topics of each member. An empty subscription is unknown. */
type Members = Readonly<Record<string, readonly string[]>>;
type Phase = readonly [seconds: number, members: Members];

const [ORDERS, REFUNDS, BOTH] = [["orders"], ["refunds"], ["orders", "refunds"]];
const MIXED = { a: ORDERS, b: REFUNDS };
const STOPPED = ["Group billing has stopped consuming refunds"];

/** Every second, both topics receive records, and their subscribers commit the earlier ones. */
class Scene {
  readonly expired = new Set<string>();
  readonly raised: string[] = [];
  logStart = 0;
  isCommitting = true;
  #rules = new GroupRules();
  #tracker = new ProblemTracker();
  readonly #committed = new Map(BOTH.map((topic) => [topic, { committed: 0, commitMs: 0 }]));
  #nowMs = 0;

  get problems() {
    return this.#tracker.list(undefined).problems;
  }

  run(...phases: Phase[]): string[] {
    for (const [seconds, members] of phases) for (let second = 0; second < seconds; second++) this.#evaluate(members);
    return this.problems.map(({ title }) => title);
  }

  dismiss(): void {
    this.#tracker.find(this.problems[0]!.id, undefined)!.dismiss!();
  }

  restart(): void {
    const saved = this.#rules.saved(this.#nowMs);
    [this.#rules, this.#tracker] = [new GroupRules(), new ProblemTracker()];
    this.#rules.restore(structuredClone(saved));
  }

  #evaluate(members: Members): void {
    const nowMs = (this.#nowMs += 1_000);
    const ids = Object.keys(members);
    const subscribers = (topic: string) => ids.filter((id) => members[id]!.includes(topic));
    const readersOf = (topic: string): Readers => {
      const some = subscribers(topic);
      if (some.length > 0) return some.length === ids.length ? "all" : some;
      return ids.length > 0 && ids.every((id) => members[id]!.length > 0) ? "none" : "unknown";
    };
    const end = nowMs / 100;
    const positions = BOTH.map((name): Position => {
      const member = subscribers(name)[0] ?? null;
      if (member !== null && (this.isCommitting || name === "orders"))
        this.#committed.set(name, { committed: end - 10, commitMs: nowMs });
      const topic = { name, topicId: name, canLoseRecords: true, retentionMs: Infinity, retentionBytes: Infinity };
      const log = { logStart: name === "refunds" ? this.logStart : 0, end, lastStable: end, sizeBytes: end };
      return { topic, partition: 0, member, ...log, ...this.#committed.get(name)! };
    });
    const group: GroupFacts = {
      id: "billing",
      atMs: nowMs,
      members: ids.length,
      membership: {
        generation: 0,
        members: ids.map((id) => ({
          id,
          client: CLIENTS.kafka,
          isAssigned: true,
          sessionTimeoutMs: 0,
          rebalanceTimeoutMs: 0,
        })),
        topics: Object.values(members).flat(),
      },
      isRebalancing: ids.some((id) => members[id]!.length === 0),
      hasCoordinator: true,
      positions,
      readers: new Map(BOTH.map((topic) => [topic, readersOf(topic)])),
      expiryOf: (id) => (this.expired.has(id) ? "session-timeout" : undefined),
      missingTopics: [],
      unstarted: () => [],
    };
    for (const { event } of this.#tracker.update([...this.#rules.findings([group], new Map(), nowMs)], nowMs))
      if (event.change === "raised") this.raised.push(event.kind);
    for (const wait of this.#rules.unread(nowMs))
      wait.next = { offset: Math.max(wait.at.committed, wait.at.logStart), timestampMs: nowMs };
  }
}

function abandoned(): Scene {
  const scene = new Scene();
  expect(scene.run([60, MIXED], [12, { a: ORDERS }])).toEqual(STOPPED);
  return scene;
}

test.each<[string, Phase[]]>([
  ["was never seen with a subscriber", []],
  [
    "is not read by the next deployment",
    [
      [60, { old: BOTH }],
      [5, {}],
    ],
  ],
  [
    "is dropped by a rolling deployment",
    [
      [900, { old: BOTH }],
      [300, { old: BOTH, a: ORDERS }],
    ],
  ],
  [
    "is unsubscribed by its only reader",
    [
      [900, { a: BOTH, b: ORDERS }],
      [1, { a: ORDERS, b: ORDERS }],
    ],
  ],
])("PB35: a topic that %s raises nothing, also in a rebalance", (_, phases) => {
  const scene = new Scene();
  scene.run(...phases, [300, { a: ORDERS }]);
  scene.logStart = 2_000;
  scene.run([3, { a: ORDERS, c: [] }], [30, { a: ORDERS }]);
  expect(scene.raised).toEqual([]);
});

test.each<[string, Phase[]]>([
  ["was there all along", [[60, MIXED]]],
  [
    "has just joined, with no topic in common",
    [
      [900, { b: REFUNDS }],
      [15, MIXED],
    ],
  ],
  [
    "started shortly after it",
    [
      [5, { b: REFUNDS }],
      [60, MIXED],
    ],
  ],
  [
    "joined too long ago for a rollout",
    [
      [900, { b: BOTH }],
      [601, MIXED],
    ],
  ],
  [
    "has just restarted",
    [
      [900, MIXED],
      [8, { b: REFUNDS }],
      [2, MIXED],
    ],
  ],
  [
    "is the only one to return from a deployment",
    [
      [900, MIXED],
      [5, {}],
    ],
  ],
])("PB36: a topic stops when its subscriber leaves, if the other member %s", (_, phases) => {
  const scene = new Scene();
  expect(scene.run(...phases, [900, { a: ORDERS }])).toEqual(STOPPED);
  expect(scene.problems[0]!.next_step).toMatch(/^Start the consumer of refunds/);
});

test("PB36: a subscriber that times out is not part of a rollout", () => {
  const scene = new Scene();
  scene.expired.add("old");
  expect(scene.run([900, { old: BOTH }], [45, { old: BOTH, a: ORDERS }], [12, { a: ORDERS }])).toEqual(STOPPED);
  expect(scene.problems[0]!.evidence[0]).toContain("subscribed to refunds timed out");
});

test("PB36: a subscriber that restarts in time raises nothing", () => {
  const scene = new Scene();
  scene.run([60, MIXED], [8, { a: ORDERS }], [60, MIXED]);
  expect(scene.raised).toEqual([]);
});

test("PB36: the stop is raised once, and lasts through rebalances until the topic's own offset advances", () => {
  const scene = abandoned();
  scene.isCommitting = false;
  expect(scene.run([300, { a: ORDERS }], [3, { a: ORDERS, b: [] }], [20, MIXED])).toEqual(STOPPED);
  scene.isCommitting = true;
  expect([scene.run([1, MIXED]), scene.raised]).toEqual([[], ["group-stopped"]]);
});

test("PB36: records that an abandoned topic loses are reported", () => {
  const scene = abandoned();
  scene.logStart = 700;
  expect(scene.run([1, { a: ORDERS }])).toContain("Group billing lost up to 110 unread records of refunds");
});

test("PB36: a dismissal drops the topic until it has a subscriber again, and silences nothing else", () => {
  const scene = abandoned();
  scene.dismiss();
  scene.logStart = 700;
  expect(scene.run([300, { a: ORDERS }])).toEqual([]);
  scene.restart();
  expect(scene.run([30, { a: ORDERS }])).toEqual([]);
  expect(scene.run([30, {}])).toEqual(["Group billing has stopped consuming orders"]);
  expect(scene.run([60, MIXED], [12, { a: ORDERS }])).toEqual(STOPPED);
});

test("a restart forgets neither the different subscriptions nor the stop (PB31 PB36)", () => {
  const scene = new Scene();
  scene.run([60, MIXED]);
  scene.restart();
  expect(scene.run([12, { a: ORDERS }])).toEqual(STOPPED);
  scene.restart();
  expect(scene.run([2, { a: ORDERS }])).toEqual(STOPPED);
});
