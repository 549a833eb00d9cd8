import { ownShare } from "@vitrine/api";
import { expect, test } from "vitest";
import { effectOf, type EffectInput } from "./reassignment-effect.ts";

const MB = 1_000_000;

const input: EffectInput = {
  brokers: [1, 2, 3].map((id) => ({ id, rack: id === 3 ? "b" : "a", active: true })),
  partitions: [
    { topic: "t", partition: 0, replicas: [1, 2], isr: [1, 2], leader: 1 },
    { topic: "t", partition: 1, replicas: [2, 1], isr: [2], leader: 2 },
    { topic: "u", partition: 0, replicas: [3], isr: [3], leader: 3 },
  ],
  after: new Map([["t/0", [3, 1]]]),
  sizes: new Map([
    [1, { freeBytes: 100 * MB, replicas: new Map([["t/0", 7 * MB]]) }],
    [2, { freeBytes: 100 * MB, replicas: new Map([["t/0", 6 * MB]]) }],
    [3, { freeBytes: 100 * MB, replicas: new Map([["u/0", MB]]) }],
  ]),
  inProgress: new Set(),
};

test("a plan reports the bytes to copy and each broker's load before and after", () => {
  const { partitions, effect } = effectOf(input);
  expect(partitions).toEqual([{ topic: "t", partition: 0, replicas: [3, 1], before: [1, 2], bytes: 7 * MB }]);
  expect(effect).toMatchObject({ bytes: 7 * MB, replicas: 1, risks: [] });
  expect(effect.text).toBe("1 partition changes, and 1 replica is copied.");
  const share = (at: number) => effect.brokers[at]!;
  expect(share(1)).toMatchObject({ replicas_before: 2, replicas_after: 1, bytes_before: 6 * MB, bytes_after: 0 });
  expect(share(2)).toMatchObject({ replicas_before: 1, replicas_after: 2, preferred_after: 2, bytes_after: 8 * MB });
});

test.each<[string, Partial<EffectInput>]>([
  [
    "fewer-replicas",
    {
      partitions: [{ topic: "t", partition: 0, replicas: [1, 2, 3], isr: [1, 2, 3], leader: 1 }],
      after: new Map([["t/0", [1, 2]]]),
    },
  ],
  ["single-copy", { after: new Map([["t/0", [1]]]) }],
  ["one-rack", { after: new Map([["t/0", [2, 1]]]) }],
  ["out-of-sync", { after: new Map([["t/1", [3, 1]]]) }],
  ["offline-target", { brokers: input.brokers.map((broker) => ({ ...broker, active: broker.id !== 3 })) }],
  ["size-unknown", { sizes: new Map() }],
  ["under-way", { inProgress: new Set(["t/0"]) }],
])("%s is reported as a risk", (kind, change) => {
  expect(effectOf({ ...input, ...change }).effect.risks.map((risk) => risk.kind)).toContain(kind);
});

test("a plan mentions the moves in progress", () => {
  const { text } = effectOf({ ...input, after: new Map(), inProgress: new Set(["t/0"]) }).effect;
  expect(text).toBe("The figures count 1 move in progress as complete. Nothing else moves.");
});

test("a plan states internal partitions separately, and its totals include them", () => {
  const internal = [0, 1].map((partition) => ({ ...input.partitions[0]!, topic: "__consumer_offsets", partition }));
  const after = new Map(["t/0", "__consumer_offsets/0", "__consumer_offsets/1"].map((key) => [key, [3, 1]]));
  const { effect } = effectOf({ ...input, partitions: [...input.partitions, ...internal], after });
  expect(effect.text).toBe("1 partition (and 2 internal) change, and 1 replica (and 2 internal) are copied.");
  expect(effect.risks[0]!.text).toMatch(/^2 internal partitions of unknown size/);
  expect(effect.brokers[2]).toMatchObject({ replicas_after: 4, internal: { replicas_before: 0, replicas_after: 2 } });
  expect(ownShare(effect.brokers[2]!)).toMatchObject({ replicas_after: 2, preferred_after: 2 });
});

test.each([1, 2])("two replicas are reported to have no spare only if both must be in sync: minimum %i", (minIsr) => {
  const partitions = [{ ...input.partitions[0]!, replicas: [1, 2, 3], isr: [1, 2, 3], minIsr }];
  const [risk] = effectOf({ ...input, partitions, after: new Map([["t/0", [1, 2]]]) }).effect.risks;
  expect([risk!.kind, risk!.text.includes("fail writes")]).toEqual(["fewer-replicas", minIsr === 2]);
});
