import { ZERO_UUID } from "@vitrine/core";
import type { LossInfo, TopicLosses, Visibility } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { lossFindings } from "./loss-rules.ts";
import { ProblemTracker } from "./problem-tracker.ts";

const TIME_MS = Date.UTC(2026, 0, 2, 3, 4, 5);
const LOSS: LossInfo = {
  partition: 0,
  cause: "sole-replica",
  brokerId: 1,
  fromOffset: 20,
  toOffset: null,
  state: "possible",
  timeMs: TIME_MS,
};
const OFFLINE = { cause: "set-aside", state: "offline" } as const;

const topic = (name: string, ...changes: Partial<LossInfo>[]): TopicLosses => ({
  topicId: ZERO_UUID,
  topic: name,
  losses: changes.map((change) => ({ ...LOSS, ...change })),
});

function listOf(topics: readonly TopicLosses[], viewer?: Visibility, groups: Parameters<typeof lossFindings>[1] = []) {
  const tracker = new ProblemTracker();
  const nowMs = TIME_MS + 60_000;
  tracker.update(lossFindings(topics, groups, nowMs), nowMs);
  return tracker.list(viewer);
}

test("PB22: a topic's problem has its offsets, certainty, cause, broker and time", () => {
  const certain = { partition: 2, cause: "diverged", brokerId: 3, toOffset: 25, state: "certain" } as const;
  expect(listOf([topic("a", {}, certain)]).problems).toMatchObject([
    {
      kind: "data-loss",
      severity: "critical",
      resource: { type: "topic", name: "a" },
      since: TIME_MS,
      title: "Topic a has lost records: offsets 20 to 24 of partition 2, and 1 more range",
      evidence: [
        "Broker 3 held records that the leader lacks (60 s ago). Lost: offsets 20 to 24 of partition 2",
        expect.stringMatching(/^Broker 1 had the only replica.* Possibly lost: offsets 20 and later of partition 0$/),
      ],
      losses: [
        { partition: 2, first_offset: 20, last_offset: 24, state: "certain", cause: "diverged", broker: 3 },
        { partition: 0, last_offset: null, state: "possible", time: TIME_MS },
      ],
      dismissible: true,
    },
  ]);
});

test("PB22, PB24: a set-aside file is critical and cannot be dismissed, until its partition has a leader", () => {
  const [offline] = listOf([topic("a", {}, { ...OFFLINE, partition: 3 })]).problems;
  expect(offline).toMatchObject({ severity: "critical" });
  expect(offline!.next_step).toMatch(/restart broker 1.*vitrine topics accept-loss a --partition 3/);
  expect(offline).not.toHaveProperty("dismissible");
  expect(listOf([topic("a", { cause: "set-aside" })]).problems).toMatchObject([
    { severity: "warning", title: expect.stringContaining("may have lost records"), dismissible: true },
  ]);
});

test("PB5, PB22: an internal topic explains its loss, and long lists are counted", () => {
  const partitions = Array.from({ length: 250 }, (_, partition) => ({ partition }));
  const [problem] = listOf([topic("__consumer_offsets", ...partitions)]).problems;
  expect(problem!.evidence).toEqual([expect.stringContaining("committed offsets"), expect.stringMatching(/242 more$/)]);
  expect([problem!.losses!.length, problem!.losses_omitted]).toEqual([200, 50]);
});

test("PB23: the topics of one event are its symptoms", () => {
  const accepted = { cause: "accepted" } as const;
  const topics = [topic("a", {}), topic("b", { state: "certain" }), topic("c", { brokerId: 2 })];
  const { problems } = listOf([...topics, topic("d", accepted), topic("e", accepted), topic("f", OFFLINE)]);
  expect(problems.map(({ resource }) => resource.name).toSorted()).toEqual(["1", "c", "d", "e", "f"]);
  expect(problems.find(({ resource }) => resource.type === "broker")).toMatchObject({
    severity: "critical",
    dismissible: true,
    symptoms: [{ resource: { name: "b" } }, { resource: { name: "a" } }],
  });
});

test.each([0, 1, 2])("PB3, PB23: a viewer of %i topics gets the list of a cluster without the others", (count) => {
  const viewer: Visibility = { seesCluster: true, seesClusterConfig: true, canSee: (_type, name) => name !== "secret" };
  const open = [topic("a", {}), topic("b", {})].slice(0, count);
  expect(listOf([topic("secret", { state: "certain" }), ...open], viewer)).toEqual(listOf(open));
});

test("PB22: the text omits a range within another, unless it is more certain", () => {
  const [problem] = listOf([topic("a", {}, { fromOffset: 0 })]).problems;
  expect(problem!.title).toBe("Topic a may have lost records: offsets 0 and later of partition 0");
  expect([problem!.evidence.join().includes("offsets 20"), problem!.losses!.length]).toEqual([false, 2]);
  expect(listOf([topic("a", { state: "certain" }, { fromOffset: 0 })]).problems[0]!.evidence).toHaveLength(2);
});

test.each([["a"], ["a", "b"]])("PB22: the id does not depend on the time (%#)", (...names) => {
  const idAt = (timeMs: number) => listOf(names.map((name) => topic(name, { timeMs }))).problems[0]!.id;
  expect(idAt(2)).toBe(idAt(1));
});

const group = (id: string, ...offsets: number[]) => ({
  id,
  commits: new Map([["a", new Map(offsets.map((offset, at) => [at, { offset, commitMs: 0, metadata: "" }]))]]),
});

test("PB3, PB22: visible groups past a reused offset get a command that only rewinds", () => {
  const viewer: Visibility = { seesCluster: true, seesClusterConfig: true, canSee: (_type, name) => name !== "secret" };
  const a = topic("a", { fromOffset: 5 }, {}, { partition: 1 }, { partition: 2 }, { partition: 3, cause: "accepted" });
  const groups = [group("g", 5, 21, 99, 99), group("it's", 30, 20), group("behind", 1, 1), group("secret", 99)];
  for (const topics of [[a], [a, topic("b", {})]])
    expect(
      listOf(topics, viewer, groups).problems[0]!.evidence.flatMap((line) => line.split(" run ").slice(1)),
    ).toEqual([
      "vitrine groups reset g --topic a:1,2 --to 20",
      String.raw`vitrine groups reset 'it'\''s' --topic a:0 --to 5`,
    ]);
});

test("PB22: possible losses have their condition and its check, unless there is a known loss too", () => {
  const rebuild = { cause: "rebuild", fromOffset: 0 } as const;
  const check = expect.stringMatching(
    /^The offsets of a possible loss.* If none are missing, only dismiss this problem/,
  );
  const [problem] = listOf([
    topic("a", rebuild),
    topic("b", { cause: "sole-replica" }, { ...rebuild, partition: 1, timeMs: TIME_MS + 1 }),
  ]).problems;
  expect([problem, ...problem!.symptoms]).toMatchObject(Array.from({ length: 3 }, () => ({ next_step: check })));
  const [mixed] = listOf([topic("a", rebuild, { cause: "diverged", state: "certain" })]).problems;
  expect(mixed!.next_step).toMatch(/^Reset consumers/);
});
