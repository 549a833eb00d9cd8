import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { CustomMember } from "@vitrine/kafka-client/group-member";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { TopologyPlan } from "../core/plan.ts";
import { graphOf } from "../core/topology-registry.ts";
import { StreamsBuilder } from "../index.ts";
import { ownershipOf } from "../reset/topic-ownership.ts";
import { assignGroup } from "./assignment/group-leader.ts";
import { layoutOf } from "./assignment/task-layout.ts";
import { readAssignmentData, writeUserData } from "./assignment/user-data.ts";
import { TopicWatch } from "./topic-watch.ts";

function planOf(define: (builder: StreamsBuilder) => void): TopologyPlan {
  const builder = new StreamsBuilder();
  define(builder);
  return graphOf(builder.build()).plan("app");
}

const layoutWith = (plan: TopologyPlan, counts: Record<string, number>) => layoutOf(plan, (topic) => counts[topic]);
const wordCount = planOf((builder) =>
  builder
    .stream("lines")
    .groupBy((_key, word) => String(word), { name: "words" })
    .count({ store: "counts" }),
);
const merged = planOf((builder) => builder.stream("a").merge(builder.stream("b")).to("out"));

describe("layout", () => {
  test("SG1 a task reads the topics that have its partition", () => {
    const { tasks } = layoutWith(merged, { a: 1, b: 2 });
    const inputs = Array.from(tasks.values(), (task) => [task.id, task.inputs.map(({ topic }) => topic)]);
    expect(inputs).toEqual([
      ["0_0", ["a", "b"]],
      ["0_1", ["b"]],
    ]);
  });

  test("SG2, SG3 joined topics must be co-partitioned, and a repartition topic adapts to the other side", () => {
    const joined = (isRepartitioned: boolean) =>
      planOf((builder) => {
        const stream = builder.stream("a");
        (isRepartitioned ? stream.repartition({ name: "r" }) : stream).join(builder.table("b"), (value) => value);
      });
    expect(() => layoutWith(joined(false), { a: 2, b: 3 })).toThrow(/a has 2, b has 3; .*repartition\(\)/);
    expect(layoutWith(joined(true), { a: 2, b: 3 }).partitionCounts.get("app-r-repartition")).toBe(3);
  });

  test("SG3 the topics of a foreign-key join follow the tables that they lead to", () => {
    const plan = planOf((builder) =>
      builder.table("a").join(builder.table("b"), String, (value) => value, { name: "fk" }),
    );
    expect(Object.fromEntries(layoutWith(plan, { a: 2, b: 5 }).partitionCounts)).toMatchObject({
      "app-fk-subscription-registration-topic": 5,
      "app-fk-subscription-response-topic": 2,
    });
  });

  test("SG4 a repartition topic follows its writer when it is new, and keeps its count afterwards", () => {
    const changelogCount = (counts: Record<string, number>) =>
      layoutWith(wordCount, counts).partitionCounts.get("app-counts-changelog");
    expect(changelogCount({ lines: 3 })).toBe(3);
    expect(changelogCount({ lines: 5, "app-words-repartition": 3 })).toBe(3);
  });

  test("SG9 added partitions are new tasks only for a sub-topology without stores", () => {
    const layout = layoutWith(wordCount, { lines: 2 });
    const counts = new Map(layout.partitionCounts);
    const topic = (name: string) => ({ partitions: Array.from({ length: counts.get(name)! }) }) as unknown as TopicInfo;
    const watch = new TopicWatch({ topic }, wordCount, layout);
    expect(watch.check()).toBe(false);
    counts.set("lines", 3);
    expect([watch.check(), watch.check()]).toEqual([true, false]);
    expect([...watch.layout.tasks.keys()]).toEqual(["0_0", "0_1", "0_2", "1_0", "1_1"]);
    counts.set("app-words-repartition", 3);
    expect(() => watch.check()).toThrow(/grew from 2 to 3 .* store counts; .*vitrine streams reset app/);
  });
});

describe("leader", () => {
  const settings = { numStandbyReplicas: 0, acceptableRecoveryLag: 0, maxWarmupReplicas: 1 };
  const data = { processId: "p", endpoint: null, topologyId: "t", promised: [], positions: [] };
  const member = (memberId: string, fields: Partial<CustomMember> = {}): CustomMember => ({
    memberId,
    instanceId: null,
    topics: [],
    owned: [],
    generation: -1,
    userData: writeUserData(data),
    ...fields,
  });
  const assign = (...members: CustomMember[]) =>
    assignGroup(members, layoutWith(merged, { a: 1, b: 1 }), "t", settings);
  const json = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));
  const both = ["a", "b"].map((topic) => ({ topic, partition: 0 }));

  test("SG20, SG21 an incompatible member gets the reason, and the others are assigned", async () => {
    const errorFor = (userData: Uint8Array | null) => {
      const { assignments, warnings } = assign(member("bad", { userData }), member("good"));
      expect(assignments.get("good")!.partitions).toEqual(both);
      expect(warnings).toHaveLength(1);
      return readAssignmentData(assignments.get("bad")!.userData);
    };
    expect(errorFor(json({ ...data, version: 2 }))).toMatchObject({ error: expect.stringContaining("version 2") });
    expect(errorFor(writeUserData({ ...data, topologyId: "u" }))).toMatchObject({
      error: expect.stringContaining("topology"),
    });
    const garbage = fc.oneof(
      fc.option(fc.uint8Array()),
      fc.jsonValue().map(json),
      fc.jsonValue().map((value) => json({ ...data, version: 1, positions: [value] })),
    );
    await fc.assert(
      fc.property(garbage, (bytes) => {
        expect(errorFor(bytes)).toHaveProperty("error");
      }),
    );
    expect(assign(member("new", { userData: json({ ...data, version: 1, added: true }) })).warnings).toEqual([]);
  });

  test("SG22 the newest claim counts, and contested or changed tasks are revoked first", () => {
    const owners = (...members: CustomMember[]) =>
      [...assign(...members).assignments].filter(([, { partitions }]) => partitions.length > 0).map(([id]) => id);
    const claim = (id: string, generation: number, owned = both) => member(id, { generation, owned });
    expect(owners(claim("a", 1), claim("b", 2))).toEqual(["b"]);
    expect(owners(claim("a", 2), claim("b", 2))).toEqual([]);
    expect(owners(claim("a", 2, both.slice(1)))).toEqual([]);
    expect(owners({ ...claim("a", 2), userData: null }, member("b"))).toEqual([]);
  });
});

test.each([
  ["app-counts-changelog", "own"],
  ["app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition", "own"],
  ["app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", "own"],
  ["app-fk-subscription-registration-topic", "own"],
  ["app-word-counts-changelog", "own"],
  ["app-v2-counts-changelog", "foreign"],
  ["app-input-changelog", "foreign"],
  ["app-v3-counts-changelog", "ambiguous"],
  ["app-v3-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog", "ambiguous"],
  ["app-changelog", null],
  ["app-dlq", null],
  ["app2-counts-changelog", null],
])("SG41 for application app, topic %s is %s", (topic, ownership) => {
  const own = new Set(["app-word-counts-changelog"]);
  const evidence = { own, foreign: new Set(["app-input-changelog"]), applicationIds: ["app", "app-v2", "app-word"] };
  expect(ownershipOf(topic, "app", evidence)).toBe(ownership);
});
