import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { caughtUp, Scene } from "../../../test/group-scene.ts";
import { unreachableCluster } from "./broker-rules.ts";
import { GroupRules } from "./group-rules.ts";
import { ReadBackoff } from "./read-backoff.ts";

test.each([1, 5, 30, 60])("PB11: a consumer that commits every %d s raises nothing, busy or idle", (commitEveryS) => {
  for (const members of [1, 0]) {
    const scene = Object.assign(new Scene(), { members });
    for (const produce of [10, 0, 10]) scene.run(300, { produce, commitEveryS });
    expect(scene.raised).toEqual([]);
  }
});

test("PB11: a commit interval above a minute is usual once it has occurred twice", () => {
  const scene = new Scene();
  scene.run(3_000, { commitEveryS: 300 });
  expect(scene.raised).toEqual(["group-stalled", "group-stalled"]);
});

test("PB12: each stall is raised after a minute with its record, and clears at the next commit", () => {
  const scene = caughtUp();
  for (let round = 0; round < 2; round++) {
    expect([scene.run(60), scene.run(6)]).toEqual([[], ["group-stalled"]]);
    expect(scene.problems[0]!.record).toEqual({ topic: "orders", partition: 0, offset: scene.committed });
    scene.run(100);
    expect(scene.run(1, { commitEveryS: 1 })).toEqual([]);
    scene.run(20, { commitEveryS: 5 });
  }
});

test("markers neither stall a group nor count as lost (PB12, PB14)", () => {
  const scene = caughtUp();
  scene.log.push(undefined, undefined, undefined);
  scene.run(300, { produce: 0 });
  scene.logStart = scene.log.length;
  scene.run(300, { produce: 0 });
  scene.run(20, { commitEveryS: 5 });
  expect(scene.raised).toEqual([]);
});

test("PB12: a rebalance is a problem only if it does not end", () => {
  const scene = caughtUp();
  scene.isRebalancing = true;
  expect([scene.run(60), scene.run(70)]).toEqual([[], ["group-stalled"]]);
});

test("PB13: a stopped group clears when its consumers return, or when it is dismissed", () => {
  const scene = caughtUp();
  scene.members = 0;
  expect([scene.run(60, { produce: 0 }), scene.run(11), scene.run(600)]).toEqual([
    [],
    ["group-stopped"],
    ["group-stopped"],
  ]);
  scene.members = 1;
  expect(scene.run(20, { commitEveryS: 5 })).toEqual([]);
  scene.members = 0;
  scene.run(11);
  scene.dismiss();
  expect([scene.run(300), scene.raised]).toEqual([[], ["group-stopped", "group-stopped"]]);
});

test("PB12: a partition that waits while its member catches up on another is stalled only afterwards", () => {
  const scene = new Scene();
  scene.run(1, { produce: 3_000 });
  scene.other = { committed: 0, end: 2_000 };
  scene.run(500, { produce: 0, commitEveryS: 5, step: 25 });
  expect(scene.raised).toEqual([]);
  scene.run(170, { produce: 0, commitEveryS: 5, step: 25 });
  expect(scene.problems).toMatchObject([{ kind: "group-stalled", evidence: [expect.stringContaining("orders-1")] }]);
});

test("PB13: a batch job is not reported again after one dismissal", () => {
  const scene = caughtUp();
  scene.members = 0;
  scene.run(11);
  scene.dismiss();
  for (let night = 0; night < 5; night++) {
    Object.assign(scene, { members: 1 }).run(20, { commitEveryS: 5 });
    Object.assign(scene, { members: 0 }).run(600);
  }
  expect(scene.raised).toEqual(["group-stopped"]);
});

test.each([12, 300])(
  "PB27: a consumer that crashes and returns after %d s stays reported until it commits",
  (awayS) => {
    const scene = caughtUp();
    const kinds: string[] = [];
    for (let crash = 0; crash < 6; crash++)
      for (let second = 0; second < awayS + 4; second++) {
        scene.members = Number(second >= awayS);
        kinds.push(String(scene.run(1, { produce: 1 })));
      }
    expect(kinds.filter((kind, at) => kind !== kinds[at - 1])).toEqual(["", "group-stopped", "group-stalled"]);
    expect(scene.problems[0]!.record).toMatchObject({ offset: scene.committed });
    expect(scene.run(1, { commitEveryS: 1 })).toEqual([]);
  },
);

test.each([1, 5, 60])(
  "PB28: a lag that grows with a commit every %d s is reported until it shrinks",
  (commitEveryS) => {
    const scene = caughtUp();
    scene.run(360, { commitEveryS });
    expect([
      scene.run(60, { commitEveryS, step: commitEveryS }),
      scene.run(900, { commitEveryS, step: commitEveryS }),
    ]).toEqual([[], ["group-falling-behind"]]);
    expect(scene.run(180, { commitEveryS, step: 20 * commitEveryS })).toEqual([]);
    expect(scene.raised.filter((kind) => kind === "group-falling-behind")).toHaveLength(1);
  },
);

test("PB27: restarts do not count against a topic to which the group no longer subscribes", () => {
  const scene = caughtUp({ topics: ["invoices"] });
  Object.assign(scene, { members: 0 }).run(11);
  scene.dismiss();
  const restart = () => Object.assign(scene, { generation: scene.generation + 6 }).run(10);
  expect(restart()).toEqual([]);
  scene.topics = ["orders"];
  expect(restart()).toEqual(["group-stalled"]);
});

test("PB28: rising traffic, a burst and a steady backlog are not reported", () => {
  const scene = caughtUp();
  for (let produce = 10; produce < 100; produce++) scene.run(5, { produce, commitEveryS: 5 });
  scene.run(30, { produce: 200, commitEveryS: 5, step: 50 });
  scene.run(600, { commitEveryS: 5, step: 50 });
  expect(scene.raised).toEqual([]);
});

test("PB28: a hot partition is named", () => {
  const scene = caughtUp({ other: { committed: 0, end: 0 } });
  scene.run(180, { commitEveryS: 5, step: 5 });
  expect(scene.problems[0]!.evidence).toEqual([
    "Offsets are written at 10/s and committed at 1/s",
    "orders-0 receives 100 % of the records",
  ]);
});

test("PB30: a missing topic is reported after a minute, until it exists", () => {
  const scene = Object.assign(new Scene(), { missingTopics: ["ordres"] });
  expect([scene.run(59, { produce: 0 }), scene.run(2, { produce: 0 })]).toEqual([[], ["topic-missing"]]);
  scene.missingTopics = [];
  expect(scene.run(1, { produce: 0 })).toEqual([]);
});

test("PB13: one-off consumers and command-line tools raise nothing when they finish", () => {
  const brief = new Scene();
  brief.run(3, { commitEveryS: 1 });
  for (const scene of [brief, caughtUp({ id: "console-consumer-123" })]) {
    scene.members = 0;
    expect(scene.run(300)).toEqual([]);
  }
});

test.each(["paused", "self-reported"] as const)("PB16: the group of a %s owner is not stuck", (progress) => {
  const scene = caughtUp();
  const subject = { resource: { type: "connector", name: "c" }, label: "Connector c", audience: () => true } as const;
  scene.owners.set("billing", { subject, progress, failures: [] });
  expect(scene.run(600)).toEqual([]);
});

test("PB17: a blocking transaction is the cause of the groups that wait for it", () => {
  const scene = caughtUp();
  scene.heldAt = scene.log.length;
  scene.run(11);
  expect(scene.problems).toMatchObject([
    {
      resource: { type: "transaction", name: "tx" },
      symptoms: [{ kind: "group-stalled" }, { resource: { type: "topic" } }],
    },
  ]);
  scene.heldAt = null;
  scene.run(10, { commitEveryS: 5 });
  expect([scene.problems, scene.raised]).toEqual([[], ["transaction-blocking"]]);
});

test("PB17: a blocked group's stall names the transaction to those who may see it, and gives its next step", () => {
  const scene = caughtUp();
  scene.heldAt = scene.log.length;
  scene.run(11);
  const stall = scene.problems[0]!.symptoms[0]!;
  expect(stall.evidence[0]).toBe("It waits for transaction tx to commit or abort");
  expect(stall.next_step).toMatch(/abort the transaction\.$/);
  const viewer = { seesCluster: false, seesClusterConfig: false, canSee: (type: string) => type !== "transaction" };
  expect(JSON.stringify(scene.tracker.list(viewer))).not.toContain("transaction tx");
});

test("PB17: regular long transactions are learned", () => {
  const scene = Object.assign(new Scene(), { members: 0 });
  const results = [1, 2, 3, 4].map(() => Object.assign(scene, { heldAt: scene.log.length }).run(30));
  expect(results.slice(2)).toEqual([[], []]);
});

test("PB4: a problem does not clear while the cluster is unreachable", () => {
  const scene = caughtUp();
  scene.run(66);
  const outage = [unreachableCluster({ sinceMs: 0, reason: "refused" })];
  expect(scene.tracker.update(outage, scene.nowMs)).toMatchObject([{ event: { change: "raised" } }]);
  expect([scene.tracker.update(outage, scene.nowMs), scene.tracker.list(undefined).status]).toEqual([[], "unknown"]);
  expect([scene.run(1), scene.raised]).toEqual([["group-stalled"], ["group-stalled"]]);
});

test("PB12: a stall is reported later if its records cannot be read", () => {
  const scene = caughtUp({ isReadable: false });
  expect([scene.run(60), scene.run(80)]).toEqual([[], ["group-stalled"]]);
  const idle = caughtUp({ isReadable: false });
  idle.log.push(undefined);
  expect(idle.run(300, { produce: 0 })).toEqual([]);
});

test("PB12: failed reads back off until one succeeds", () => {
  const backoff = new ReadBackoff();
  const reads: number[] = [];
  for (let second = 0; second <= 17; second++) {
    if (!backoff.isDue("p", second * 1_000)) continue;
    reads.push(second);
    backoff.update(new Map([["p", second > 10]]), second * 1_000);
  }
  expect(reads).toEqual([0, 1, 3, 7, 15, 16, 17]);
});

test("PB33: only stored findings in existing topics are awaited, and for at most 30 s", () => {
  const rules = new GroupRules();
  const lost = (topicId: string) => ({ losses: [{ topicId, topic: "orders", count: 1, sinceMs: 0, seenMs: 0 }] });
  rules.restore([
    ["healthy", { ran: "members" }],
    ["billing", lost("t")],
    ["other", lost("deleted")],
  ]);
  const countAt = (nowMs: number) => rules.unchecked(() => [{ name: "orders", topicId: "t" }], nowMs).length;
  expect([0, 29_000, 30_000].map(countAt)).toEqual([1, 1, 0]);
});

test.each([
  [130, []],
  [20, ["records-lost"]],
])("PB35: a topic that was left over for %d s raises nothing, and %j without members", (seconds, expected) => {
  const scene = Object.assign(caughtUp(), { leftOverTopics: ["orders"] });
  scene.run(seconds - 15);
  scene.logStart = scene.log.length;
  expect(scene.run(15)).toEqual([]);
  Object.assign(scene, { members: 0, leftOverTopics: [] });
  expect(scene.run(5)).toEqual(expected);
});

test("PB37: a group has the same problems whether or not it is dormant between evaluations", () => {
  const problemsOf = (seed: number, suspends: boolean) => {
    const [scene, random] = [new Scene(), seededRandom(seed)];
    scene.members = 0;
    scene.topic.retentionMs = 40_000;
    if (seed % 2 === 0) scene.rules.restore([[scene.id, { ran: "members" }]]);
    return Array.from({ length: 80 }, () => {
      const change = randomBelow(random, 60);
      if (change === 0) scene.logStart = scene.log.length;
      if (change === 1) scene.generation += 6;
      scene.run(1, { produce: change > 50 ? 5 : 0, commitEveryS: change === 2 ? 1 : 0 });
      if (suspends) scene.rules.suspend(scene.id);
      return scene.problems;
    });
  };
  for (let seed = 1; seed <= 20; seed++) expect(problemsOf(seed, true)).toEqual(problemsOf(seed, false));
});

test("a steady cycle of 80 s, two batches behind, is reported only in its first pause (PB11, PB28)", () => {
  const scene = new Scene();
  scene.run(160, { commitEveryS: 80, step: 10 });
  scene.run(800, { commitEveryS: 80, step: 800 });
  expect(scene.raised).toEqual(["group-stalled"]);
});

test("PB13: a periodic job is reported in its first absence, and when it misses a run", () => {
  const scene = new Scene();
  for (let run = 0; run < 4; run++) {
    Object.assign(scene, { members: 1 }).run(8, { commitEveryS: 4 });
    Object.assign(scene, { members: 0 }).run(90);
  }
  expect(scene.raised).toEqual(["group-stopped"]);
  expect(scene.run(50)).toEqual(["group-stopped"]);
  expect(scene.problems[0]!.next_step).toContain("crash");
});

test("PB28: a partition that appears later makes no other one hot, and one partition needs no more consumers", () => {
  const scene = new Scene();
  scene.run(180, { commitEveryS: 5, step: 5 });
  expect(scene.problems[0]!.next_step).toBe("Speed up the processing, or add partitions and consumers.");
  for (let end = 10; end < 100; end += 10)
    Object.assign(scene, { other: { committed: 0, end } }).run(1, { commitEveryS: 1, step: 1 });
  expect(scene.problems[0]!.evidence.join()).not.toContain("receives");
  expect(scene.problems[0]!.next_step).toContain("add consumers");
});

test("PB12: a stall names the record behind a marker, and has candidates only if several partitions wait", () => {
  const scene = caughtUp();
  scene.log.push(undefined);
  scene.run(70);
  expect(scene.problems[0]!.evidence.at(-1)).toMatch(/stays at offset 200; its next record is at offset 201$/);
  expect(scene.problems[0]!.candidates).toBeUndefined();
  scene.other = { committed: 1, end: 5 };
  scene.run(1);
  expect(scene.problems[0]!.candidates).toEqual([0, 1].map((partition) => ({ topic: "orders", partition })));
});
